import assert from "node:assert/strict";
import { readLocalLogs } from "../../../../../src/cli/commands/logs/local_logs.ts";
import { removeDirectory } from "../../../../support/remove_directory.ts";

const HOST = Deno.hostname();
const TAG = ".0a1b2c";
const OF_SCRIPT = `flink-root-standalonesession-0-${HOST}.log`;
const UNTAGGED = `flink-supervised-localhost-8081-standalonesession-0-${HOST}.log`;
const TAGGED = `flink-supervised-localhost-8082${TAG}-standalonesession-0-${HOST}.log`;

/** Which of these files `masterd logs` shows for a configuration directory outside Flink's installation. */
async function shownOf(...names: string[]): Promise<string[]> {
  const logDir = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => removeDirectory(logDir) };
  for (const name of names) await Deno.writeTextFile(`${logDir}/${name}`, `${name}\n`);
  const shown: string[] = [];
  const selection = { lines: 1, isFollowing: false, isFlink: true };
  await readLocalLogs(
    { host: "localhost", logDir, tag: TAG, units: [], selection },
    { show: ({ text }) => shown.push(text), signal: new AbortController().signal },
  );
  return shown;
}

Deno.test("readLocalLogs() shows the logs of Flink's own scripts unless masterd has run this configuration", async () => {
  assert.deepEqual(await shownOf(OF_SCRIPT, UNTAGGED), [OF_SCRIPT]);
  assert.deepEqual(await shownOf(OF_SCRIPT, UNTAGGED, TAGGED), [TAGGED]);
});
