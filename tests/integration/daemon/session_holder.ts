// A minimal daemon: owns a session and an ephemeral node, runs a command outside its process group,
// and writes the session file. Arguments: connect string, session file, node, workload.
import { connect } from "#zookeeper";
import { SessionFile } from "../../../src/supervisor/release/session_file.ts";
import { testTimeout } from "../../support/test_timeout.ts";

const [quorum, path, node, workload] = Deno.args as [string, string, string, string];
await using file = await SessionFile.open(path);
const child = new Deno.Command("setsid", {
  args: ["sleep", "613"],
  env: { MASTERD_WORKLOAD_ID: workload },
  stdout: "null",
  stderr: "null",
}).spawn();
await using zk = await connect(quorum, {
  sessionTimeoutMs: 10_000,
  signal: testTimeout(),
});
await file.write({ quorum, sessions: [zk.credentials], workloads: [{ id: workload }] });
await zk.create(node, new Uint8Array(), { mode: "ephemeral" });
zk.onStateChange((state) => console.log(state.kind));
// The signal can follow the next line at once.
const stopped = new Promise<void>((resolve) => Deno.addSignalListener("SIGTERM", resolve));
console.log(`holds, child ${child.pid}`);
await stopped;
child.kill("SIGKILL");
