import { testTimeout } from "./test_timeout.ts";
/** Runs Debian's promtool and returns its output; its exit code is 0 only without problems. */
export async function promtool(
  args: readonly string[],
  input = "",
): Promise<{ code: number; text: string }> {
  const child = new Deno.Command("promtool", {
    args: [...args],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
    signal: testTimeout(),
  }).spawn();
  const writer = child.stdin.getWriter();
  await writer.write(new TextEncoder().encode(input));
  await writer.close();
  const { code, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  return { code, text: decoder.decode(stdout) + decoder.decode(stderr) };
}
