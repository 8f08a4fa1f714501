import assert from "node:assert/strict";
import { localHost } from "../../../src/hosts/host.ts";
import { describeFailure, runShell } from "../../../src/hosts/ssh.ts";
import { quoted } from "../../../src/base/text/shell_word.ts";
import { remote, SSH } from "./example_hosts.ts";

const OPTIONS = { ssh: SSH, signal: new AbortController().signal };

Deno.test("quoted() passes any text to a shell unchanged", async () => {
  const words = ["", "a b", "it's", "$(id)", "`id`", "*", "~", "a\\b", '"', "-n", "ä"];
  const script = `printf '%s\\n' ${words.map(quoted).join(" ")}`;
  assert.deepEqual(await runShell(localHost(), script, OPTIONS), { output: words, errors: [] });
});

Deno.test("runShell() limits the time on the local host, too", async () => {
  const { failure } = await runShell(localHost(), "sleep 600", {
    ...OPTIONS,
    ssh: { ...SSH, timeoutMs: 500 },
  });
  assert.deepEqual([failure?.exitCode, failure?.isUnreachable], [124, false]);
});

Deno.test("runShell() does not wait for a background process that keeps its output open", async () => {
  const { output, failure } = await runShell(localHost(), "sleep 600 & echo $!", OPTIONS);
  Deno.kill(Number(output[0]), "SIGKILL");
  assert.equal(failure, undefined);
});

Deno.test("runShell() keeps only the beginning of a large output", async () => {
  const { output, failure } = await runShell(localHost(), "head -c 20000000 /dev/zero", OPTIONS);
  assert.equal(failure, undefined);
  assert.ok(output.join("").length < 2_000_000);
});

Deno.test("runShell() does not mistake any exit code for success", async () => {
  assert.equal((await runShell(localHost(), "exit 199", OPTIONS)).failure?.exitCode, 1);
});

const FAILURES: [string, string][] = [
  ["ssh: Could not resolve hostname node1: Name or service not known", "unknown host"],
  [
    "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nHost key verification failed.",
    "changed host key",
  ],
  ["No ED25519 host key is known for node1\nHost key verification failed.", "unknown host key"],
  ["ann@node1: Permission denied (publickey).", "no key that it accepts"],
  ["ssh: connect to host node1 port 22: Connection timed out", "connection timed out"],
  ["Connection timed out during banner exchange", "connection timed out"],
  ["Timeout, server node1 not responding.", "connection lost"],
  ["ssh: connect to host node1 port 22: Connection refused", "unreachable"],
  ["ssh: connect to host node1 port 22: Network is unreachable", "unreachable"],
  ["command-line: line 0: Bad configuration option: no", "ssh failed"],
];

for (const [text, cause] of FAILURES) {
  const errors = text.split("\n");
  Deno.test(`describeFailure() explains ssh's error "${errors.at(-1)}": ${cause}`, () => {
    assert.deepEqual(describeFailure(remote("node1"), { code: 255, errors, ssh: SSH }), {
      exitCode: 255,
      reason: `${cause}: ${errors.at(-1)}`,
      isUnreachable: true,
    });
  });
}
