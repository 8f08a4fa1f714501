import assert from "node:assert/strict";
import {
  checkSshOptions,
  parseSshOptions,
} from "../../../../src/config/values/ssh_option_syntax.ts";
import { problemsOf, testResults } from "../../../support/config_problems.ts";

testResults("parseSshOptions() reads", parseSshOptions, [
  ["", []],
  ["  ", []],
  ["-p 2222  -o User=*", ["-p", "2222", "-o", "User=*"]],
  [`-i '/a b/key' -o "ProxyCommand=nc -x \\"a\\" %h"`, [
    "-i",
    "/a b/key",
    "-o",
    'ProxyCommand=nc -x "a" %h',
  ]],
  ["-i $HOME/key;id", ["-i", "$HOME/key;id"]],
  ["-o ''", ["-o", ""]],
]);

Deno.test("parseSshOptions() refuses an open quote and control characters", () => {
  assert.deepEqual(problemsOf(() => parseSshOptions("-i '/a b")), [
    `"-i '/a b" has a ' that is not closed; write for example -p 2222 -i '/home/a b/key'`,
  ]);
  assert.match(problemsOf(() => parseSshOptions("-i\t/a")).join(), /control characters/);
  assert.match(problemsOf(() => checkSshOptions(["-i", "/a\nha\tnone"])).join(), /control char/);
});

Deno.test("checkSshOptions() accepts the items of a list unchanged", () => {
  assert.deepEqual(checkSshOptions(["-i", "/a 'b/key"]), ["-i", "/a 'b/key"]);
});
