/** The hooks of real masters. The full run takes more than two minutes, because many tests wait for a session to end. */
import assert from "node:assert/strict";
import { firstOrAll, fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";

const KEEPS = /keeping leadership although.*why="the after-stop hook failed/;

/** Each master writes what it does to one file. A file NAME-fails in its directory lets that hook fail. */
async function clusterWithHooks(
  { settings = "", wait = "", sessionTimeout = "10 s", hasCommand = true } = {},
) {
  const cluster = await twoMasters({ sessionTimeout });
  const notes = `${cluster.shared}/notes`;
  for (const [index, master] of cluster.masters.entries()) {
    const note = (word: string) => `test -n "$MASTERD_EPOCH" && echo ${word}${index} >>${notes}`;
    const sh = (script: string) => JSON.stringify(["sh", "-c", script]);
    const hook = (name: string) => sh(`test ! -e ${name}-fails && ${note(name)}`);
    const command = sh(`${wait}${note("run")}; exec sleep 1000`);
    await master.configure(`
masterd.jobmanager.before-start: ${hook("before")}
${hasCommand ? `masterd.jobmanager.command: ${command}` : ""}
masterd.jobmanager.after-stop: ${hook("after")}
${settings}`);
  }
  /** Waits for the last word, and compares all words since the previous call. */
  const expect = async (words: string) => {
    const last = words.split(" ").at(-1)!;
    const text = await until(() => Deno.readTextFile(notes), (text) => text.includes(last));
    // A hook may be repeated.
    assert.equal(text.replace(/(after.\n)\1+/g, "$1").trim().replaceAll("\n", " "), words);
    await Deno.remove(notes);
  };
  return Object.assign(cluster, { expect });
}

Deno.test("after-stop runs before the next master starts, however the command ends", async () => {
  await using cluster = await clusterWithHooks();
  const { masters: [a, b], expect, bothQueued } = cluster;
  a.start();
  await expect("before0 run0");
  b.start();
  Deno.kill(await a.guardPid(), "SIGKILL");
  await expect("after0 before0 run0");

  await bothQueued();
  a.process.signal("SIGKILL");
  await expect("after0 before1 run1");
  await a.says("session released");

  a.start();
  await bothQueued();
  const pids = [b.process.pid, await b.guardPid()];
  for (const name of ["SIGSTOP", "SIGKILL"] as const) for (const pid of pids) Deno.kill(pid, name);
  await expect("after1 before0 run0");
  await b.says("session released");

  b.start();
  await bothQueued();
  a.process.signal("SIGSTOP");
  await expect("after0 before1 run1");
  await b.process.stop();
  await expect("after1");
});

fullTest("hooks need no command", async () => {
  await using cluster = await clusterWithHooks({ hasCommand: false });
  const { masters: [a, b], expect, bothQueued } = cluster;
  a.start();
  await expect("before0");
  b.start();
  await bothQueued();
  assert.doesNotMatch(a.process.text, /no effect/);
  a.process.signal("SIGKILL");
  await expect("after0 before1");
  await b.process.stop();
  await expect("after1");
});

fullTest(
  "a failed after-stop hook prevents an early release, and is critical until it succeeds",
  async () => {
    await using cluster = await clusterWithHooks();
    const { masters: [a, b], expect, bothQueued } = cluster;
    a.start();
    await expect("before0 run0");
    b.start();
    await bothQueued();
    await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
    const forced = await a.home.run("switchover", "--force");
    assert.equal(forced.code, 75);
    assert.match(forced.text, /cleanup.*masterd program start --force/s);
    assert.equal((await a.home.run("program", "start", "--force")).code, 0);
    await expect("before1 run1");
    await a.says("keeping leadership because the command may be alive");
    assert.ok(b.timeOf("leadership acquired") - a.timeOf("command ended") > 4000);
    const critical = /critical: .*may still be active.*after-stop hook failed: its exit code is 1/;
    assert.match((await a.home.run("status")).text, critical);
    await Deno.remove(`${a.home.homeDir}/after-fails`);
    await expect("after0");
    await bothQueued();

    await Deno.writeTextFile(`${b.home.homeDir}/after-fails`, "");
    b.process.signal("SIGKILL");
    await b.says("not releasing the session");
    b.start();
    await until(() => a.home.run("doctor"), ({ text }) => critical.test(text));
  },
);

Deno.test("the next leader starts only when the failed hook of a crashed master has succeeded", async () => {
  await using cluster = await clusterWithHooks({ sessionTimeout: "8 s" });
  const { masters: [a, b], expect, bothQueued } = cluster;
  const untilStatus = (pattern: RegExp) =>
    until(() => b.home.run("status"), ({ text }) => pattern.test(text));
  a.start();
  await expect("before0 run0");
  b.start();
  await bothQueued();
  await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
  a.process.signal("SIGKILL");
  const waits = `critical: .* starts nothing, because the cleanup on localhost:${a.port} has not`;
  await untilStatus(new RegExp(`${waits}.*its exit code is 1.*start that master`));

  a.start();
  await untilStatus(new RegExp(`${waits}.*reboot that host.*masterd program start --force`));
  assert.match((await b.home.run("doctor", "--json")).text, /"cleanup-pending"/);
  assert.equal((await b.home.run("pause")).code, 0);
  assert.equal((await b.home.run("resume")).code, 0);
  const { code, text } = await b.home.run("program", "start");
  assert.notEqual(code, 0);
  assert.match(text, /nothing starts until the cleanup on localhost:\d+ succeeds/);

  await Deno.remove(`${a.home.homeDir}/after-fails`);
  await expect("after0 before1 run1");
  await until(() => b.home.run("status"), ({ code }) => code === 0);
});

fullTest(
  "the slow hook of a frozen master holds the next leader back only until it succeeds",
  async () => {
    await using cluster = await clusterWithHooks();
    const { masters: [a, b], expect, bothQueued } = cluster;
    a.start([], "-D", "masterd.jobmanager.after-stop=sleep 1");
    await expect("before0 run0");
    b.start();
    await bothQueued();
    a.process.signal("SIGSTOP");
    await expect("before1 run1");
  },
);

const HOT = {
  settings: "masterd.jobmanager.standby: hot",
  wait: 'while read -r line && [ -n "$line" ]; do export "$line"; done; ',
};

for (const [kind, options] of firstOrAll(1, Object.entries({ cold: {}, hot: HOT }))) {
  Deno.test(`a planned move to a ${kind} standby waits for after-stop, or restarts the command`, async () => {
    await using cluster = await clusterWithHooks({ ...options, sessionTimeout: "60 s" });
    const { masters: [a, b], expect, bothQueued, zk } = cluster;
    a.start();
    await expect("before0 run0");
    b.start();
    await bothQueued();
    const { leader } = await a.becomes("leader");
    await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
    const held = async (...words: string[]) => {
      const operator = a.home.startBy([], ...words);
      await operator.waitForLine(/keeps leadership.*after-stop hook failed/);
      return operator;
    };

    (await held("maintenance", "on", `localhost:${a.port}`)).signal("SIGINT");
    await expect("before0 run0");

    await until(() => zk.exists("/flink/test/masterd/switchover/request"), (node) => !node);
    const withoutTarget = await held("switchover");
    await b.process.stop();
    await withoutTarget.waitForLine(/has cancelled the switchover.*is still the leader/);
    await expect("before0 run0");
    assert.equal((await a.status()).leader!.epoch, leader!.epoch);

    b.start();
    await bothQueued();
    const repaired = await held("switchover");
    await Deno.remove(`${a.home.homeDir}/after-fails`);
    await expect("after0 before1 run1");
    await repaired.waitForLine("switched over");
  });
}

fullTest(
  "a planned move fails at its timeout, and a restart that fails moves only after the hook",
  async () => {
    await using cluster = await clusterWithHooks({
      settings: "masterd.jobmanager.restart-attempts: 1",
    });
    const { masters: [a, b], expect, bothQueued } = cluster;
    a.start();
    await expect("before0 run0");
    b.start();
    await bothQueued();
    for (const hook of ["before", "after"]) {
      await Deno.writeTextFile(`${a.home.homeDir}/${hook}-fails`, "");
    }
    // On a slow machine, the time can be over before the leader has seen the request.
    const { code } = await until(
      () => a.home.run("switchover", "--timeout", "5"),
      ({ text }) => /has cancelled the switchover.*after-stop hook failed/.test(text),
    );
    assert.equal(code, 75);
    await a.says(KEEPS);
    const critical = new RegExp(
      `critical: .*localhost:${a.port} keeps leadership.*--force.*second mount`,
    );
    await until(() => a.home.run("status"), ({ text }) => critical.test(text));
    await Deno.remove(`${a.home.homeDir}/after-fails`);
    await expect("after0 before1 run1");
  },
);

fullTest(
  "after failed health checks, a failed hook allows neither a restart nor an unforced move",
  async () => {
    await using cluster = await clusterWithHooks({
      settings:
        'masterd.jobmanager.ready: "exec: test ! -e after-fails"\nmasterd.jobmanager.health-interval: 1 s',
      sessionTimeout: "20 s",
    });
    const { masters: [a, b], expect, bothQueued } = cluster;
    a.start();
    await expect("before0 run0");
    b.start();
    await bothQueued();
    await a.becomes("leader");
    await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
    await a.says("the previous one may be alive");
    await until(
      () => a.home.run("switchover", "--timeout", "5"),
      ({ text }) => text.includes("has cancelled the switchover"),
    );
    await a.home.run("switchover", "--force");
    await a.home.run("program", "start", "--force");
    await expect("before1 run1");
    await Deno.remove(`${a.home.homeDir}/after-fails`);
  },
);

fullTest(
  "a leader that fails its host check restarts its command until after-stop succeeds",
  async () => {
    await using cluster = await clusterWithHooks({
      settings: 'masterd.jobmanager.check: "exec: test ! -e unfit"',
      sessionTimeout: "60 s",
    });
    const { masters: [a, b], expect, bothQueued } = cluster;
    a.start();
    await expect("before0 run0");
    b.start();
    await bothQueued();
    for (const name of ["after-fails", "unfit"]) {
      await Deno.writeTextFile(`${a.home.homeDir}/${name}`, "");
    }
    await a.says("keeping leadership to prevent a second mount");
    const notes = () => Deno.readTextFile(`${cluster.shared}/notes`);
    await until(notes, (text) => text.includes("run0"));
    await Deno.remove(`${a.home.homeDir}/after-fails`);
    assert.match(
      await until(notes, (text) => text.includes("run1")),
      /^(\w+0\n)+after0\nbefore1\nrun1\n$/,
    );
  },
);

Deno.test("a command does not start if before-start fails, which after-stop undoes", async () => {
  await using cluster = await clusterWithHooks({
    settings: "masterd.jobmanager.restart-attempts: 1",
  });
  const [a] = cluster.masters;
  await Deno.writeTextFile(`${a.home.homeDir}/before-fails`, "");
  a.start();
  await a.says("no standby could serve");
  await cluster.expect("after0");
  assert.match((await a.home.run("doctor")).text, /before-start hook failed: its exit code is 1/);
});

Deno.test("a hot standby gets its hooks with its activation", async () => {
  await using cluster = await clusterWithHooks(HOT);
  const { masters: [a, b], expect } = cluster;
  a.start();
  await expect("before0 run0");
  b.start();
  await until(() => b.status(), ({ command }) => command?.kind === "standby");
  const pids = [a.process.pid, await a.guardPid()];
  for (const name of ["SIGSTOP", "SIGKILL"] as const) for (const pid of pids) Deno.kill(pid, name);
  await expect("after0 before1 run1");
});

for (const [kind, options] of Object.entries({ cold: {}, hot: HOT })) {
  fullTest(
    `each restart of a ${kind} command keeps what after-stop could not release`,
    async () => {
      await using cluster = await clusterWithHooks({ ...options, sessionTimeout: "60 s" });
      const { masters: [a, b], expect } = cluster;
      a.start();
      await expect("before0 run0");
      b.start();
      await b.becomes("standby");
      const { leader, command } = await a.becomes("leader");
      await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
      assert.ok(command?.kind === "running");
      Deno.kill(Number(command.pid), "SIGKILL");
      await expect("before0 run0");
      assert.equal((await a.home.run("program", "restart")).code, 0);
      await expect("before0 run0");
      assert.match((await a.home.run("program", "stop")).text, /after-stop hook failed/);
      assert.equal((await a.home.run("program", "start")).code, 0);
      await expect("before0 run0");
      const status = await a.status();
      assert.equal(status.leader!.epoch, leader!.epoch);
      assert.match(String(status.command!.kept), /after-stop hook failed/);
      assert.equal(status.command!.unfinished, undefined);

      await Deno.remove(`${a.home.homeDir}/after-fails`);
      await a.home.run("program", "restart");
      await expect("after0 before0 run0");
      assert.equal((await a.status()).command!.kept, undefined);
    },
  );
}

for (
  const [why, settings] of Object.entries({
    "its health check still passes": ["after-stop=false", "ready=exec: true"],
    "the hook times out": ["after-stop=sleep 1000", "after-stop-timeout=100 ms"],
  })
) {
  fullTest(`a command is not restarted after a failed after-stop hook if ${why}`, async () => {
    await using cluster = await clusterWithHooks({
      settings: "masterd.jobmanager.restart-attempts: 2",
    });
    const [a] = cluster.masters;
    a.start([], ...settings.flatMap((line) => ["-D", `masterd.jobmanager.${line}`]));
    await a.becomes("leader");
    assert.match((await a.home.run("program", "restart")).text, /previous one may be alive/);
    await a.says(KEEPS);
    await cluster.expect("before0 run0");
  });
}

fullTest(
  "a cancelled move keeps leadership although the health check finds the busy mount",
  async () => {
    await using cluster = await clusterWithHooks({
      hasCommand: false,
      settings: 'masterd.jobmanager.ready: "exec: true"',
      sessionTimeout: "60 s",
    });
    const { masters: [a, b], expect } = cluster;
    a.start();
    await expect("before0");
    b.start();
    await b.becomes("standby");
    const { leader } = await a.becomes("leader");
    await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
    assert.match((await a.home.run("switchover")).text, /after-stop hook failed/);
    await expect("before0");
    const status = await until(() => a.status(), ({ command }) => command?.kept !== undefined);
    assert.equal(status.leader!.epoch, leader!.epoch);
    await Deno.remove(`${a.home.homeDir}/after-fails`);
  },
);

fullTest(
  "a move that an unpublished master cancels at the timeout does not wait for a leader",
  async () => {
    await using cluster = await clusterWithHooks({
      settings: 'masterd.jobmanager.ready: "exec: false"\nmasterd.jobmanager.ready-timeout: 10 min',
      sessionTimeout: "60 s",
    });
    const { masters: [a, b], expect, bothQueued } = cluster;
    a.start();
    await expect("before0 run0");
    b.start();
    await bothQueued();
    await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
    const { code } = await until(
      () => a.home.run("switchover", "--timeout", "5"),
      ({ text }) => text.includes("has cancelled the switchover"),
    );
    assert.equal(code, 75);
    await Deno.remove(`${a.home.homeDir}/after-fails`);
  },
);

fullTest("a forced leader keeps what after-stop could not release when it is elected", async () => {
  await using cluster = await clusterWithHooks();
  const { masters: [a], expect } = cluster;
  await a.link.setMode("refuse");
  a.start([], "-D", "masterd.failsafe=true");
  await until(() => a.status(), ({ role }) => role === "standby");
  await until(() => a.home.run("takeover", "--force"), ({ code }) => code === 0);
  await expect("before0 run0");
  await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
  await a.link.setMode("pass");
  await expect("before0 run0");
  assert.ok((await a.becomes("leader")).command!.kept);
  assert.doesNotMatch(a.process.text, /may be alive|gave up/);
});

fullTest("a hook that is due survives each stop of the daemon, until it succeeds", async () => {
  await using cluster = await clusterWithHooks();
  const { masters: [a], expect } = cluster;
  a.start();
  await expect("before0 run0");
  await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
  for (let round = 0; round < 2; round++) {
    await a.process.stop();
    a.start();
    await until(() => a.status(), ({ command }) => command?.unfinished !== undefined);
  }
  await Deno.remove(`${a.home.homeDir}/after-fails`);
  await expect("after0 before0 run0");
});

fullTest(
  "a failback that after-stop prevents is cancelled, and waits for an operator",
  async () => {
    await using cluster = await clusterWithHooks({
      settings: "high-availability.failback-delay: 1 s",
      sessionTimeout: "60 s",
    });
    const { masters: [a, b], expect } = cluster;
    for (const { home } of [a, b]) {
      await Deno.writeTextFile(
        `${home.homeDir}/conf/masters`,
        `localhost:${a.port}\nlocalhost:${b.port} priority=1\n`,
      );
    }
    a.start();
    await expect("before0 run0");
    await Deno.writeTextFile(`${a.home.homeDir}/after-fails`, "");
    b.start();
    await expect("before0 run0");
    const downMs = a.timeOf("cancelling the switchover") - a.timeOf("command ended");
    assert.ok(downMs > 9900, `${downMs} ms`);
    await until(() => a.status(), ({ failback }) => failback?.inMs === null);
    assert.equal(a.process.text.match(/stopping the command for a switchover/g)!.length, 1);

    const operator = a.home.startBy([], "switchover", "--timeout", "300");
    const failures = () => a.process.text.match(/hook failed hook=/g)!.length;
    const before = failures();
    // The hook is repeated once per second.
    await until(failures, (count) => count > before + 13);
    await Deno.remove(`${a.home.homeDir}/after-fails`);
    await expect("after0 before1 run1");
    await operator.waitForLine("switched over");
  },
);
