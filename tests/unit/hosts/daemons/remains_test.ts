import assert from "node:assert/strict";
import { EXIT_OK, EXIT_PROCESSES_LEFT, EXIT_STILL_HELD } from "../../../../src/base/exit_codes.ts";
import { hasCleanupFailed } from "../../../../src/hosts/daemons/remains.ts";
import { CLEANUP_DUE_MESSAGE } from "../../../../src/supervisor/command_state.ts";

Deno.test("a failed cleanup counts until `masterd release` has repeated it", () => {
  const verdicts = (log: string): boolean[] =>
    [EXIT_OK, EXIT_PROCESSES_LEFT, EXIT_STILL_HELD, undefined].map((code) =>
      hasCleanupFailed(code, log)
    );
  assert.deepEqual(verdicts(`ERROR jobmanager - ${CLEANUP_DUE_MESSAGE}\n`), [
    false,
    true,
    true,
    true,
  ]);
  assert.deepEqual(verdicts("INFO  jobmanager - leadership released\n"), [
    false,
    true,
    false,
    false,
  ]);
});
