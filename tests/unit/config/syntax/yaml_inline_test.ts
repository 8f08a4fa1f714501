import assert from "node:assert/strict";
import { parseYamlFragment } from "../../../../src/config/syntax/yaml_fragment.ts";
import {
  parseYamlList,
  readByFlinkRules,
  readInline,
} from "../../../../src/config/syntax/yaml_inline.ts";

const VALUES = [
  "x",
  "x y  z",
  "x # c",
  "x#c",
  "x\t# c",
  "-x",
  "?x",
  ":x",
  "~",
  "null",
  "007",
  '"x"',
  '"x" # c',
  "'x'",
  "'it''s'",
  "''",
  '"a\\x41\\u00e9\\U0001f600\\"\\\\\\/\\0\\e\\ \\N\\_\\L\\P"',
  "[]",
  "[a]",
  "[a, b c ,d]",
  "[a,]",
  "[ 'a, b', \"c\\td\" , ~ ] # c",
  "[http://h:1/x, -y, 1.0]",
  "[a#b]",
];

for (const text of VALUES) {
  Deno.test(`readInline() reads ${text} like the YAML package`, () => {
    const { entries, problems } = parseYamlFragment([`k: ${text}`], 1);
    assert.deepEqual(problems, []);
    const [{ value, items }] = entries as [typeof entries[0] & object];
    assert.deepEqual(readInline(text), items === undefined ? { value } : { value, items });
  });
}

for (const text of ["*", "*x", "%x", "@x", "`x", "'x' y", '"x"y', "'x'#c"]) {
  Deno.test(`readInline() rejects ${text} like the YAML package`, () => {
    assert.notDeepEqual(parseYamlFragment([`k: ${text}`], 1).problems, []);
    assert.equal(readInline(text), "rejected");
  });
}

for (
  const text of ["'x", '"x', '"\\q"', "|", ">-", "&a x", "!t x", "{a: 1}", "[a", "[a: b]", "[[a]]"]
) {
  Deno.test(`readInline() leaves ${text} to the YAML package`, () => {
    assert.equal(readInline(text), undefined);
  });
}

for (
  const text of ["", "a", "[a", "[,]", "[a,,b]", "[a]b", "[a: b]", "['a' b]", "[{a: 1}]", "[a #b]"]
) {
  Deno.test(`parseYamlList() finds no list in ${JSON.stringify(text)}`, () => {
    assert.equal(parseYamlList(text), undefined);
  });
}

Deno.test("readByFlinkRules() ends a value at the first #", () => {
  const values = ["8099#ui", "* # x", '"1"#x', '"a#b"', "#"].map((text) =>
    readByFlinkRules(text).value
  );
  assert.deepEqual(values, ["8099", "*", "1", '"a', ""]);
});
