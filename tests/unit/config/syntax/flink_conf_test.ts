import assert from "node:assert/strict";
import { formatProblem } from "../../../../src/base/config_error.ts";
import {
  type ConfContent,
  parseConfigYaml,
  parseFlinkConf,
} from "../../../../src/config/syntax/flink_conf.ts";

type Row = [key: string, value: string, line: number];

const rowsOf = ({ entries }: ConfContent): Row[] =>
  entries.map(({ key, value, line }) => [key, value, line]);

const ACCEPTED_BY_YAML: [string, string, Row[]][] = [
  ["flat keys", "a.b: 1\na.c: x\n", [["a.b", "1", 1], ["a.c", "x", 2]]],
  ["nested maps", "a:\n  b: 1\n  c:\n    d: x\ne: 2\n", [
    ["a.b", "1", 2],
    ["a.c.d", "x", 4],
    ["e", "2", 5],
  ]],
  ["dotted keys in nested maps", "a.b:\n  c.d: 1\n", [["a.b.c.d", "1", 2]]],
  ["keys that are all indented", "  a: 1\n  b: 2\n", [["a", "1", 1], ["b", "2", 2]]],
  ["maps in braces", "a: {b: 1, c: {d: 2}}\n", [["a.b", "1", 1], ["a.c.d", "2", 1]]],
  ["a file in braces", '{\n"a": 1,\n"b": {"c": "x"}\n}\n', [["a", "1", 2], ["b.c", "x", 3]]],
  ["lists", "a: [x, 1]\nb:\n  - y\n  - z\nc:\n- 'd'\n", [
    ["a", "x,1", 1],
    ["b", "y,z", 2],
    ["c", "d", 5],
  ]],
  ["lists over several lines", "a: [\n  x,\n  y\n]\nb: 1\n", [["a", "x,y", 1], ["b", "1", 5]]],
  ["tabs after the colon and before comments", "a:\tx\t# c\n", [["a", "x", 1]]],
  ["comments", "# c\n\n  # c\na: x # c: d\nb: x#c\n", [["a", "x", 4], ["b", "x#c", 5]]],
  ["quotes", `a: "x # y"\nb: 'it''s'\n"c d": "\\x41\\t\\""\n`, [
    ["a", "x # y", 1],
    ["b", "it's", 2],
    ["c d", 'A\t"', 3],
  ]],
  ["numbers as they are written", "a: 007\nb: 0x10\nc: 1e3\nd: true\n", [
    ["a", "007", 1],
    ["b", "0x10", 2],
    ["c", "1e3", 3],
    ["d", "true", 4],
  ]],
  ["empty values", "a:\nb: ~\nc: ''\nd: # c\n", [
    ["a", "", 1],
    ["b", "", 2],
    ["c", "", 3],
    ["d", "", 4],
  ]],
  ["folded and literal text", "a: x\n  y\nb: >-\n  x\n  y\nc: |\n  x\n  y: z\nd:\n  x\n", [
    ["a", "x y", 1],
    ["b", "x y", 3],
    ["c", "x\ny: z\n", 6],
    ["d", "x", 9],
  ]],
  ["URLs and addresses", "a: hdfs:///x\nb: h:1,g:2\n", [
    ["a", "hdfs:///x", 1],
    ["b", "h:1,g:2", 2],
  ]],
  ["IPv6 addresses", "a: [::1]:2181,[::2]:2181/x # c\nb:\n  c: [fe80::1]\n", [
    ["a", "[::1]:2181,[::2]:2181/x", 1],
    ["b.c", "[fe80::1]", 3],
  ]],
  ["a colon and a blank in a value", 'a: b: c # d\nb:\n  c: -D x: "y"\n', [
    ["a", "b: c", 1],
    ["b.c", '-D x: "y"', 3],
  ]],
  [
    "a command that begins with a quoted word",
    `command: "a b" -x#y # c\na:\n  ready: 'c d' e: f\n`,
    [
      ["command", '"a b" -x#y', 1],
      ["a.ready", "'c d' e: f", 3],
    ],
  ],
  ["a placeholder", "a: {host}\nb: '{host}.x'\n", [["a", "{host}", 1], ["b", "{host}.x", 2]]],
  ["duplicates", "a: 1\na: 2\n", [["a", "1", 1], ["a", "2", 2]]],
  ["document markers", "%YAML 1.2\n--- # c\na: 1\n...\n", [["a", "1", 3]]],
  ["an empty file", "", []],
  ["comments only", "# c\n", []],
];

for (const [name, text, rows] of ACCEPTED_BY_YAML) {
  for (const parse of [parseFlinkConf, parseConfigYaml]) {
    Deno.test(`${parse.name}() reads ${name}`, async () => {
      const content = await parse(text, "f");
      assert.deepEqual([rowsOf(content), content.warnings, content.problems], [rows, [], []]);
    });
  }
}

Deno.test("parseFlinkConf() keeps the items of a list", async () => {
  const { entries } = await parseFlinkConf(
    "a: [x, 'b, c', 007]\nb:\n  - y\n  - ~\nc: x,y\nd: []\n",
    "f",
  );
  assert.deepEqual(entries.map(({ items }) => items), [
    ["x", "b, c", "007"],
    ["y", ""],
    undefined,
    [],
  ]);
});

const READ_BY_FLINKS_RULES: [string, string, Row[], string[]?][] = [
  [
    "characters that mean something in YAML",
    "a: *\nb: @x\nc: %x\nd: {h}.x\ne: [x]y\nf: | x\ng: `x\n",
    [
      ["a", "*", 1],
      ["b", "@x", 2],
      ["c", "%x", 3],
      ["d", "{h}.x", 4],
      ["e", "[x]y", 5],
      ["f", "| x", 6],
      ["g", "`x", 7],
    ],
  ],
  ["text after quotes", 'a: "x y" -z\nb: "1"#c\n', [["a", '"x y" -z', 1], ["b", "1", 2]]],
  ["# without a blank where YAML rejects the value", "a: *#c\n", [["a", "*", 1]]],
  [
    "open quotes and brackets as text, without losing the next lines",
    "a: 'x\nb: [y\nc:\n  d: 1\n",
    [
      ["a", "'x", 1],
      ["b", "[y", 2],
      ["c.d", "1", 4],
    ],
  ],
  ["indented keys below a value", "a: 1\n  b: 2\n  c:\n    d: 3\ne: 4\n", [
    ["a", "1", 1],
    ["b", "2", 2],
    ["c.d", "3", 4],
    ["e", "4", 5],
  ]],
  ["a known key below a key without a value", "env.java.opts:\n  rest.port: 1\n", [
    ["rest.port", "1", 2],
  ], [
    "f:2: rest.port: is indented below env.java.opts, but read as a separate key; " +
    "remove the spaces before it",
  ]],
  ["a known key that literal text would contain", "a: |\n  x\n  rest.port: 1\n", [
    ["a", "x\n", 1],
    ["rest.port", "1", 3],
  ], [
    "f:3: rest.port: is indented below a, but read as a separate key; remove the spaces before it",
  ]],
  ["a known key below the first part of other keys", "metrics:\n  high-availability: zookeeper\n", [
    ["high-availability", "zookeeper", 2],
  ], [
    "f:2: high-availability: is indented below metrics, but read as a separate key; " +
    "remove the spaces before it",
  ]],
  ["a nested key with the name of another one", "historyserver:\n  web.port: 1\n", [
    ["historyserver.web.port", "1", 2],
  ]],
  ["uneven indentation", "  a: 1\nb:\n    c: 2\n  d: 3\n", [
    ["a", "1", 1],
    ["b.c", "2", 3],
    ["b.d", "3", 4],
  ]],
  ["tabs as indentation", "\ta: 1\nb:\n\tc: 2\n", [["a", "1", 1], ["b.c", "2", 3]]],
  ["several documents", "a: 1\n---\nb: 2\n", [["a", "1", 1], ["b", "2", 3]]],
  [
    "other lines beside one without a separator",
    "a: 1\nrest.port:2\nrest.address = h\nx y\nb: 2\n",
    [
      ["a", "1", 1],
      ["b", "2", 5],
    ],
    [
      'f:2: rest.port: is not "key: value", so it is ignored; write rest.port: 2',
      'f:3: rest.address: is not "key: value", so it is ignored; write rest.address: h',
      'f:4: is not "key: value", so it is ignored; write "key: value", or # before a comment',
    ],
  ],
  [
    "no secret in a warning",
    "s3.secret-key=hunter2\n",
    [],
    [
      'f:1: s3.secret-key: is not "key: value", so it is ignored; ' +
      "write s3.secret-key, a colon, a space and the value",
    ],
  ],
  [
    "a known key without a separator below a value",
    "a: x\n  rest.port=1\n",
    [["a", "x", 1]],
    ['f:2: rest.port: is not "key: value", so it is ignored; write rest.port: 1'],
  ],
];

for (const [name, text, rows, warnings = []] of READ_BY_FLINKS_RULES) {
  Deno.test(`parseFlinkConf() reads ${name}`, async () => {
    const content = await parseFlinkConf(text, "f");
    assert.deepEqual(rowsOf(content), rows);
    assert.deepEqual(content.warnings.map(formatProblem), warnings);
    assert.deepEqual(content.problems, []);
  });
}

Deno.test("parseFlinkConf() also returns Flink's reading of a value, in case the key does not accept ours", async () => {
  const text = "a: 1#c\nb: 2 # c\nc: 3\n  d\ne: 'x#y'\n";
  const { entries } = await parseFlinkConf(text, "f");
  assert.deepEqual(entries.map(({ value, fallback }) => [value, fallback?.value]), [
    ["1#c", "1"],
    ["2", undefined],
    ["3 d", "3"],
    ["x#y", "'x"],
  ]);
  assert.match(formatProblem(entries[2]!.fallback!.warnings[0]!), /^f:4: is not "key: value"/);
});

const BROKEN_YAML: [string, string, RegExp[]][] = [
  ["an open brace", "a: 1\nb: {x: y\n", [/^f:2: Flow .*; put a comma .* and close each bracket$/]],
  ["no separator", "a: 1\nrest.port 8081\n", [/^f:2: rest.port: .*; write rest.port: 8081$/]],
  ["no blank after the colon", "x: 1\na.b:c\nd: e\n", [/^f:2: .*; write a.b: c$/]],
  ["a tab as indentation", "a:\n\tb: 2\n", [/^f:2: is indented with a tab; indent with spaces$/]],
  ["an open quote", "a: 1\nb: 'x\nc: 2\n\n", [/^f:2: Missing closing 'quote; close the quotes$/]],
  ["a reserved character", "a: 1\nb: @x\n", [/^f:2: .*; put the value in quotes: b: '@x'$/]],
  ["text after quotes", 'a: "x" y\n', [/^f:1: .*; put the value in quotes: a: '"x" y'$/]],
  ["uneven indentation", "a: 1\n  b: 2\n  c: 3\nd: 4\n", [
    /^f:2: is indented by 2 spaces, the first/,
  ]],
  ["plain text", "zookeeper\n", [/^f:1: is not "key: value"; write/]],
  ["a list", "- a: 1\n", [/^f:1: is not "key: value"; write/]],
  ["two documents", "a: 1\n---\nb: 2\n", [/^f:2: begins a second YAML document/]],
  ["a list as a key", "a: 1\n? [x]\n: y\n", [/^f:2: is not "key/, /^f:3: is not "key/]],
  ["a list in a list", "a: 1\nb: [x, [y]]\n", [/^f:2: b: nested lists and YAML aliases are not/]],
  ["an alias", "a: &x 1\nb: *x\n", [/^f:2: /]],
  ["several lines at once", "a: @x\nb: 1\nc: %y\n", [/^f:1: /, /^f:3: /]],
  ["a file in braces", '{"a": 1\n"b": 2}\n', [/^f:1: .*; put a comma between/]],
];

for (const [name, text, messages] of BROKEN_YAML) {
  Deno.test(`parseConfigYaml() rejects ${name}`, async () => {
    const problems = (await parseConfigYaml(text, "f")).problems.map(formatProblem);
    assert.equal(problems.length, messages.length, problems.join("\n"));
    messages.forEach((message, index) => assert.match(problems[index]!, message));
  });
}

Deno.test("parseConfigYaml() continues after a problem", async () => {
  const { entries, isComplete } = await parseConfigYaml("a: 'x\nb: 1\n", "f");
  assert.deepEqual(entries, [
    { key: "a", value: "", line: 1, isUnreadable: true },
    { key: "b", value: "1", line: 2 },
  ]);
  assert.equal(isComplete, true);
});

Deno.test("parseConfigYaml() warns about a known key that was parsed as part of another one", async () => {
  const { entries, warnings } = await parseConfigYaml("env.java.opts:\n  rest.port: 1\n", "f");
  assert.equal(entries[0]?.key, "env.java.opts.rest.port");
  assert.match(formatProblem(warnings[0]!), /^f:2: rest.port: .* read as env.java.opts.rest.port;/);
});

const nested = (levels: number) =>
  Array.from({ length: levels }, (_, level) => `${" ".repeat(level)}k:`).join("\n") + " 1\n";

for (const parse of [parseFlinkConf, parseConfigYaml]) {
  Deno.test(`${parse.name}() reads 64 levels and rejects more`, async () => {
    const braces = (levels: number) => `${"{k: ".repeat(levels)}1${"}".repeat(levels)}`;
    for (const text of [nested(64), `k: ${braces(63)}`, braces(64)]) {
      const { entries, problems } = await parse(text, "f");
      assert.deepEqual([entries.length, problems], [1, []]);
    }
    const tooDeep = [nested(65), `k: ${braces(64)}`, braces(65), `k: ${"[".repeat(100_000)}`];
    for (const text of tooDeep) {
      const { problems, isComplete } = await parse(text, "f");
      assert.match(problems.map(formatProblem).join(), /^f:\d+: is nested deeper than 64 levels; /);
      assert.equal(isComplete, false);
    }
  });
}
