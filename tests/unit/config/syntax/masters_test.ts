import assert from "node:assert/strict";
import { formatProblem, type Problem } from "../../../../src/base/config_error.ts";
import { type MastersEntry, parseMasters } from "../../../../src/config/syntax/masters.ts";
import { adviceOf, problemsOf } from "../../../support/config_problems.ts";

const FILE = "conf/masters";

const LINES: [string, Omit<MastersEntry, "line">][] = [
  ["localhost:8081", { host: "localhost", webuiPort: 8081 }],
  ["localhost", { host: "localhost" }],
  ["h:8081 priority=10", { host: "h", webuiPort: 8081, priority: 10 }],
  ["h\tPriority = 7 ssh-port=22\r", { host: "h", priority: 7, sshPort: 22 }],
  ["h:8081 # c", { host: "h", webuiPort: 8081 }],
  ["h:8081#c", { host: "h", webuiPort: 8081 }],
  ["  h:8081  ", { host: "h", webuiPort: 8081 }],
  ["\th:8081\t# c", { host: "h", webuiPort: 8081 }],
  ["h:8081\r", { host: "h", webuiPort: 8081 }],
  ["\u00a0h:8081\u00a0", { host: "h", webuiPort: 8081 }],
  ["localhost\r", { host: "localhost" }],
  ["\uFEFFh:8081", { host: "h", webuiPort: 8081 }],
  ["[::1]:8081", { host: "::1", webuiPort: 8081 }],
  ["[2001:db8::1]", { host: "2001:db8::1" }],
  ["/rack1/h", { host: "h" }],
  ["/a/b/h-1.ex.com", { host: "h-1.ex.com" }],
  ["/rack1/h:8081", { host: "h", webuiPort: 8081 }],
  ["/rack1/[::1]:8081", { host: "::1", webuiPort: 8081 }],
  ["rack/host_1", { host: "host_1" }],
  ["127.0.0.1:8081", { host: "127.0.0.1", webuiPort: 8081 }],
  ["LOCALHOST:8081", { host: "LOCALHOST", webuiPort: 8081 }],
  ["h:0", { host: "h", webuiPort: 0 }],
  ["ann@h:8081", { host: "h", webuiPort: 8081, user: "ann" }],
  ["/rack1/ann.b_c-d@[::1]:8081", { host: "::1", webuiPort: 8081, user: "ann.b_c-d" }],
  ["h:8081 ssh-port=2222 # c", { host: "h", webuiPort: 8081, sshPort: 2222 }],
  ["ann@h\tssh-port=2222\r", { host: "h", user: "ann", sshPort: 2222 }],
];

for (const [line, entry] of LINES) {
  Deno.test(`parseMasters() reads ${JSON.stringify(line)}`, () => {
    assert.deepEqual(parseMasters(line, FILE), [{ ...entry, line: 1 }]);
  });
}

const CORRECTED: [string, string[]][] = [
  ["h:", ["h:8081"]],
  ["h: 9000", ["h:9000"]],
  ["h : 9000", ["h:9000"]],
  ["h\t:9000", ["h:9000"]],
  ["h 9000", ["h:9000"]],
  ["h,9000", ["h:9000"]],
  ["h/9000", ["h:9000"]],
  ["/rack1/h 9000", ["h:9000"]],
  ["/rack1/h/9000", ["h:9000"]],
  ["10.0.0.1 9000", ["10.0.0.1:9000"]],
  ["http://h:9000", ["h:9000"]],
  ["http://h:9000/", ["h:9000"]],
  [":9000", ["localhost:9000"]],
  ["@h:9000", ["h:9000"]],
  ["h:9000:9999", ["h:9000"]],
  ['"h:9000"', ["h:9000"]],
  ["h:9000;", ["h:9000"]],
  ["- h:9000", ["h:9000"]],
  ["::1", ["[::1]:8081"]],
  ["::1:9000", ["[::1]:9000"]],
  ["2001:db8::1", ["[2001:db8::1]:8081"]],
  ["ann@2001:db8::1:9000 ssh-port=2222", ["ann@[2001:db8::1]:9000 ssh-port=2222"]],
  ["ann@h 9000 ssh-port=2222", ["ann@h:9000 ssh-port=2222"]],
  ["h1:1 h2:2", ["h1:1", "h2:2"]],
  ["h1 h2", ["h1:8081", "h2:8081"]],
  ["h1,h2", ["h1:8081", "h2:8081"]],
  ["h1:1;h2:2", ["h1:1", "h2:2"]],
  ["h1:1 | h2:2", ["h1:1", "h2:2"]],
  ["h1 1 h2 2", ["h1:1", "h2:2"]],
];

for (const [line, correct] of CORRECTED) {
  Deno.test(`parseMasters() suggests ${correct.join(" and ")} for ${JSON.stringify(line)}`, () => {
    const advice = adviceOf(() => parseMasters(line, FILE));
    assert.deepEqual(advice, correct);
    assert.equal(parseMasters(advice.join("\n"), FILE).length, correct.length);
  });
}

const HOST = 'write a name of letters, digits, ".", "-" and "_", or an IP address';
const BAD_LINES: [string, string][] = [
  ["h:abc", '"abc" is not a port; write a number from 0 to 65535'],
  ["h:70000", "port 70000 is out of range; write a number from 0 to 65535"],
  ["*", `"*" is not a host; ${HOST}`],
  ["h$(reboot):8081", `"h$(reboot)" is not a host; ${HOST}`],
  ["h\\n1:8081", `"h\\\\n1" is not a host; ${HOST}`],
  ["a@b@h:8081", `"b@h" is not a host; ${HOST}`],
  [
    "-oProxyCommand=x@h:8081",
    '"-oProxyCommand=x" is not a user; write a name of letters, digits, ".", "-" and "_"',
  ],
  ["$(id)@h", '"$(id)" is not a user; write a name of letters, digits, ".", "-" and "_"'],
  ["-oProxyCommand=x", `"-oProxyCommand=x" is not a host; ${HOST}`],
  ["h priority=-1", '"priority=-1" is not a number from 0 to 1000; write for example priority=10'],
  ["h priority=1 priority=2", '"priority=2" is a second priority; remove one'],
  ["h ssh-port=0", "port 0 is out of range; write a number from 1 to 65535"],
  ["h ssh-port=", '"" is not a port; write a number from 1 to 65535'],
  ["h ssh-port=1 ssh-port=2", "ssh-port is given more than once"],
  [
    "h sshport=1",
    '"sshport=1" is not a valid option; write ssh-port=22, or priority=10 for a master',
  ],
  [
    "h -oProxyCommand=x",
    '"-oProxyCommand=x" is not a valid option; write ssh-port=22, or priority=10 for a master',
  ],
  ["h $(id)=1", `"h $(id)=1" is not a host; ${HOST}`],
  [
    "h".repeat(300),
    '"hhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhh…" has 300 characters; a host name has at most 253',
  ],
  ["/rack1/", '"/rack1/" has no host after the rack; write for example /rack1/host1'],
];

for (const [line, message] of BAD_LINES) {
  Deno.test(`parseMasters() refuses ${JSON.stringify(line)}`, () => {
    const text = `# masters\nlocalhost:8081\n${line}\n`;
    assert.deepEqual(problemsOf(() => parseMasters(text, FILE)), [`${FILE}:3: ${message}`]);
  });
}

Deno.test("parseMasters() skips blank lines and comments and keeps order and line numbers", () => {
  const lines = ["", "# c", "  # c", "b:1", " \t ", "a:2"];
  for (const end of ["\n", "\r\n"]) {
    assert.deepEqual(parseMasters(lines.join(end), FILE), [
      { host: "b", webuiPort: 1, line: 4 },
      { host: "a", webuiPort: 2, line: 6 },
    ]);
  }
});

Deno.test("parseMasters() reports every bad line at once", () => {
  assert.deepEqual(problemsOf(() => parseMasters("h:\nok:1\n:8081\nh:abc\n", FILE)), [
    'conf/masters:1: "h:" is not host:port; write h:8081',
    'conf/masters:3: ":8081" is not host:port; write localhost:8081',
    'conf/masters:4: "abc" is not a port; write a number from 0 to 65535',
  ]);
});

Deno.test("parseMasters() refuses duplicates", () => {
  assert.deepEqual(problemsOf(() => parseMasters("h:8081\nh:8082\nH:8081\n", FILE)), [
    'conf/masters:3: "H:8081" is a duplicate of line 1; give each master of a host its own port',
  ]);
  assert.match(problemsOf(() => parseMasters("h\nh\n", FILE)).join(), /duplicate of line 1/);
  assert.match(problemsOf(() => parseMasters("h:1\nann@h:1\n", FILE)).join(), /duplicate/);
  assert.match(problemsOf(() => parseMasters("[::1]:1\n[::1]:1\n", FILE)).join(), /duplicate/);
  assert.match(problemsOf(() => parseMasters("[::1]:1\n[0::1]:1\n", FILE)).join(), /duplicate/);
});

Deno.test("parseMasters() detects a duplicate that differs only by the default port", () => {
  const text = "h\nh:8081\n";
  assert.equal(parseMasters(text, FILE).length, 2);
  assert.match(
    problemsOf(() => parseMasters(text, FILE, { defaultPort: 8081 })).join(),
    /"h:8081" is a duplicate of line 1/,
  );
});

Deno.test("parseMasters() accepts a wildcard address, with a warning", () => {
  const warnings: Problem[] = [];
  const text = "h:1\n0.0.0.0:8081\n[::]:8082\n0.0.0.0\n";
  assert.equal(parseMasters(text, FILE, { warn: (problem) => warnings.push(problem) }).length, 4);
  const advice = ["localhost:8081", "localhost:8082", "localhost"];
  assert.deepEqual(warnings.map(({ line }) => line), [2, 3, 4]);
  for (const [index, warning] of warnings.entries()) {
    assert.match(formatProblem(warning), /^conf\/masters:\d: .* is an address to listen on/);
    assert.ok(warning.message.endsWith(` on a single machine ${advice[index]}`), warning.message);
  }
});

Deno.test("parseMasters() accepts port 0 twice", () => {
  assert.equal(parseMasters("h:0\nh:0\n", FILE).length, 2);
});

Deno.test("parseMasters() refuses a file without masters", () => {
  for (const text of ["", "\n# c\n"]) {
    assert.deepEqual(problemsOf(() => parseMasters(text, FILE)), [
      "conf/masters: lists no master; write one host:port per line, for example localhost:8081",
    ]);
  }
});
