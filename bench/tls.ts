/**
 * The cost of TLS: plain and mutual TLS connections to one Apache ZooKeeper, in alternating rounds. `MASTERD_BIN`
 * selects the binary for the failovers, and `ROUNDS` their number.
 */
import { delay } from "../src/base/async/delay.ts";
import {
  leads,
  logged,
  open,
  QUORUM,
  WITH_COMMAND,
} from "../tests/support/secure_zookeeper/scenarios.ts";
import { SecuredServer } from "../tests/support/secure_zookeeper/secured_server.ts";
import { testTimeout } from "../tests/support/test_timeout.ts";
import { median } from "./statistics.ts";
import { formatTable } from "./table.ts";

const SESSIONS = 30;
const WRITES = 20;
/** Time for the guards of a new master to start. */
const SETTLE_MS = 3000;
const STEPS = ["connect", "heartbeat write", "failover"] as const;

export async function printTls(): Promise<void> {
  await using secured = await SecuredServer.start({
    transport: "mutual TLS",
    login: "none",
    server: { kind: "apache", jvmOptions: ["-Xmx512m"] },
  });
  const plain = { [QUORUM]: secured.plainAddress, "masterd.zookeeper.tls.enabled": "false" };
  const variants = [plain, {}].map((changes) => {
    const times: Record<typeof STEPS[number], number[]> = {
      connect: [],
      "heartbeat write": [],
      failover: [],
    };
    return { changes, times };
  });
  for (let round = 0; round < Number(Deno.env.get("ROUNDS") ?? 9); round++) {
    for (const { changes, times } of variants) {
      const zookeeper = await secured.configure({ ...changes, ...WITH_COMMAND });
      for (let session = 0; session < SESSIONS; session++) {
        await using zk = await timed(times.connect, () => open(zookeeper));
        for (let write = 0; write < WRITES; write++) {
          await timed(times["heartbeat write"], () => zk.setData("/", new Uint8Array(200)));
        }
      }
      times.failover.push(await failoverMs(secured));
    }
  }
  console.log(formatTable([
    ["median, ms", "plain", "mutual TLS"],
    ...STEPS.map((step) => [step, ...variants.map(({ times }) => median(times[step]).toFixed(2))]),
  ]));
}

/** From kill -9 of the leader until the standby has started its command. */
async function failoverMs(secured: SecuredServer): Promise<number> {
  const leader = secured.master(0);
  await leads(leader);
  const standby = secured.master(1);
  await logged(standby, / connected /);
  await delay(SETTLE_MS, { signal: testTimeout() });
  const killedAt = performance.now();
  leader.signal("SIGKILL");
  const { atMs } = await leads(standby);
  await standby.stop();
  return atMs - killedAt;
}

async function timed<T>(times: number[], act: () => Promise<T>): Promise<T> {
  const startedAt = performance.now();
  const result = await act();
  times.push(performance.now() - startedAt);
  return result;
}
