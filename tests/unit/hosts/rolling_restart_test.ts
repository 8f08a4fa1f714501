import assert from "node:assert/strict";
import type { MasterRole } from "../../../src/diagnosis/snapshot.ts";
import type { ClusterMonitor, EnsembleState } from "../../../src/hosts/cluster_monitor.ts";
import type { ConfiguredDaemon, Host, ServerDaemon } from "../../../src/hosts/host.ts";
import {
  daemonName,
  type Restarter,
  RollingRestart,
  type RollingRestartOptions,
} from "../../../src/hosts/rolling_restart.ts";
import type { HostFailure } from "../../../src/hosts/ssh.ts";
import { masterOn, RecordedOutput, remote, SSH } from "./example_hosts.ts";

const SERVERS = [1, 2, 3].map((id): ServerDaemon => ({
  kind: "server",
  host: remote(`z${id}`),
  id,
}));

/** Masters m1, m2 and so on with the given roles, a worker on w1, and three ZooKeeper servers. */
class FakeHosts implements ClusterMonitor, Restarter {
  readonly output = new RecordedOutput();
  readonly steps: string[] = [];
  readonly hostFailures = new Map<string, HostFailure>();
  readonly serverStates = ["follower", "leader", "follower"];
  inMaintenance: string[] = [];
  isFailbackSuspended = false;
  onRestart: (name: string) => HostFailure | void = () => {};

  constructor(public masterRoles: MasterRole[] = ["leader", "standby", "standby"]) {}

  roles(): Promise<readonly MasterRole[]> {
    return Promise.resolve([...this.masterRoles]);
  }

  problems(): Promise<string[]> {
    return Promise.resolve(
      this.masterRoles.includes("unreachable") ? ["a master is unreachable"] : [],
    );
  }

  maintenance(): ReturnType<ClusterMonitor["maintenance"]> {
    return Promise.resolve(
      this.inMaintenance.map((name) => ({ name, since: "", by: "", reason: null })),
    );
  }

  markOperation(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  suspendFailback(): Promise<AsyncDisposable> {
    const stack = new AsyncDisposableStack();
    this.isFailbackSuspended = true;
    stack.defer(() => void (this.isFailbackSuspended = false));
    return Promise.resolve(stack);
  }

  ensemble(): Promise<EnsembleState> {
    const servers = new Map(
      this.serverStates.map((name, at) => [at + 1, { name, isServing: name !== "not serving" }]),
    );
    return Promise.resolve({ hasQuorum: true, servers });
  }

  validate(): Promise<string[]> {
    return Promise.resolve([]);
  }

  endCoolDowns(): Promise<void> {
    return Promise.resolve();
  }

  switchOver(): Promise<{ isDone: boolean; message: string }> {
    const [from, to] = [this.masterRoles.indexOf("leader"), this.masterRoles.indexOf("standby")];
    if (to < 0) return Promise.resolve({ isDone: false, message: "no standby" });
    this.masterRoles = this.masterRoles.with(from, "standby").with(to, "leader");
    this.steps.push("switchover");
    return Promise.resolve({ isDone: true, message: "switched over" });
  }

  check({ name }: Host): Promise<HostFailure | undefined> {
    return Promise.resolve(this.hostFailures.get(name));
  }

  restart(daemon: ConfiguredDaemon): Promise<HostFailure | undefined> {
    this.steps.push(daemon.host.name);
    return Promise.resolve(this.onRestart(daemonName(daemon)) ?? undefined);
  }

  rollingRestart(options: Partial<RollingRestartOptions> = {}): RollingRestart {
    return new RollingRestart({
      masters: this.masterRoles.map((_, at) => masterOn(`m${at + 1}`)),
      workers: [{ kind: "worker", host: remote("w1"), instance: 0 }],
      isForced: false,
      timeoutMs: 0,
      cluster: this,
      restarter: this,
      ssh: SSH,
      output: this.output,
      signal: new AbortController().signal,
      ...options,
    });
  }

  async restartAll(options: Partial<RollingRestartOptions> = {}): Promise<void> {
    const restart = this.rollingRestart(options);
    await restart.check();
    await restart.run();
  }
}

Deno.test("RollingRestart restarts standbys, then the leader after a switchover, then workers", async () => {
  const cluster = new FakeHosts(["standby", "leader", "standby"]);
  await cluster.restartAll();
  assert.deepEqual(cluster.steps, ["m1", "m3", "switchover", "m2", "w1"]);
  assert.deepEqual(cluster.output.lines, [
    "Restarting master m1:8081 (standby).",
    "Restarting master m3:8081 (standby).",
    "Handing leadership over from m2:8081.",
    "switched over",
    "Restarting master m2:8081 (standby).",
    "Restarting worker 1 on w1.",
    "Restarted: 4 daemons.",
  ]);
});

Deno.test("RollingRestart leaves hosts in maintenance alone, and suspends failback", async () => {
  const cluster = new FakeHosts();
  cluster.inMaintenance = ["M3", "w1"];
  cluster.hostFailures.set("m3", { reason: "is off", exitCode: 255, isUnreachable: true });
  cluster.onRestart = () => assert.ok(cluster.isFailbackSuspended);
  await cluster.restartAll();
  assert.deepEqual(
    [cluster.steps, cluster.isFailbackSuspended],
    [["m2", "switchover", "m1"], false],
  );
  cluster.inMaintenance.push("m1:8081");
  await assert.rejects(cluster.restartAll(), /only one master that is not in maintenance/);
});

Deno.test("RollingRestart needs --no-validate, not --force, after a failed validation", async () => {
  const cluster = new FakeHosts();
  cluster.validate = () => Promise.resolve(["m2:8081: invalid"]);
  await assert.rejects(cluster.restartAll({ isForced: true }), /--no-validate/);
  assert.equal(cluster.steps.length, 0);
  await cluster.restartAll({ skipsValidation: true });
  assert.equal(cluster.output.lines.at(-1), "Restarted: 4 daemons.");
});

Deno.test("RollingRestart follows a failover that happens meanwhile", async () => {
  const cluster = new FakeHosts();
  cluster.onRestart = (name) => {
    if (name === "master m2:8081") cluster.masterRoles = ["standby", "standby", "leader"];
  };
  await cluster.restartAll();
  assert.deepEqual(cluster.steps, ["m2", "m1", "switchover", "m3", "w1"]);
});

Deno.test("RollingRestart waits while the roles are unknown", async () => {
  const cluster = new FakeHosts();
  let calls = 0;
  cluster.roles = () => Promise.resolve(++calls <= 2 ? [] : cluster.masterRoles);
  await cluster.restartAll({ timeoutMs: 120_000 });
  assert.equal(cluster.output.lines.at(-1), "Restarted: 4 daemons.");
});

Deno.test("RollingRestart skips an unreachable master only if it is forced", async () => {
  const cluster = new FakeHosts(["leader", "standby", "unreachable"]);
  await assert.rejects(cluster.restartAll(), /The cluster is not healthy\. .* --force/);
  await cluster.restartAll({ isForced: true });
  assert.deepEqual(cluster.steps, ["m2", "switchover", "m1", "w1"]);
  assert.deepEqual(cluster.output.errors, [
    "masterd: a master is unreachable",
    "[WARN] Skipped: master m3:8081 (unreachable).",
  ]);
});

Deno.test("RollingRestart restarts a single master only if it is forced", async () => {
  const cluster = new FakeHosts(["leader"]);
  await assert.rejects(cluster.restartAll(), /There is only one master/);
  await cluster.restartAll({ isForced: true });
  assert.deepEqual(cluster.steps, ["m1", "w1"]);
});

Deno.test("RollingRestart does not stop the leader if the restarted standby is gone again", async () => {
  const cluster = new FakeHosts(["leader", "standby"]);
  cluster.problems = () => {
    if (cluster.steps.length > 0) cluster.masterRoles[1] = "unreachable";
    return Promise.resolve([]);
  };
  await assert.rejects(cluster.restartAll(), /The switchover failed/);
  assert.deepEqual([cluster.steps, cluster.output.errors], [["m2"], ["masterd: no standby"]]);
});

Deno.test("RollingRestart stops when a master does not start, and reports its progress", async () => {
  const cluster = new FakeHosts();
  cluster.onRestart = (name) =>
    name === "master m3:8081" ? { exitCode: 3, reason: "no port" } : undefined;
  const restart = cluster.rollingRestart();
  await assert.rejects(restart.run(), {
    message: "Failed to restart master m3:8081.",
    exitCode: 3,
  });
  await restart.printProgress();
  assert.deepEqual(cluster.output.errors.slice(0, 2), [
    "m3: no port",
    "Leader: m1:8081. Restarted: master m2:8081. Possibly stopped: master m3:8081.",
  ]);
});

Deno.test("RollingRestart stops no further daemon after an interruption", async () => {
  const cluster = new FakeHosts();
  const interruption = new AbortController();
  cluster.onRestart = () => interruption.abort();
  await assert.rejects(cluster.restartAll({ signal: interruption.signal }), { name: "AbortError" });
  assert.deepEqual(cluster.steps, ["m2"]);
});

Deno.test("RollingRestart can be forced past an unreachable host, but not past a wrong version", async () => {
  const cluster = new FakeHosts();
  cluster.hostFailures.set("w1", { exitCode: 1, reason: "another version" });
  await assert.rejects(cluster.restartAll({ isForced: true }), /No daemon was restarted/);
  cluster.hostFailures.set("w1", { exitCode: 255, reason: "unreachable", isUnreachable: true });
  await assert.rejects(cluster.restartAll(), { exitCode: 255 });
  await cluster.restartAll({ isForced: true });
  assert.deepEqual(cluster.steps, ["m2", "m3", "switchover", "m1"]);
  assert.equal(cluster.output.errors.at(-1), "[WARN] Skipped: worker 1 on w1.");
});

Deno.test("RollingRestart restarts ZooKeeper first, and its leader last", async () => {
  const cluster = new FakeHosts();
  await cluster.restartAll({ servers: SERVERS });
  assert.deepEqual(cluster.steps.slice(0, 4), ["z1", "z3", "z2", "m2"]);
  assert.equal(cluster.output.lines[2], "Restarting ZooKeeper server 2 on z2 (leader).");
});

Deno.test("RollingRestart restarts a ZooKeeper server only while all others serve", async () => {
  const cluster = new FakeHosts();
  cluster.onRestart = () => void (cluster.serverStates[0] = "not serving");
  await assert.rejects(
    cluster.restartAll({ servers: SERVERS }),
    /ZooKeeper server 1 on z1 did not recover/,
  );
  await assert.rejects(
    cluster.restartAll({ servers: SERVERS }),
    /Not all ZooKeeper servers are serving/,
  );
  assert.deepEqual(cluster.steps, ["z1"]);
});

const MASTERS = ["m1", "m2"].map((name) => masterOn(name));
const START_FAILED = { exitCode: 1, reason: "does not start" };

Deno.test("recover() restarts only what a failed restart has touched", async () => {
  const cluster = new FakeHosts(["leader", "standby"]);
  const failed = cluster.rollingRestart({ masters: MASTERS });
  cluster.onRestart = () => START_FAILED;
  await assert.rejects(failed.run());
  cluster.onRestart = () => {};
  assert.deepEqual(await cluster.rollingRestart({ masters: MASTERS }).recover(failed.touched), []);
  assert.deepEqual(cluster.steps, ["m2", "m2"]);
});

Deno.test("recover() starts a stopped master before it moves leadership", async () => {
  const cluster = new FakeHosts(["unreachable", "leader"]);
  cluster.onRestart = (name) => {
    if (name === "master m1:8081") cluster.masterRoles[0] = "standby";
  };
  assert.deepEqual(await cluster.rollingRestart({ masters: MASTERS }).recover(MASTERS), []);
  assert.deepEqual(cluster.steps, ["m1", "switchover", "m2"]);
});

Deno.test("recover() stops neither the last master nor a server that the quorum needs", async () => {
  const cluster = new FakeHosts(["unreachable", "leader"]);
  cluster.serverStates[2] = "not serving";
  cluster.onRestart = () => START_FAILED;
  const touched = [...SERVERS, ...MASTERS];
  const restart = cluster.rollingRestart({ masters: MASTERS, servers: SERVERS });
  assert.deepEqual(await restart.recover(touched), touched);
  assert.deepEqual(cluster.steps, ["z3", "m1"]);
});
