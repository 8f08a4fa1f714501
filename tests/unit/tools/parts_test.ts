/** A suite without a row in tests/parts.txt would never run, and decay unnoticed. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";

const ROOT = join(import.meta.dirname!, "../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const glob = (...patterns: string[]): string[] => globSync(patterns, { cwd: ROOT }).sort();
const bash = (script: string): string =>
  execFileSync("bash", ["-O", "extglob", "-c", script], { cwd: ROOT, encoding: "utf8" });

const ROWS = bash("tools/test/run.sh --list").trim().split("\n").map((line) => {
  const [name, tier, command] = line.split("\t") as [string, string, string];
  return { name, tier, command };
});

/** The files and directories that these rows name. */
function pathsOf(rows: typeof ROWS): string[] {
  const words = rows.flatMap(({ command }) =>
    command.match(/(?<=^| )(?:tests|tools)\/(?:[^\s()]|\([^()]*\))+/g) ??
      []
  );
  return bash(`printf '%s\\n' ${words.join(" ")}`).trim().split("\n");
}

const BEFORE_RELEASE = ROWS.filter(({ tier }) => tier !== "soak");

function withoutRow(files: string[], rows: typeof ROWS): string[] {
  const paths = pathsOf(rows);
  return files.filter((file) => !paths.some((path) => `${file}/`.startsWith(`${path}/`)));
}

Deno.test("each test file has a row outside the endurance runs", () => {
  // full_tests only searches its directories.
  const rows = BEFORE_RELEASE.filter(({ command }) => !command.startsWith("full_tests"));
  assert.deepEqual(withoutRow(glob("tests/**/*_test.ts"), rows), []);
});

Deno.test("each test file with further variants has a full run before a release", () => {
  const files = glob("tests/**/*_test.ts").filter((file) => read(file).includes("/full_run.ts"));
  const rows = BEFORE_RELEASE.filter(({ command }) =>
    /^(full_tests|MASTERD_TEST_FULL)/.test(command)
  );
  assert.deepEqual(withoutRow(files, rows), []);
});

Deno.test("each script and program of the tests has a row, or is called by one that has", () => {
  const suites = [
    ...glob("tests/*/*.sh", "tools/test/*.sh").filter((path) =>
      statSync(join(ROOT, path)).mode & 1
    ),
    ...glob("tests/**/run.ts"),
  ];
  const callers = glob("tests/*/*.sh", "tools/test/*.sh", "tools/faults.sh");
  const reached = new Set(["Makefile", "tools/test/run.sh", ...pathsOf(ROWS)]);
  for (const caller of reached) {
    if (caller !== "Makefile" && !callers.includes(caller)) continue;
    const code = read(caller).replace(/^\s*#.*/gm, "");
    const isCalled = (path: string): boolean =>
      code.includes(path) ||
      dirname(path) === dirname(caller) && code.includes(`/${basename(path)}`);
    for (const path of [...suites, ...callers].filter(isCalled)) reached.add(path);
  }
  // tools/faults.sh selects these by its argument.
  for (const { command } of BEFORE_RELEASE) {
    reached.add(`tests/cluster/${/faults\.sh (\w+)/.exec(command)?.[1]}/run.ts`);
  }
  // The suites of other clients start the first, and the second only names rows.
  const others = ["tests/interop_extra/zkServer.sh", "tests/vm/run.sh"];
  assert.deepEqual(suites.filter((path) => !reached.has(path)), others);
});

Deno.test("each scenario that a script selects by its argument has a row", () => {
  const script = "tests/systemd/daily_operation.sh";
  const hasRow = (name: string) =>
    ROWS.some(({ command }) => command.includes(`${script} ${name} `));
  assert.deepEqual(read(script).match(/(?<=^test_)\w+/gm)!.filter((name) => !hasRow(name)), []);
});

Deno.test("a row with a mistyped tier or option, or without a command, is refused", () => {
  for (const row of ["a relase - - true", "a ci gaet - true", "a ci - deno"]) {
    const output = bash(`copy=$(mktemp -d); cp -r --parents tools/test tests/parts.txt $copy
      printf '${row}' >>$copy/tests/parts.txt; $copy/tools/test/run.sh --list 2>&1; echo $?; rm -r $copy`);
    assert.match(output, /^The row a .*\n64\n$/);
  }
});

Deno.test("each group of the fault tests has a row outside the endurance runs", () => {
  const groups = bash("tools/deno.sh run --no-check --allow-all tests/faults/run.ts --help")
    .match(/(?<=by default all: ).*/)![0].split(", ");
  const named = BEFORE_RELEASE.flatMap(({ command }) =>
    /^tools\/faults\.sh (.*)/.exec(command)?.[1]?.split(" ") ?? []
  );
  assert.deepEqual(groups.filter((group) => !named.includes(group)), []);
});

Deno.test("the rows name only files and needs that exist", () => {
  const exists = (path: string) => statSync(join(ROOT, path), { throwIfNoEntry: false });
  assert.deepEqual(pathsOf(ROWS).filter((path) => !exists(path)), []);
  const functions = read("tools/test/needs.sh") + read("tools/test/downloads.sh");
  const needs = [...read("tests/parts.txt").matchAll(/^[^#\s]\S* +\S+ +\S+ +(\S+)/gm)]
    .flatMap(([, list]) => list!.split(",")).flatMap((need) => /^[a-z_]+/.exec(need) ?? []);
  assert.deepEqual(needs.filter((need) => !functions.includes(`need_${need}()`)), []);
  assert.equal(new Set(ROWS.map(({ name }) => name)).size, ROWS.length);
});
