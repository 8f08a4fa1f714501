import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { childrenWithArgument } from "../support/process_tree.ts";
import { latchQueue } from "../../src/election/latch_order.ts";
import { freePorts } from "../support/ports.ts";
import { until } from "../support/until.ts";
import { ZooKeeperEnsemble } from "../support/zookeeper_ensemble.ts";
import { CrashingProgram, failoverTimes, type Pair, required } from "./crashes.ts";

const MASTER = "org.apache.spark.deploy.master.Master";
const ELECTION = "/spark/leader_election";
const LIMITS = { limitMs: 180_000, intervalMs: 20 };
/** Half of the session timeout, which is 40 s. */
const LIMIT_MS = 20_000;

for (const hasMasterd of [true, false]) {
  const name = hasMasterd
    ? "under masterd run, a Spark master soon replaces a killed one, also in its second session"
    : "without masterd, a Spark master replaces a killed one after the session timeout";
  Deno.test(name, async () => {
    const home = required("MASTERD_SPARK_HOME");
    // The server lines have no client address, as the recipe demands.
    await using ensemble = await ZooKeeperEnsemble.start({ tickTimeMs: 2000 });
    await using zk = await connect(ensemble.address, { signal: AbortSignal.timeout(30_000) });
    await using stack = new AsyncDisposableStack();
    const ports = freePorts(4);
    const masters: CrashingProgram[] = [];
    const stateOf = async (index: number): Promise<string> =>
      (await (await fetch(`http://127.0.0.1:${ports[index]}/json/`)).json()).status;
    const candidates = async () => (await zk.getChildren(ELECTION)).children;
    const pair: Pair = {
      takeover: {
        "leader": (index) => until(() => stateOf(index), (state) => state === "ALIVE", LIMITS),
      },
      async ready() {
        await until(candidates, ({ length }) => length === 2, LIMITS);
        const states = await until(
          () => Promise.all([0, 1].map(stateOf)),
          (states) => states.includes("ALIVE"),
          LIMITS,
        );
        return states.indexOf("ALIVE");
      },
      crash: (index, crash) => masters[index]!.crash(crash),
      restart(index) {
        const argv = [
          "env",
          "SPARK_DAEMON_JAVA_OPTS=-Dspark.deploy.recoveryMode=ZOOKEEPER -Dspark.deploy.zookeeper.url={zookeeper}",
          ...[`${home}/bin/spark-class`, MASTER, "--host", "127.0.0.1"],
          ...["--port", `${ports[index + 2]}`, "--webui-port", `${ports[index]}`],
        ];
        const env = {
          SPARK_HOME: home,
          SPARK_LOCAL_IP: "127.0.0.1",
          SPARK_MASTER_OPTS: "-Dspark.master.rest.enabled=false",
        };
        masters[index] = stack.use(
          new CrashingProgram(argv, { zookeeper: ensemble.address, word: MASTER, hasMasterd, env }),
        );
      },
    };
    [0, 1].forEach(pair.restart);
    await pair.ready();
    if (hasMasterd) {
      // A leader exits when its session expires, so it is the standby that gets a second session, and then leads.
      const standby = latchQueue(await candidates()).candidates[1]!;
      const index = 1 - await pair.ready();
      const [pid] = childrenWithArgument(masters[index]!.process.pid, MASTER);
      Deno.kill(pid!, "SIGSTOP");
      await until(candidates, (names) => !names.includes(standby), LIMITS);
      Deno.kill(pid!, "SIGCONT");
      for (const time of await failoverTimes(pair, ["program"])) assert.ok(time < LIMIT_MS);
    }
    for (const time of await failoverTimes(pair, ["program"])) {
      assert.equal(time < LIMIT_MS, hasMasterd);
    }
  });
}
