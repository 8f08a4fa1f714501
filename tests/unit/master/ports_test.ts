import assert from "node:assert/strict";
import { claimPort } from "../../../src/master/ports.ts";
import { StartError } from "../../../src/base/start_error.ts";
import { recordedLog } from "../../support/recorded_log.ts";

function claim(ports: number[], bind: (port: number) => number) {
  const { logger, lines } = recordedLog();
  const claimed = () =>
    claimPort({
      choices: ports.map((port) => ({ port })),
      bind: ({ port }) => bind(port),
      server: "RPC server",
      exhausted: "No port of 1-3",
      logger,
    });
  return { claimed, lines };
}

const taken = () => {
  throw new Deno.errors.AddrInUse("Address already in use (os error 98)");
};

Deno.test("claimPort() uses the first free port in the given order, and logs each attempt", () => {
  const { claimed, lines } = claim([3, 1, 2], (port) => port === 3 ? taken() : port);
  assert.equal(claimed(), 1);
  assert.deepEqual(lines.map((line) => /port=(\d)/.exec(line)?.[1]), ["3", "1"]);
});

Deno.test("claimPort() skips a port that requires privileges", () => {
  const { claimed } = claim([1, 2], (port) => {
    if (port === 1) throw new Deno.errors.PermissionDenied("Permission denied (os error 13)");
    return port;
  });
  assert.equal(claimed(), 2);
});

Deno.test("claimPort() fails with the given message and the last cause if no port is free", () => {
  const { claimed } = claim([1, 2], taken);
  assert.throws(
    claimed,
    (error) =>
      error instanceof StartError && error.message === "No port of 1-3" &&
      error.cause instanceof Deno.errors.AddrInUse,
  );
});

Deno.test("claimPort() fails without any port", () => {
  assert.throws(claim([], taken).claimed, StartError);
});

Deno.test("claimPort() does not try other ports after an error that is unrelated to the port", () => {
  const { claimed, lines } = claim([1, 2], () => {
    throw new Deno.errors.AddrNotAvailable("Cannot assign requested address (os error 99)");
  });
  assert.throws(claimed, /Cannot bind the RPC server to port 1/);
  assert.equal(lines.length, 1);
});
