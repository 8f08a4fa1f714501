import assert from "node:assert/strict";
import { parseFixedPort, parsePortRange } from "../../../../src/config/values/port_range.ts";
import {
  adviceOf,
  problemsOf,
  testAdvice,
  testProblems,
  testResults,
} from "../../../support/config_problems.ts";

const span = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

testResults("parsePortRange() reads", (text) => [...parsePortRange(text).ports()], [
  ["50010", [50010]],
  ["50000-50025", span(50000, 50025)],
  [
    "50010,50011,50020-50025,50050-50075",
    [50010, 50011, ...span(50020, 50025), ...span(50050, 50075)],
  ],
  [" 51234", [51234]],
  ["50000-50050, 50100-50200,51234 ", [...span(50000, 50050), ...span(50100, 50200), 51234]],
  ["5,1,2,3,4", [5, 1, 2, 3, 4]],
  ["0", [0]],
  ["0-2", [0, 1, 2]],
  ["5,", [5]],
  ["5,,", [5]],
  [",", []],
  ["5,5,4-6", [5, 5, 4, 5, 6]],
  ["+5", [5]],
  ["007", [7]],
  ["65535", [65535]],
]);

testAdvice("parsePortRange() suggests", (text) => parsePortRange(text).text, [
  [",5", "5"],
  ["5,,6", "5,6"],
  ["5;6", "5,6"],
  ["5 6", "5,6"],
  ["5|6", "5,6"],
  ["5-", "5"],
  ["5-5", "5"],
  ["5-1", "1-5"],
  ["5-1,7", "1-5,7"],
  ["1 - 3", "1-3"],
  ["1- 3; 5", "1-3,5"],
  ["1–3", "1-3"],
  ["1..3", "1-3"],
  ["1:3", "1-3"],
  ["1 to 3", "1-3"],
  ["[1-3]", "1-3"],
  ["localhost:8081", "8081"],
  ["10.0.0.1:8081-8090", "8081-8090"],
]);

testProblems("parsePortRange() refuses", parsePortRange, [
  ["", /is empty/],
  ["  ", /is empty/],
  ["a", /"a" is neither a port nor a range/],
  ["localhost", /neither a port nor a range/],
  ["-", /neither a port nor a range/],
  ["5.0", /neither a port nor a range/],
  ["0x10", /neither a port nor a range/],
  ["99999999999", /out of range/],
  ["65536", /"65536" is out of range; ports are 0 to 65535/],
  ["70000-70001", /out of range/],
  ["0-70000", /out of range/],
]);

Deno.test("parsePortRange() keeps the text and can be iterated repeatedly", () => {
  const range = parsePortRange(" 1-3 ");
  assert.equal(range.text, "1-3");
  assert.deepEqual([...range.ports()], [...range.ports()]);
});

Deno.test("parseFixedPort() reads one port that is not 0", () => {
  assert.equal(parseFixedPort(" 6123 "), 6123);
  assert.deepEqual(adviceOf(() => parseFixedPort("node1:6123")), ["6123"]);
  assert.match(problemsOf(() => parseFixedPort("0")).join(), /from 1 to 65535/);
  assert.match(problemsOf(() => parseFixedPort("1-3")).join(), /is not a port/);
});
