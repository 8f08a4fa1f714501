import assert from "node:assert/strict";
import { cp, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../support/login_shell.ts";

const script = join(import.meta.dirname!, "..", "..", "tools/build/build_facts.sh");

/** A directory with the script and a source file. */
class Directory implements AsyncDisposable {
  private constructor(readonly path: string) {}

  static async create(): Promise<Directory> {
    const directory = new Directory(await mkdtemp(join(tmpdir(), "masterd-facts-")));
    await mkdir(join(directory.path, "tools/build"), { recursive: true });
    await cp(script, join(directory.path, "tools/build/build_facts.sh"));
    await writeFile(join(directory.path, "main.ts"), "");
    return directory;
  }

  async commit(): Promise<string> {
    const environment = {
      GIT_AUTHOR_DATE: "1700000000 +0100",
      GIT_COMMITTER_DATE: "1700000000 +0100",
      GIT_CONFIG_GLOBAL: "/dev/null",
    };
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example"];
    const git = (...args: string[]) => run("git", args, { environment, directory: this.path });
    await git("init", "--quiet");
    await git("add", "--all");
    await git(...identity, "commit", "--quiet", "--message=all");
    return (await git("rev-parse", "HEAD")).lines[0]!;
  }

  async facts(environment: Record<string, string> = {}): Promise<string> {
    const outcome = await run(join(this.path, "tools/build/build_facts.sh"), [], { environment });
    assert.deepEqual([outcome.code, outcome.errors, outcome.lines.length], [0, "", 1]);
    return outcome.lines[0]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }
}

Deno.test("build_facts.sh prints the commit and its time, in any directory and at any time", async () => {
  await using directory = await Directory.create();
  const commit = await directory.commit();
  const facts = `commit=${commit};time=2023-11-14T22:13:20Z;modified=no;`;
  assert.equal(await directory.facts(), facts);
  assert.equal(await directory.facts({ TZ: "Asia/Tokyo", LC_ALL: "C.UTF-8" }), facts);
  const other = await directory.facts({ SOURCE_DATE_EPOCH: "86400" });
  assert.equal(other, facts.replace("2023-11-14T22:13:20Z", "1970-01-02T00:00:00Z"));
});

Deno.test("build_facts.sh reports uncommitted changes", async () => {
  await using directory = await Directory.create();
  await directory.commit();
  await writeFile(join(directory.path, "notes"), "not a source");
  assert.match(await directory.facts(), /;modified=no;/);
  await writeFile(join(directory.path, "main.ts"), "changed");
  assert.match(await directory.facts(), /;modified=yes;/);
});

Deno.test("build_facts.sh prints no commit for sources without git", async () => {
  await using directory = await Directory.create();
  const facts = await directory.facts({ GIT_CEILING_DIRECTORIES: tmpdir() });
  assert.equal(facts, "commit=unknown;time=unknown;modified=unknown;");
});
