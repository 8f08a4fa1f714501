import assert from "node:assert/strict";
import { exitCodeOf } from "../../../src/cli/exit_code.ts";
import { CommandTimeoutError, LocalFileError, UsageError } from "../../../src/cli/errors.ts";
import { ConfigError } from "../../../src/base/config_error.ts";
import { StartError } from "../../../src/base/start_error.ts";
import { TokenError } from "../../../src/api/access/token_header.ts";
import { StateError, type StateErrorKind } from "../../../src/state/errors.ts";
import { StorageError, type StorageErrorKind } from "../../../src/state/storage/errors.ts";

Deno.test("exitCodeOf() distinguishes kinds of failures", () => {
  const cases: [error: unknown, code: number][] = [
    [new UsageError(""), 64],
    [new ConfigError([]), 78],
    [new StartError(""), 1],
    [new LocalFileError(""), 1],
    [new CommandTimeoutError(1), 75],
    [new TokenError(""), 77],
    [new TypeError(""), 2],
    ["text", 2],
  ];
  for (const [error, code] of cases) assert.equal(exitCodeOf(error), code, String(error));
});

Deno.test("exitCodeOf() has a code for every state error", () => {
  const codes: Record<StateErrorKind, number> = {
    "invalid-name": 64,
    "not-found": 1,
    "version-mismatch": 1,
    "broken": 1,
    "too-large": 1,
    "not-leading": 75,
    "unknown-outcome": 75,
    "wrong-storage": 78,
    "storage": 74,
    "unavailable": 69,
  };
  for (const [kind, code] of Object.entries(codes)) {
    assert.equal(exitCodeOf(new StateError(kind as StateErrorKind, "")), code, kind);
  }
});

Deno.test("exitCodeOf() depends on the kind of storage error", () => {
  const codes: Record<StorageErrorKind, number> = {
    "unavailable": 69,
    "timeout": 69,
    "misconfigured": 78,
    "full": 74,
    "read-only": 74,
    "denied": 74,
    "failed": 74,
    "not-found": 74,
    "exists": 74,
  };
  for (const [kind, code] of Object.entries(codes)) {
    const cause = new StorageError(kind as StorageErrorKind, "");
    assert.equal(exitCodeOf(cause), code, kind);
    assert.equal(exitCodeOf(new StateError("storage", "", { cause })), code, kind);
  }
});
