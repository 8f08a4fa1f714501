import type { TestProcess } from "../support/process.ts";
import { until } from "../support/until.ts";
import type { Host } from "../support/hosts/host.ts";

/** Runs a script, named relative to this directory, on a host. */
export function startScript(host: Host, name: string, ...args: string[]): TestProcess {
  const path = new URL(name, import.meta.url).pathname;
  return host.start(Deno.execPath(), "run", "--no-check", "--allow-all", path, ...args);
}

/** Returns the lines of JSON that a script has printed since the last request. */
export async function ask<T>(script: TestProcess): Promise<T[]> {
  const lines = () => script.lines.map(({ text }) => text);
  const start = lines().lastIndexOf("done") + 1;
  await script.writeLine("report");
  const answer = await until(() => lines().slice(start), (lines) => lines.includes("done"));
  return answer.slice(0, answer.indexOf("done")).map((line) => JSON.parse(line));
}
