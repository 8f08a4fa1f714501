import assert from "node:assert/strict";
import { ConfigError, formatProblem } from "../../src/base/config_error.ts";

/** Returns the formatted problems that `read` throws; fails if it throws none. */
export function problemsOf(read: () => unknown): string[] {
  try {
    read();
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(formatProblem);
    throw error;
  }
  assert.fail("no ConfigError was thrown");
}

/** Returns the lines that the only problem of `read` suggests. */
export function adviceOf(read: () => unknown): string[] {
  const [problem = "", ...others] = problemsOf(read);
  assert.deepEqual(others, []);
  const [, lines, text] = /; write (?:each on a line of its own: (.*)|(.*))$/.exec(problem) ?? [];
  const advice = text === undefined ? lines?.split(", ") : [text];
  assert.ok(advice !== undefined, `no advice: ${problem}`);
  return advice;
}

/** Registers a test for each text, with the expected result. */
export function testResults<T>(
  name: string,
  read: (text: string) => T,
  cases: [string, NoInfer<T>][],
): void {
  for (const [text, result] of cases) {
    Deno.test(`${name} ${JSON.stringify(text)}`, () => assert.deepEqual(read(text), result));
  }
}

/** Registers a test for each invalid text, with its only problem or a pattern of its problems. */
export function testProblems(
  name: string,
  read: (text: string) => unknown,
  cases: [string, string | RegExp][],
): void {
  for (const [text, expected] of cases) {
    Deno.test(`${name} ${JSON.stringify(text)}`, () => {
      const problems = problemsOf(() => read(text));
      if (typeof expected === "string") assert.deepEqual(problems, [expected]);
      else assert.match(problems.join(), expected);
    });
  }
}

/** Registers a test for each invalid text, with the suggestion, which `normalize` must return unchanged. */
export function testAdvice(
  name: string,
  normalize: (text: string) => string,
  cases: [string, string][],
): void {
  for (const [text, correct] of cases) {
    Deno.test(`${name} ${correct} for ${JSON.stringify(text)}`, () => {
      assert.deepEqual(adviceOf(() => normalize(text)), [correct]);
      assert.equal(normalize(correct), correct);
    });
  }
}
