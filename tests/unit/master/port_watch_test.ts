import assert from "node:assert/strict";
import { PortWatch, type PortWatchOptions } from "../../../src/master/port_watch.ts";
import { load } from "../../support/conf_dir.ts";
import { testTimeout } from "../../support/test_timeout.ts";

async function watch(
  settings: string,
  phase: PortWatchOptions["phase"] = () => "absent",
): Promise<PortWatch> {
  const { configuration } = await load(
    `masterd.jobmanager.command: app\nmasterd.jobmanager.ready: ${settings}`,
  );
  const watch = new PortWatch({
    command: () => configuration.jobmanager.command,
    virtualIps: [],
    phase,
  });
  await watch.check(testTimeout());
  assert.equal(watch.report?.stranger, undefined, "a single round proves nothing");
  await watch.check(testTimeout());
  return watch;
}

Deno.test("PortWatch names the process on a standby's port, without connecting, until it is gone", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const wasConnected = listener.accept().then(() => true, () => false);
  const watching = await watch(`${listener.addr.port}`);
  assert.match(watching.report!.stranger!, new RegExp(`\\(PID ${Deno.pid}\\)$`));
  listener.close();
  assert.equal(await wasConnected, false);
  assert.equal(watching.report!.stranger, undefined);
});

Deno.test("PortWatch ignores another address, a hot standby, a leader and its proxy", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  assert.equal((await watch(`http://127.0.0.2:${port}/`)).report!.stranger, undefined);
  assert.equal((await watch(`${port}\nmasterd.jobmanager.standby: hot`)).report, undefined);
  const { report } = await watch(`http://127.0.0.1:${port}/`, () => "ready");
  assert.deepEqual([report!.stranger, report!.isOfProgram], [undefined, undefined]);
});

Deno.test("PortWatch knows that the port of an HTTP check belongs to the leader's command", async () => {
  const script =
    'const l = Deno.listen({ hostname: "127.0.0.1", port: 0 }); console.log(`${l.addr.port}`); await l.accept()';
  await using child = new Deno.Command(Deno.execPath(), { args: ["eval", script], stdout: "piped" })
    .spawn();
  const reader = child.stdout.getReader();
  const port = Number(new TextDecoder().decode((await reader.read()).value));
  await reader.cancel();
  assert.equal((await watch(`http://127.0.0.1:${port}/`, () => "ready")).report!.isOfProgram, true);
});
