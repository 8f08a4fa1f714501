/// <reference lib="deno.unstable" />
import assert from "node:assert/strict";
import plugin from "../../../tools/lint/plugin.ts";

function messages(file: string, source: string): string[] {
  return Deno.lint.runPlugin(plugin, file, source).map(({ id, message }) => `${id}: ${message}`);
}

const ALLOWED: readonly (readonly [file: string, specifier: string])[] = [
  ["src/base/async/delay.ts", "./backoff.ts"],
  ["src/base/async/delay.ts", "node:events"],
  ["src/base/version.ts", "../../deno.json"],
  ["src/config/syntax/flink_conf.ts", "yaml"],
  ["src/zookeeper/client/session.ts", "../wire/records.ts"],
  ["src/election/latch.ts", "#zookeeper"],
  ["src/coordination/open.ts", "../config/configuration.ts"],
  ["src/master/master.ts", "../election/latch.ts"],
  ["main.ts", "./src/cli/run.ts"],
  ["tests/unit/delay_test.ts", "../../src/base/async/delay.ts"],
  ["bench/run.ts", "npm:node-zookeeper-client@1.1.3"],
];

const REFUSED: readonly (readonly [file: string, specifier: string, message: RegExp])[] = [
  ["src/config/keys.ts", "../api/status.ts", /config may not import api/],
  ["src/net/connect.ts", "#zookeeper", /net may not import zookeeper/],
  ["src/election/latch.ts", "zookeeper", /Package zookeeper is not one of/],
  ["src/base/async/delay.ts", "../../os/libc.ts", /base may not import os/],
  ["src/supervisor/guard/guard.ts", "../../config/keys.ts", /supervisor may not import config/],
  ["src/base/version.ts", "../../tests/support/until.ts", /base may not import tests/],
  ["src/api/status.ts", "yaml", /api may not import yaml; that is for config/],
  ["src/cli/run.ts", "npm:yaml@2.8.1", /Package npm:yaml@2.8.1 is not one of aws4fetch/],
  ["src/helpers/all.ts", "node:fs", /src.helpers has no row in the table of layers/],
];

for (const [file, specifier] of ALLOWED) {
  Deno.test(`layers allows ${file} to import ${specifier}`, () => {
    assert.deepEqual(messages(file, `import "${specifier}";`), []);
  });
}

for (const [file, specifier, message] of REFUSED) {
  Deno.test(`layers forbids ${file} to import ${specifier}`, () => {
    assert.match(messages(file, `import "${specifier}";`).join(), message);
  });
}

Deno.test("layers checks every form of import, and accepts absolute file names", () => {
  const forms = [
    `import type { A } from "../../api/a.ts";`,
    `export { a } from "../../api/a.ts";`,
    `export * from "../../api/a.ts";`,
    `await import("../../api/a.ts");`,
    `type B = import("../../api/a.ts").A;`,
  ];
  const file = new URL("../../../src/base/log/logger.ts", import.meta.url).pathname;
  for (const form of forms) assert.equal(messages(file, form).length, 1, form);
});

Deno.test("process-edge allows Deno.args and Deno.exit only in main.ts", () => {
  const forms = [
    `Deno.exit(1);`,
    `run(Deno.args);`,
    `globalThis.Deno.exit();`,
    `Deno["exit"](1);`,
    `const { args } = Deno;`,
    `process.exit(1);`,
  ];
  for (const form of forms) {
    assert.match(
      messages("src/cli/run.ts", form).join(),
      /^masterd\/process-edge: Only main/,
      form,
    );
    assert.deepEqual(messages("main.ts", form), [], form);
  }
});

Deno.test("process-edge ignores other members", () => {
  const source = `Deno.exitCode = 1; options.args; child.exit(); const { pid } = Deno;`;
  assert.deepEqual(messages("src/cli/run.ts", source), []);
});

Deno.test("test-imports forbids helpers of another test directory", () => {
  const problems = (file: string, path: string) => messages(`tests/${file}`, `import "${path}";`);
  for (
    const path of ["./a.ts", "./b/a.ts", "../a.ts", "../../support/b/a.ts", "../../../main.ts"]
  ) {
    assert.deepEqual(problems("unit/api/a_test.ts", path), [], path);
  }
  for (const path of ["../cli/a.ts", "../api2/a.ts", "../../faults/a.ts", "../../support2/a.ts"]) {
    assert.match(problems("unit/api/a_test.ts", path).join(), /unit.api may not import/, path);
  }
  assert.deepEqual(problems("support/a.ts", "../unit/a.ts"), [
    "masterd/test-imports: tests/support may not import tests/unit",
  ]);
});

Deno.test("wall-clock forbids the wall clock where sessions and leadership are timed", () => {
  const forms = [`Date.now();`, `const now = Date.now;`, `new Date();`, `Date();`];
  for (const form of forms) {
    for (const file of ["src/zookeeper/client/session.ts", "src/election/latch.ts"]) {
      assert.deepEqual(messages(file, form), ["masterd/wall-clock: The wall clock can jump"], form);
    }
    assert.deepEqual(messages("src/base/log/logger.ts", form), [], form);
  }
});

Deno.test("wall-clock allows formatting a given time", () => {
  const source = `new Date(stat.mtimeMs).toISOString(); performance.now();`;
  assert.deepEqual(messages("src/zookeeper/client/stat.ts", source), []);
});

Deno.test("weak-signal forbids signals that can be garbage-collected while code waits", () => {
  const form = `const either = AbortSignal.any([first, second]);`;
  assert.match(messages("src/base/async/retry.ts", form).join(), /^masterd\/weak-signal: /);
  assert.deepEqual(messages("src/base/async/retry.ts", `AbortSignal.timeout(5);`), []);
});

Deno.test("run-tool forbids other ways to start a program in src", () => {
  const forms = [
    `new Deno.Command("id");`,
    `new globalThis.Deno["Command"]("id");`,
    `const { Command } = Deno;`,
    `Deno.spawnAndWait("id");`,
    `import { execFile } from "node:child_process";`,
    `await import("node:child_process");`,
  ];
  for (const form of forms) {
    assert.match(messages("src/flink/launch.ts", form).join(), /^masterd\/run-tool: /, form);
    assert.deepEqual(messages("src/os/run_tool.ts", form), [], form);
    assert.deepEqual(messages("tests/support/process.ts", form), [], form);
  }
  const allowed = `let status: Deno.CommandStatus; new Command(Deno.pid).spawn();`;
  assert.deepEqual(messages("src/flink/launch.ts", allowed), []);
});
