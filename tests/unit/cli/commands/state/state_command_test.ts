import assert from "node:assert/strict";
import { EXAMPLE, runWith } from "../../../../support/command_line.ts";

// Port 1 is closed.
const NOBODY = "-Dhigh-availability.zookeeper.quorum=127.0.0.1:1";

const run = (...words: string[]) => runWith(EXAMPLE, ["state", ...words]);

Deno.test("a state command refuses invalid arguments before it reads any file, exit code 64", async () => {
  const cases: [words: string[], message: RegExp][] = [
    [["get"], /an argument is missing: NAME \[FILE\|-\]$/],
    [["get", "../a"], /"\.\.\/a" is not a valid entry name: /],
    [["get", "a/b"], /not a valid entry name/],
    [["get", "\u{1f600}"], /not a valid entry name/],
    [["get", "a".repeat(1000)], /^masterd: "a{60}…" is not a valid entry name/],
    [["get", "a", "--version", "x"], /--version x is not a version/],
    [["get", "a", "--json"], /--json requires the name of a file/],
    [["put", "a", "--if-match", '"1"'], /--if-match "1" is not a version/],
    [["put", "a", "--if-match", "1", "--if-absent"], /cannot be combined/],
    [["put", "a", "b", "c"], /unexpected argument c/],
    [["rm"], /an argument is missing: NAME\.\.\.$/],
    [["rm", "a", "b", "--if-match", "1"], /with one name only/],
    [["history", "a", "b"], /unexpected argument b/],
    [["ls", "a"], /unexpected argument a: this command takes options only/],
    [["gc", "--grace", "long"], /--grace: "long" is not a duration/],
    [["ls", "--timeout", "0"], /--timeout 0 is not a number of seconds above 0/],
    [["ls", "--jsn"], /unknown option --jsn: did you mean --json\?/],
  ];
  for (const [words, message] of cases) {
    const { code, out, errors } = await run(...words, "-c", "/nowhere");
    assert.deepEqual([code, out], [64, []], words.join(" "));
    assert.match(errors[0]!, message);
  }
});

Deno.test("a state command requires ZooKeeper, exit code 78", async () => {
  const text = "rest.port: 8081\nhigh-availability: NONE\n";
  const { code, errors } = await runWith({ "flink-conf.yaml": text }, ["state", "ls"]);
  assert.equal(code, 78);
  assert.match(
    errors[0]!,
    /flink-conf\.yaml:2: high-availability: must be zookeeper: otherwise there is no/,
  );
});

Deno.test("a state command stops at its timeout, exit code 75", async () => {
  const { code, errors } = await run("ls", "--timeout", "0.01", NOBODY);
  assert.deepEqual([code, errors], [75, ["masterd: Timeout after 0.01 s"]]);
});
