import assert from "node:assert/strict";
import { parseWorkers } from "../../../../src/config/syntax/workers.ts";
import { adviceOf, problemsOf } from "../../../support/config_problems.ts";

const FILE = "conf/workers";

const LINES: [string, string][] = [
  ["localhost", "localhost"],
  ["localhost\r", "localhost"],
  ["\th # c", "h"],
  ["h#c", "h"],
  ["[::1]", "::1"],
  ["/rack1/h", "h"],
  ["/a/b/h-1.ex.com", "h-1.ex.com"],
  ["rack/host_1", "host_1"],
];

for (const [line, host] of LINES) {
  Deno.test(`parseWorkers() reads ${JSON.stringify(line)}`, () => {
    assert.deepEqual(parseWorkers(line, FILE), [{ host, line: 1 }]);
  });
}

const CORRECTED: [string, string[]][] = [
  ["h:8081", ["h"]],
  ["h 8081", ["h"]],
  ["h/8081", ["h"]],
  ["h:", ["h"]],
  [":8081", ["localhost"]],
  ["[::1]:8081", ["[::1]"]],
  ["::1", ["[::1]"]],
  ["2001:db8::1:8081", ["[2001:db8::1]"]],
  ["ann@h:8081 ssh-port=2222", ["ann@h ssh-port=2222"]],
  ["http://h:8081/", ["h"]],
  ["h1 h2", ["h1", "h2"]],
  ["h1,h2;h3|h4", ["h1", "h2", "h3", "h4"]],
];

for (const [line, correct] of CORRECTED) {
  Deno.test(`parseWorkers() suggests ${correct.join(" and ")} for ${JSON.stringify(line)}`, () => {
    const advice = adviceOf(() => parseWorkers(line, FILE));
    assert.deepEqual(advice, correct);
    assert.equal(parseWorkers(advice.join("\n"), FILE).length, correct.length);
  });
}

const BAD_LINES: [string, RegExp][] = [
  ["*", /is not a host/],
  ["a@b@h", /"b@h" is not a host/],
  ["-l@h", /"-l" is not a user/],
  ["h ssh-port=x", /"x" is not a port/],
];

for (const [line, message] of BAD_LINES) {
  Deno.test(`parseWorkers() refuses ${JSON.stringify(line)}`, () => {
    const [problem, ...others] = problemsOf(() => parseWorkers(`ok\n${line}`, FILE));
    assert.deepEqual(others, []);
    assert.match(problem!, /^conf\/workers:2: /);
    assert.match(problem!, message);
  });
}

Deno.test("parseWorkers() returns a worker for each line of a host", () => {
  assert.deepEqual(parseWorkers("h\r\n\r\nh\r\n", FILE), [
    { host: "h", line: 1 },
    { host: "h", line: 3 },
  ]);
});

Deno.test("parseWorkers() reads the ssh user and port of a host", () => {
  assert.deepEqual(parseWorkers("ann@h ssh-port=2222\nann@h\n", FILE), [
    { host: "h", user: "ann", sshPort: 2222, line: 1 },
    { host: "h", user: "ann", line: 2 },
  ]);
});

Deno.test("parseWorkers() accepts an empty file", () => {
  assert.deepEqual(parseWorkers("# none\n", FILE), []);
});
