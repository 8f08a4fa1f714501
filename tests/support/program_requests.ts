import type { TestProcess } from "./process.ts";
import type { ZooKeeperServer } from "./zookeeper_server.ts";

/**
 * Executes the requests that a test program prints, until it is done: `restart`, or `expire ID` to
 * expire a session; each is answered with an empty line.
 */
export async function serveRequests(
  program: TestProcess,
  server: ZooKeeperServer,
  done: string,
): Promise<void> {
  const isRequest = (text: string) => text === done || /^(restart|expire -?\d+)$/.test(text);
  for (let from = 0;;) {
    const line = await program.waitForLine(isRequest, { from });
    from = program.lines.indexOf(line) + 1;
    if (line.text === done) return;
    if (line.text === "restart") await server.restart();
    else await server.expire(BigInt(line.text.split(" ")[1]!));
    await program.writeLine("");
  }
}

/** The standard output of a program. */
export function outputLines(program: TestProcess): string[] {
  return program.lines.filter(({ from }) => from === "stdout").map(({ text }) => text);
}
