import assert from "node:assert/strict";
import { checkArgv, formatArgv, parseArgv } from "../../../../src/config/values/argv.ts";
import { problemsOf, testResults } from "../../../support/config_problems.ts";

testResults("parseArgv() reads", parseArgv, [
  ["java", ["java"]],
  ["  java \t -jar  app.jar ", ["java", "-jar", "app.jar"]],
  ["java -jar 'a b.jar'", ["java", "-jar", "a b.jar"]],
  ['java -jar "a b.jar"', ["java", "-jar", "a b.jar"]],
  ["java -jar a\\ b.jar", ["java", "-jar", "a b.jar"]],
  ["--x='a b'\"c d\"e", ["--x=a bc de"]],
  ["a '' \"\"", ["a", "", ""]],
  ["a 'it'\\''s'", ["a", "it's"]],
  ['a "say \\"x\\" \\\\ \\d"', ["a", 'say "x" \\ \\d']],
  ["a '\\n'", ["a", "\\n"]],
  ["a $HOME ~ * | > x; `y`", ["a", "$HOME", "~", "*", "|", ">", "x;", "`y`"]],
  ['["java", "-jar", "a b.jar"]', ["java", "-jar", "a b.jar"]],
  ["[java, -Xmx1g, 'a b', 007, true, 1.50]", ["java", "-Xmx1g", "a b", "007", "true", "1.50"]],
  ["[a, '', ~]", ["a", "", ""]],
]);

const EXAMPLE = "write the program and its arguments, " +
  `for example java -jar 'a b.jar', or ["java", "-jar", "a b.jar"]`;

const REFUSED: [string, string][] = [
  ["a 'b c", "has a ' that is not closed"],
  ['a "b c', 'has a " that is not closed'],
  ['a "b\\"', 'has a " that is not closed'],
  ["a b\\", "ends in a backslash"],
  ["", "is empty"],
  ["[]", "is empty"],
  ["''", "has an empty program name"],
  ["'' a", "has an empty program name"],
  ['["", "a"]', "has an empty program name"],
  ["a\nb", "contains a line break or a NUL character"],
  ["a 'b\nc'", "contains a line break or a NUL character"],
  ["a\u0000b", "contains a line break or a NUL character"],
  ['["a", "b\\nc"]', "contains a line break or a NUL character"],
  ['["a", "b\\0c"]', "contains a line break or a NUL character"],
  ["[a", "looks like a list, but is invalid"],
  ["[a] b", "looks like a list, but is invalid"],
  ["[a, [b]]", "looks like a list, but is invalid"],
  ["[a, {b: c}]", "looks like a list, but is invalid"],
];

for (const [text, fact] of REFUSED) {
  Deno.test(`parseArgv() refuses ${JSON.stringify(text)}`, () => {
    assert.deepEqual(problemsOf(() => parseArgv(text)), [
      `${JSON.stringify(text)} ${fact}; ${EXAMPLE}`,
    ]);
  });
}

Deno.test("checkArgv() refuses arguments that no program can be started with", () => {
  assert.deepEqual(checkArgv(["a", ""]), ["a", ""]);
  for (const words of [[], [""], [" "], ["a", "b\nc"], ["a", "b\u0000c"]]) {
    assert.equal(problemsOf(() => checkArgv(words)).length, 1);
  }
});

Deno.test("formatArgv() writes what parseArgv() reads back", () => {
  for (const words of [["a"], ["a b", "it's", '"', "\\", "", "[x]", "\t", "$x"], ["["]]) {
    assert.deepEqual(parseArgv(formatArgv(words)), words);
  }
  assert.equal(formatArgv(["java", "-jar", "a b.jar"]), "java -jar 'a b.jar'");
});
