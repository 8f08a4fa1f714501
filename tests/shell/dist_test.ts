import assert from "node:assert/strict";
import { cp, mkdir, mkdtemp, readFile, rm, stat, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fullTest } from "../support/full_run.ts";
import { lines, textLines } from "./installation.ts";
import { type Outcome, run } from "../support/login_shell.ts";

const repository = join(import.meta.dirname!, "..", "..");
const ARCHIVE = "masterd-1.2.3-linux-x86_64.tar.gz";
const ARM64_ARCHIVE = "masterd-1.2.3-linux-arm64.tar.gz";
const TIME = "1700000000";
const BINARY = "#!/bin/sh\necho masterd 1.2.3\n";
/** Fails if a file `no-base` contains an exit code. */
const DENORT = `#!/usr/bin/env bash
[[ ! -e no-base ]] || { echo "No base of a binary for $1" >&2; exit "$(<no-base)"; }
`;
/** Records its arguments and builds the binary. */
const BUILD = `#!/usr/bin/env bash
set -euo pipefail
echo "$@" >>calls
output=dist/masterd
[[ "$1" == x86_64 ]] || output+="-$1"
cp binary "\${output}"
`;

/** A clone with the real tools/build/dist.sh, bin and conf. */
class Clone implements AsyncDisposable {
  private constructor(readonly directory: string) {}

  static async create(name = "clone"): Promise<Clone> {
    const clone = new Clone(join(await mkdtemp(join(tmpdir(), "masterd-dist-")), name));
    for (
      const path of [
        "bin",
        "conf",
        "docs",
        "tools/build/dist.sh",
        "tools/apt.sh",
        "tools/build/checksums.sh",
        "tools/runtime.sh",
        "tools/build/package",
        "README.md",
      ]
    ) {
      await cp(join(repository, path), clone.path(path), { recursive: true });
    }
    for (const path of ["main.ts", "src/a.ts", "deno.lock"]) {
      await clone.write(path, "");
    }
    await clone.write("deno.json", JSON.stringify({ version: "1.2.3", lock: true }, undefined, 2));
    await clone.write("tools/deno.sh", '#!/bin/bash\necho "SBOM of ${*: -2:1}"\n', 0o755);
    await clone.write(
      "tools/build/launcher.sh",
      '#!/bin/sh\nmkdir "$1"; echo "launcher for $2" >"$1/masterd"; chmod +x "$1/masterd"\n',
      0o755,
    );
    await clone.write("tools/build/zookeeper_jars.sh", "#!/bin/sh\necho fake/jars\n", 0o755);
    await clone.write("fake/jars/zookeeper.jar", "");
    await clone.write("tools/build/binary.sh", BUILD, 0o755);
    await clone.write("tools/build/denort.sh", DENORT, 0o755);
    await clone.write("fake/uname", '#!/bin/sh\necho "${MACHINE-x86_64}"\n', 0o755);
    await clone.write("CHANGELOG.md", "");
    await clone.write("LICENSE", "");
    await clone.write(".gitignore", "/dist/\n/fake/\n/calls\n/no-base\n");
    await clone.write("binary", BINARY, 0o755);
    await clone.write("dist/masterd", BINARY, 0o755);
    await clone.git("init", "--quiet");
    await clone.git("add", "--all");
    await clone.git("commit", "--quiet", "--message=all");
    return clone;
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  async write(name: string, text: string, mode = 0o644): Promise<void> {
    await mkdir(dirname(this.path(name)), { recursive: true });
    await writeFile(this.path(name), text, { mode });
  }

  async git(...args: string[]): Promise<void> {
    const environment = {
      GIT_AUTHOR_DATE: `${TIME} +0000`,
      GIT_COMMITTER_DATE: `${TIME} +0000`,
      GIT_CONFIG_GLOBAL: "/dev/null",
    };
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example"];
    const outcome = await run("git", [...identity, ...args], {
      environment,
      directory: this.directory,
    });
    assert.equal(outcome.code, 0, outcome.errors);
  }

  /** Runs tools/build/dist.sh with a umask and a machine architecture. */
  pack(environment: Record<string, string> = {}, umask = "022"): Promise<Outcome> {
    const path = `${this.path("fake")}:${Deno.env.get("PATH")}`;
    const args = ["-c", `umask ${umask} && exec "$0"`, this.path("tools/build/dist.sh")];
    return run("bash", args, { environment: { PATH: path, ...environment } });
  }

  calls(): Promise<string[]> {
    return textLines(this.path("calls"));
  }

  /** Returns the output of `tar` for a tarball. */
  async tar(...args: string[]): Promise<string[]> {
    const outcome = await run("tar", args, { directory: this.path("dist") });
    assert.equal(outcome.code, 0, outcome.errors);
    return outcome.lines;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(dirname(this.directory), { recursive: true, force: true });
  }
}

/** Verifies every checksum in a file. */
async function checkSums(directory: string, file: string): Promise<void> {
  const { code, errors } = await run("sha256sum", ["--check", "--strict", file], { directory });
  assert.equal(code, 0, errors);
}

Deno.test("dist.sh packs everything a host needs into one directory, without untracked files", async (test) => {
  await using clone = await Clone.create();
  await clone.write("conf/token", "secret");
  const { code, lines } = await clone.pack();
  assert.equal(code, 0);
  assert.deepEqual(lines, [
    `dist/${ARCHIVE}: 0 MB`,
    `dist/${ARM64_ARCHIVE}: 0 MB`,
  ]);
  const names = await clone.tar("-tzf", ARCHIVE);
  for (
    const path of [
      "masterd",
      "VERSION",
      "README.md",
      "CHANGELOG.md",
      "LICENSE",
      "docs/installation.md",
      "SHA256SUMS",
    ]
  ) {
    assert.ok(names.includes(`masterd-1.2.3/${path}`), path);
  }
  for (const path of ["bin/start-cluster.sh", "bin/config.sh", "conf.example/flink-conf.yaml"]) {
    assert.ok(names.includes(`masterd-1.2.3/${path}`), path);
  }
  assert.ok(names.includes("masterd-1.2.3/conf.example/systemd/masterd-jobmanager@.service"));
  assert.ok(!names.includes("masterd-1.2.3/conf/"));
  assert.ok(names.every((name) => name.startsWith("masterd-1.2.3/")));
  assert.ok(!names.some((name) => /token|tools|dist/.test(name)));

  await test.step("dist.sh writes checksums of the tarball and of every file in it", async () => {
    await checkSums(clone.path("dist"), `${ARCHIVE}.sha256`);
    await clone.tar("-xzf", ARCHIVE);
    const directory = clone.path("dist/masterd-1.2.3");
    await checkSums(directory, "SHA256SUMS");
    const summed = (await textLines(join(directory, "SHA256SUMS"))).map((line) => line.slice(66));
    const files = (await clone.tar("-tzf", ARCHIVE)).filter((name) => !name.endsWith("/"));
    const expected = files.map((name) => name.slice("masterd-1.2.3/".length));
    assert.deepEqual(["SHA256SUMS", ...summed].sort(), expected.sort());
    assert.equal(await readFile(join(directory, "VERSION"), "utf8"), "1.2.3\n");
    assert.equal(await readFile(join(directory, "masterd"), "utf8"), "launcher for x86_64\n");
  });

  await test.step("dist.sh packs the launcher, even if there is an official base", async () => {
    const read = async (archive: string, name: string) =>
      (await clone.tar("-xOzf", archive, `masterd-1.2.3/${name}`)).join();
    assert.equal(await read(ARM64_ARCHIVE, "masterd"), "launcher for aarch64");
    assert.equal(await read(ARCHIVE, "masterd"), "launcher for x86_64");
    assert.match(await read(ARCHIVE, "third_party/sbom.cdx.json"), /^SBOM of [\d.]+$/);
  });
});

Deno.test("dist.sh makes all files owned by root and readable by all, with the time of the commit", async () => {
  await using clone = await Clone.create();
  await clone.pack({ TZ: "UTC" }, "077");
  const entries = await clone.tar("-tvzf", ARCHIVE, "--numeric-owner", "--full-time", "--utc");
  const kinds = new Set(entries.map((entry) => entry.replace(/ +\d+ (?=2023)/, " ").slice(0, 34)));
  assert.deepEqual([...kinds].sort(), [
    "-rw-r--r-- 0/0 2023-11-14 22:13:20",
    "-rwxr-xr-x 0/0 2023-11-14 22:13:20",
    "drwxr-xr-x 0/0 2023-11-14 22:13:20",
  ]);
  const programs = entries.filter((entry) => entry.startsWith("-rwx"));
  assert.ok(programs.some((entry) => entry.endsWith("/masterd")));
  assert.ok(programs.some((entry) => entry.endsWith("/bin/start-cluster.sh")));
});

Deno.test("dist.sh output is reproducible in another directory, at another time, under another umask", async () => {
  await using one = await Clone.create();
  await using other = await Clone.create("with a space");
  await utimes(other.path("bin/start-cluster.sh"), 1, 1);
  await one.pack();
  await other.pack({ TZ: "Asia/Tokyo", LC_ALL: "C.UTF-8" }, "077");
  const [ours, theirs] = await Promise.all(
    [one, other].map((clone) => readFile(clone.path(`dist/${ARCHIVE}`))),
  );
  assert.ok(ours!.equals(theirs!));
});

fullTest("dist.sh uses SOURCE_DATE_EPOCH as the time of the commit", async () => {
  await using clone = await Clone.create();
  await clone.pack({ SOURCE_DATE_EPOCH: "86400" });
  const [first] = await clone.tar("-tvzf", ARCHIVE, "--utc");
  assert.match(first!, / 1970-01-02 00:00 masterd-1\.2\.3\/$/);
});

Deno.test("dist.sh builds and packs the binaries with PROGRAM=binary", async () => {
  await using clone = await Clone.create();
  await clone.pack({ PROGRAM: "binary" });
  assert.deepEqual(await clone.calls(), ["x86_64", "aarch64"]);
  assert.equal(lines(...await clone.tar("-xOzf", ARCHIVE, "masterd-1.2.3/masterd")), BINARY);
});

Deno.test("dist.sh signs the checksums with SIGNING_KEY, and leaves no outdated signature", async () => {
  await using clone = await Clone.create();
  const shell = async (script: string) =>
    (await run("bash", ["-ec", script], { directory: clone.path("dist") })).code;
  const verify =
    "ssh-keygen -Y verify -f signers -I release -n masterd -s SHA256SUMS.sig <SHA256SUMS";
  await shell('ssh-keygen -t ed25519 -N "" -f key; echo "release $(<key.pub)" >signers');
  await clone.pack({ SIGNING_KEY: clone.path("dist/key") });
  await checkSums(clone.path("dist"), "SHA256SUMS");
  assert.equal(await shell(verify), 0);
  assert.notEqual(await shell(`echo >>SHA256SUMS; ${verify}`), 0);
  await clone.pack();
  await assert.rejects(stat(clone.path("dist/SHA256SUMS.sig")));
});

fullTest("dist.sh fails and leaves nothing if the base is damaged", async () => {
  await using clone = await Clone.create();
  await clone.write("no-base", "1");
  await rm(clone.path("dist/masterd"));
  const { code, errors } = await clone.pack({ PROGRAM: "binary" });
  assert.equal(code, 1);
  assert.match(errors, /^No base of a binary for x86_64\nPROGRAM=binary needs /);
  const left = await run("ls", ["-A", clone.path("dist")]);
  assert.deepEqual(left.lines, []);
});

fullTest("dist.sh reports uncommitted changes in the package", async () => {
  await using clone = await Clone.create();
  assert.equal((await clone.pack()).errors, "");
  await clone.write("conf/masters", lines("other:8081"));
  assert.match((await clone.pack()).errors, /^Warning: the tarball contains uncommitted changes /);
});
