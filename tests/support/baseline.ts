/**
 * The baseline of time limits: how long this machine takes at this moment to start the runtime with an empty program.
 * Like a failover, that depends on processors and load, but not on masterd's code.
 */
export async function measureBaseline(): Promise<number> {
  const startMs = performance.now();
  const args = ["eval", "--no-config", "--ext=js", "0"];
  const { success } = await new Deno.Command(Deno.execPath(), { args }).output();
  if (!success) throw new Error("The empty program has failed");
  return performance.now() - startMs;
}
