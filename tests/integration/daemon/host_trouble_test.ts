/** Faults of a master's host. The full run takes more than two minutes, because each fault lasts for a whole session. */
import assert from "node:assert/strict";
import type { NodeStatus } from "../../../src/api/status.ts";
import type { Finding } from "../../../src/diagnosis/rules/finding.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { freePorts } from "../../support/ports.ts";
import { TestProcess } from "../../support/process.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { canBeSick, type Disk, DISKS, SickHost } from "./sick_host.ts";

const SESSION_MS = 10_000;

/** On request, it prints more than a pipe and the queue of its log can hold. */
const COMMAND = `echo $$ >>starts
while sleep 0.2; do
  if [ -e flood ]; then yes "$(printf %0200d 0)" | head -c 2000000; rm flood; fi
done`;

const CONF = `high-availability.storageDir: "zookeeper:"
masterd.failsafe: true
masterd.jobmanager.command: sh command.sh
masterd.jobmanager.stop-grace: 100 ms
env.identity.dir: identity
jobmanager.bind-host: 0.0.0.0
rest.bind-address: 0.0.0.0
`;

interface Fault {
  name: string;
  begin(host: SickHost): unknown;
  /** Absent if only a new mount would end it. */
  end?(host: SickHost): unknown;
  /** What doctor says about the master with this name. */
  cause(master: string): RegExp;
}

const SUBJECTS: Readonly<Record<Disk, string>> = {
  stderr: "standard error",
  log: "the log directory",
  run: "the run directory",
  tmp: "the temporary directory",
};

/** Matches within the clause about one master and one condition. */
function about(disk: Disk, condition: string): Fault["cause"] {
  return (master) => new RegExp(`host of ${master},(?=[^;]*${SUBJECTS[disk]})[^;]*(${condition})`);
}

function nameFault(nameService: SickHost["nameService"], cause: string): Fault {
  return {
    name: `the name service ${nameService}`,
    begin: (host) => host.nameService = nameService,
    end: (host) => host.nameService = "answers",
    cause: (master) => new RegExp(`on ${master.split(":")[0]}, the lookup of zk.test ${cause}`),
  };
}

const FAULTS: readonly Fault[] = [
  ...DISKS.flatMap((disk): Fault[] => [{
    name: `${SUBJECTS[disk]} hangs`,
    begin: (host) => host.shell(`fsfreeze -f ${disk}`),
    end: (host) => host.shell(`fsfreeze -u ${disk}`),
    cause: about(disk, "hangs"),
  }, {
    name: `${SUBJECTS[disk]} is full`,
    begin: (host) => host.shell(`fallocate -l 1G ${disk}/large; cat /dev/zero >${disk}/rest; true`),
    end: (host) => host.shell(`rm -f ${disk}/large ${disk}/rest`),
    cause: about(disk, "is full|No space left"),
  }]),
  // Unlike a frozen disk, a FUSE mount that nobody serves also blocks reads and the lookup of paths.
  ...(["log", "run"] as const).map((disk): Fault => ({
    name: `the file server of ${SUBJECTS[disk]} is dead`,
    begin: (host) =>
      host.shell(
        `exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 dead ${disk}
        sleep 120 >/dev/null 2>&1 & echo $! >server`,
      ),
    end: (host) => host.shell(`umount -cl "$PWD/${disk}"; kill $(cat server)`),
    cause: about(disk, "hangs"),
  })),
  nameFault("fails", "fails"),
  nameFault("hangs", "(takes|fails)"),
  ...DISKS.map((disk): Fault => ({
    name: `${SUBJECTS[disk]} becomes read-only`,
    begin: (host) =>
      host.shell(
        `echo test >/sys/fs/ext4/$(basename $(findmnt -no SOURCE ${disk}))/trigger_fs_error`,
      ),
    cause: about(disk, "is read-only|Read-only file system"),
  })),
];

/** One of each kind that can be undone. Each fault lasts for a whole session. */
const BASIC_FAULTS = FAULTS.filter(({ name }) =>
  ["the log directory is full", "the run directory hangs", "the name service hangs"].includes(name)
);

Deno.test({
  name:
    "trouble on the hosts of leader and standby does not disturb the command, and doctor names it (needs root)",
  ignore: !canBeSick,
}, async (test) => {
  await using stack = new AsyncDisposableStack();
  const server = stack.use(await ZooKeeperServer.startQuick());
  const proxy = stack.use(TcpProxy.start({ target: server.address }));
  const names = freePorts(2).map((port, index) => `127.0.0.${11 + index}:${port}`);
  const files = (quorum: string) => ({
    "conf/flink-conf.yaml": clusterConf(quorum, `${SESSION_MS} ms`, CONF),
    "conf/masters": `${names.join("\n")}\n`,
    "conf/workers": "",
    "command.sh": COMMAND,
  });
  const status = async (name: string): Promise<NodeStatus> =>
    await (await fetch(`http://${name}/api/v1/status`, { signal: AbortSignal.timeout(SESSION_MS) }))
      .json();
  const masters = [];
  for (const name of names) {
    const host = stack.use(await SickHost.create(files(proxy.address.replace(/.*:/, "zk.test:"))));
    const [address, port] = name.split(":");
    masters.push({
      name,
      host,
      daemon: host.start("jobmanager", "--host", address!, "--webui-port", port!),
    });
    await until(() => status(names[0]!), ({ role }) => role === "leader");
  }
  const [leader, standby] = masters as [typeof masters[0], typeof masters[0]];
  await until(() => status(leader.name), ({ failsafe }) => failsafe?.members.length === 2);
  const third = stack.use(await MasterdHome.create(files(server.address)));
  const findings = async () => {
    const { out } = await third.start("doctor", "--json").output();
    return (JSON.parse(out.join("")).findings as Finding[]).map(({ sentence }) => sentence).join(
      "\n",
    );
  };
  const starts = await leader.host.shell("cat starts");
  const session = (await status(standby.name)).connection;

  for (const { name, begin, end, cause } of shortOrFull(BASIC_FAULTS, FAULTS)) {
    await test.step(name, async () => {
      const before = await Promise.all(
        names.map(async (name) => (await status(name)).hostProblems?.length ?? 0),
      );
      for (const { host } of [leader, standby]) await begin(host);
      const beganAt = performance.now();
      try {
        // These use the logs, the run directory and the name service.
        await leader.host.shell("touch flood");
        for (const { daemon } of [leader, standby]) daemon.signal("SIGHUP");
        proxy.cutConnections();
        for (const [index, { name, daemon }] of [leader, standby].entries()) {
          await until(
            () => {
              daemon.signal("SIGUSR2");
              return status(name);
            },
            ({ hostProblems = [] }) => hostProblems.length > before[index]!,
            { intervalMs: 200 },
          );
        }
        await until(findings, (text) => names.every((name) => cause(name).test(text)));
        await until(() => leader.host.shell("test ! -e flood"), () => true);
        await until(() => performance.now() - beganAt, (ms) => ms > SESSION_MS);
        assert.equal((await status(leader.name)).role, "leader");
        const { cannotLead = "", connection } = await status(standby.name);
        assert.equal(
          connection.kind === "connected" && connection.sessionId,
          "sessionId" in session && session.sessionId,
        );
        if (name.includes("run directory")) {
          assert.match(cannotLead, /cannot write to its run directory/);
        }
        assert.equal(await leader.host.shell("cat starts; kill -0 $(cat starts)"), starts);
      } finally {
        for (const { host } of [leader, standby]) await end?.(host);
      }
      if (end === undefined) return;
      for (const name of names) {
        await until(() => status(name), ({ hostProblems }) => !hostProblems);
      }
    });
  }
});

Deno.test("a master serves while nobody reads its standard error, and its last lines appear at the exit", async () => {
  const [port, rpcPort] = freePorts(2);
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `rest.port: ${port}\njobmanager.rpc.port: ${rpcPort}\n`,
  });
  const fifo = `${home.homeDir}/pipe`;
  const script = 'mkfifo "$0"; exec "$@" 2<>"$0"';
  const master = home.startBy(["sh", "-c", script, fifo], "jobmanager");
  const status = async (): Promise<NodeStatus> =>
    await (await fetch(`http://localhost:${port}/api/v1/status`)).json();
  await until(status, ({ role }) => role === "leader");
  // It fills the pipe, and then blocks.
  await using filler = TestProcess.start("sh", { args: ["-c", 'exec yes >"$0"', fifo] });
  const { hostProblems } = await until(
    () => {
      master.signal("SIGUSR2");
      return status();
    },
    ({ hostProblems }) => hostProblems !== undefined,
    { intervalMs: 200 },
  );
  assert.deepEqual(hostProblems!.map(({ resource, condition }) => [resource, condition]), [[
    "standard-error",
    "hung",
  ]]);
  await filler.kill();
  await using reader = TestProcess.start("grep", { args: ["--line-buffered", "-v", "^y$", fifo] });
  await reader.waitForLine(PUBLISHED);
  await until(status, ({ hostProblems }) => hostProblems === undefined);
  assert.equal((await master.stop()).code, 0);
  await reader.ends();
  assert.match(reader.text, /stopping signal=SIGTERM/);
});

Deno.test("what may be missing only early in the boot gives no exit code that ends systemd's restarts", async () => {
  const conf = clusterConf("127.0.0.1:1", "10 s");
  const cases: [more: string, args: string[], code: number, message: RegExp][] = [
    ["", [], 1, /masters: no line names this host/],
    ["", ["--config-dir", "unmounted"], 75, /no such file/],
    ["masterd.secrets-dir: unmounted\n", [], 75, /cannot be read/],
    ["rest.port: x\n", [], 78, /rest\.port/],
  ];
  await Promise.all(cases.map(async ([more, args, code, message]) => {
    await using home = await MasterdHome.create({
      "conf/flink-conf.yaml": conf + more,
      "conf/masters": "192.0.2.1:8081\n",
    });
    const master = home.startBy(["env", "MASTERD_UNIT=test"], "jobmanager", ...args);
    assert.equal((await master.ends()).code, code, master.text);
    assert.match(master.text, message);
  }));
});
