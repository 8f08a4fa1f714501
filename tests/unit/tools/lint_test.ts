/// <reference lib="deno.unstable" />
import assert from "node:assert/strict";
import plugin from "../../../tools/lint/plugin.ts";

function messages(file: string, source: string): string[] {
  return Deno.lint.runPlugin(plugin, file, source).map(({ id, message }) => `${id}: ${message}`);
}

const ALLOWED: readonly (readonly [file: string, specifier: string])[] = [
  ["src/base/async/delay.ts", "./backoff.ts"],
  ["src/base/async/delay.ts", "node:events"],
  ["src/config/syntax/masters.ts", "../async/delay.ts"],
  ["src/config/syntax/flink_conf.ts", "yaml"],
  ["src/zookeeper/client/session.ts", "./wire/records.ts"],
  ["src/zookeeper/wire/records.ts", "./buffer.ts"],
  ["src/election/latch.ts", "zookeeper"],
  ["src/election/latch.ts", "../zookeeper/mod.ts"],
  ["src/state/store.ts", "../storage/file.ts"],
  ["src/zookeeper/server/server.ts", "../zookeeper/wire/records.ts"],
  ["src/master/master.ts", "../election/latch.ts"],
  ["src/master/master.ts", "../config/configuration.ts"],
  ["src/config/sections/command_configuration.ts", "../process/restart_policy.ts"],
  ["src/cli/run.ts", "../master/master.ts"],
  ["src/cli/run.ts", "../../deno.json"],
  ["src/base/version.ts", "../../deno.json"],
  ["src/cli/parse.ts", "@std/cli/parse-args"],
  ["main.ts", "./src/cli/run.ts"],
  ["tests/unit/base/async/delay_test.ts", "../../../src/base/async/delay.ts"],
  ["bench/run.ts", "npm:node-zookeeper-client@1.1.3"],
];

const REFUSED: readonly (readonly [file: string, specifier: string, message: string])[] = [
  [
    "src/base/async/delay.ts",
    "../log/logger.ts",
    "Layer async may not import log; it may import nothing of the project",
  ],
  [
    "src/config/syntax/masters.ts",
    "../http/server.ts",
    "Layer config may not import http; it may import async, log, security, zookeeper, zookeeper_access, election, storage, state, relay, process",
  ],
  [
    "src/zookeeper/client/session.ts",
    "../async/delay.ts",
    "Layer zookeeper may not import async; it may import zookeeper/wire",
  ],
  [
    "src/zookeeper/wire/records.ts",
    "../session.ts",
    "Layer zookeeper/wire may not import zookeeper; it may import nothing of the project",
  ],
  [
    "src/zookeeper/wire/records.ts",
    "zookeeper",
    "Layer zookeeper/wire may not import zookeeper; it may import nothing of the project",
  ],
  [
    "src/election/latch.ts",
    "../zookeeper/wire/records.ts",
    "Layer election may not import zookeeper/wire; it may import zookeeper, async, log",
  ],
  [
    "src/os/lifetime.ts",
    "../master/master.ts",
    "Layer daemon may not import master; it may import async, log, security, zookeeper, zookeeper_access, election, storage, " +
    "state, relay, process, zookeeper/wire, zookeeper_server, config, http, deno.json",
  ],
  [
    "src/process/child.ts",
    "../config/argv.ts",
    "Layer process may not import config; it may import async, log, security, zookeeper, zookeeper_access, relay",
  ],
  [
    "main.ts",
    "./src/master/master.ts",
    "Layer main.ts may not import master; it may import cli",
  ],
  [
    "src/base/log/logger.ts",
    "../../tests/support/until.ts",
    "Layer log may not import tests/support/until.ts; it may import nothing of the project",
  ],
  ["src/net/http/server/server.ts", "yaml", "Layer http may not import yaml; that is for config"],
  [
    "src/cli/run.ts",
    "npm:yaml@2.8.1",
    "Package npm:yaml@2.8.1 is not one of aws4fetch, cli-progress, fast-xml-parser, prom-client, yaml, " +
    "@std/cli/parse-args",
  ],
  ["src/helpers/all.ts", "node:fs", "Directory src/helpers has no row in the table of layers"],
];

for (const [file, specifier] of ALLOWED) {
  Deno.test(`layers allows ${file} to import ${specifier}`, () => {
    assert.deepEqual(messages(file, `import "${specifier}";`), []);
  });
}

for (const [file, specifier, message] of REFUSED) {
  Deno.test(`layers forbids ${file} to import ${specifier}`, () => {
    assert.deepEqual(messages(file, `import "${specifier}";`), [`masterd/layers: ${message}`]);
  });
}

Deno.test("layers checks every form of import, and accepts absolute file names", () => {
  const forms = [
    `import type { A } from "../http/a.ts";`,
    `export { a } from "../http/a.ts";`,
    `export * from "../http/a.ts";`,
    `await import("../http/a.ts");`,
    `type B = import("../http/a.ts").A;`,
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
  assert.deepEqual(messages("src/zookeeper/stat.ts", source), []);
});

Deno.test("weak-signal forbids signals that can be garbage-collected while code waits", () => {
  const form = `const either = AbortSignal.any([first, second]);`;
  assert.match(messages("src/async/retry.ts", form).join(), /^masterd\/weak-signal: /);
  assert.deepEqual(messages("src/async/retry.ts", `AbortSignal.timeout(5);`), []);
});
