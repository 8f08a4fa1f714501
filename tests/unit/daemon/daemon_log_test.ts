import assert from "node:assert/strict";
import { runTogether } from "../../../src/async/run_together.ts";
import { DaemonLog } from "../../../src/daemon/daemon_log.ts";
import { createLogger } from "../../../src/log/logger.ts";
import { until } from "../../support/until.ts";

Deno.test("DaemonLog continues in a new file after the old one was deleted or renamed", async () => {
  const directory = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }) };
  const path = `${directory}/log`;
  using log = new DaemonLog();
  const logger = createLogger("test", { write: log.write });
  const reopened = () => until(() => Deno.readTextFile(path), (text) => /copytruncate/.test(text));
  const rotate = async () => {
    await reopened();
    logger.info("before");
    await Deno.rename(path, `${path}.1`);
    await reopened();
    logger.info("after");
  };
  await runTogether(
    [(signal) => log.follow(path, { logger, intervalMs: 5, signal }), rotate],
    new AbortController().signal,
  );
  assert.match(await Deno.readTextFile(`${path}.1`), /before\n$/);
  assert.match(await Deno.readTextFile(path), /after\n$/);
});
