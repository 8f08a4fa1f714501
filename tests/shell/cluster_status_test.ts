import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { Installation, lines } from "./installation.ts";

/**
 * A program that prints the arguments after `status` and exits with 75; otherwise it calls the fake
 * binary.
 */
const PROGRAM = `#!/usr/bin/env bash
[[ $1 == status ]] || exec "\${MASTERD_HOME}/masterd" "$@"
printf '%s\\n' "\${@:2}"
printf 'a line is missing\\n' >&2
exit 75
`;

Deno.test("cluster-status.sh passes every argument to the binary", async () => {
  await using installation = await Installation.create("a home");
  const program = installation.path("program");
  await writeFile(program, PROGRAM, { mode: 0o755 });
  const args = ["--wait", "30", "-D", "a=b  c", "--json"];
  const environment = { MASTERD_BIN: program };
  const outcome = await installation.run("cluster-status.sh", args, { environment });
  assert.deepEqual(outcome, {
    code: 75,
    lines: args,
    errors: lines("a line is missing"),
  });
});

Deno.test("cluster-status.sh takes the configuration directory from the environment", async () => {
  await using installation = await Installation.create();
  await installation.configure({ "flink-conf.yaml": "rest.port: none" }, "other");
  const environment = { FLINK_CONF_DIR: installation.path("other") };
  const { code, errors } = await installation.run("cluster-status.sh", [], { environment });
  assert.equal(code, 78);
  assert.match(errors, /other\/flink-conf\.yaml:1: rest\.port/);
});
