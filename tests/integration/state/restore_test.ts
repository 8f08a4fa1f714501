import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { lchownSync } from "node:fs";
import { createLogger } from "../../../src/base/log/logger.ts";
import { AccountDatabase } from "../../../src/state/files/accounts.ts";
import { decodeArchives, type SavedFile } from "../../../src/state/files/archive.ts";
import { Disk } from "../../../src/state/files/disk.ts";
import { scan } from "../../../src/state/files/local_files.ts";
import { Omissions } from "../../../src/state/files/omissions.ts";
import { Packer } from "../../../src/state/files/packer.ts";
import { Backup, restorePath } from "../../../src/state/files/restore.ts";
import { readAcl, setAcl, setAttribute } from "../../support/file_attributes.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { type RandomSource, randomSource } from "../../support/random_source.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { testTimeout } from "../../support/test_timeout.ts";

type Host = Record<"user" | "group", Record<string, number>>;

const isRoot = Deno.uid() === 0;
const A: Host = { user: { shop: 40001, blog: 40002 }, group: { shop: 40002, web: 40003 } };
const B: Host = { user: { shop: 40002, blog: 40001 }, group: { shop: 40003, web: 40001 } };
const NAMELESS = 40009;
const NAMES = ["a", "b", "a b", "\ufeffä\n", "\ufffd"];
const ACL = "u::6,u:40001:6,g::0,m::6,o::0";

/** Saves and restores below a temporary directory, with the accounts of a made-up host. */
async function createFixture() {
  const directory = await TestDirectory.create({ "outside/a": "untouched" });
  const disk = new Disk();
  const { find } = AccountDatabase;
  const become = (host: Host | Error) => {
    AccountDatabase.find = (keys) => {
      if (host instanceof Error) return Promise.reject(host);
      const [user, group] = (["user", "group"] as const).map((kind) =>
        new Map(
          Object.entries(host[kind])
            .flatMap(([name, id]): [string, string][] => [[name, `${id}`], [`${id}`, name]])
            .filter(([key]) => [...keys[kind]].includes(key)),
        )
      );
      return Promise.resolve({ user: user!, group: group! });
    };
  };
  const sh = async (script: string) => {
    const output = await new Deno.Command("sh", { args: ["-ec", script], cwd: directory.path() })
      .output();
    assert.ok(output.success, new TextDecoder().decode(output.stderr));
    return new TextDecoder().decode(output.stdout).trim();
  };
  return {
    sh,
    path: (name: string) => directory.path(name),
    scan: (name: string) => scan(directory.path(name), { disk, signal: testTimeout() }),
    async save(name: string, { host = A as Host | Error, packer = new Packer() } = {}) {
      become(host);
      const { manifest, parts } = await packer.pack(new Map([["data", await this.scan(name)]]), {
        last: undefined,
        writer: "a",
        disk,
        signal: testTimeout(),
      });
      return decodeArchives(
        manifest.paths.get("data")!.map((names) => Buffer.concat(names.map((n) => parts.get(n)!))),
      );
    },
    restore(
      name: string,
      saved: SavedFile[],
      { host = B as Host | Error, hasNumericOwners = false, others = [] as string[] } = {},
    ) {
      become(host);
      const paths = new Map([name, ...others].map((name) => [name, directory.path(name)]));
      return restorePath(directory.path(name), saved, {
        configuration: { paths, hasNumericOwners },
        backup: new Backup(directory.path("backup"), { disk, epoch: 1n, kind: "originals" }),
        disk,
        signal: testTimeout(),
      });
    },
    backupOf: (name: string) => directory.path("backup/1-originals", directory.path(name)),
    async [Symbol.asyncDispose]() {
      AccountDatabase.find = find;
      disk[Symbol.dispose]();
      await sh("chmod -R u+rwx .");
      await directory[Symbol.asyncDispose]();
    },
  };
}

/** Few names and contents, so that two trees have much in common, and many conflicts. */
function createTree(
  path: string,
  options: { random: RandomSource; host: Host; outside: string },
  depth = 0,
): void {
  const { random: { below }, host, outside } = options;
  const pick = <T>(items: readonly T[]): T => items[below(items.length)]!;
  const ids = (kind: keyof Host) => [0, ...Object.values(host[kind]), NAMELESS].sort();
  const acl = () => {
    const named = (kind: keyof Host) =>
      ids(kind).filter(() => below(2)).map((id) => `${kind[0]}:${id}:${below(8)}`);
    const [group, mask, others] = ["g", "m", "o"].map((type) => `${type}::${below(8)}`);
    return ["u::7", ...named("user"), group, ...named("group"), mask, others].join();
  };
  const type = depth === 0 ? "directory" : pick(["file", "link", depth < 3 ? "directory" : "file"]);
  if (type === "link") {
    Deno.symlinkSync(pick([outside, `${outside}/a`, `${outside}/new`, "..", ...NAMES]), path);
  } else if (type === "file") Deno.writeTextFileSync(path, pick(["", "one", "two", "three"]));
  else {
    Deno.mkdirSync(path);
    for (const name of NAMES) {
      if (below(3) > 0 || depth === 0) createTree(`${path}/${name}`, options, depth + 1);
    }
    if (below(3) === 0) setAcl(path, acl(), "default");
  }
  const [uid, gid] = [pick(ids("user")), pick(ids("group"))];
  if (isRoot) lchownSync(path, uid, gid);
  if (type === "link") return;
  if (below(3) === 0) setAcl(path, acl());
  Deno.chmodSync(path, below(0o2000) | 0o500);
}

/** Everything that must travel, with names instead of IDs. */
function describeTree(
  path: string,
  host: Host,
  name = "",
): Record<string, Record<string, unknown>> {
  const stat = Deno.lstatSync(path);
  const nameOf = (kind: keyof Host, id: number) =>
    Object.entries(host[kind]).find(([, known]) => known === id)?.[0] ?? id;
  const acls = (["access", "default"] as const).map((kind) =>
    readAcl(path, kind).split(",").map((entry) =>
      entry.replace(/(?<=^.:)\d+/, (id) => `${nameOf(entry[0] === "u" ? "user" : "group", +id)}`)
    ).sort()
  );
  const own = {
    mode: stat.mode!.toString(8),
    owner: [nameOf("user", stat.uid!), nameOf("group", stat.gid!)],
    acls,
    modifiedMs: stat.isDirectory ? undefined : stat.mtime!.getTime(),
    content: stat.isFile ? Deno.readTextFileSync(path) : undefined,
    target: stat.isSymlink ? Deno.readLinkSync(path) : undefined,
  };
  const children = stat.isDirectory ? [...Deno.readDirSync(path)] : [];
  return Object.assign(
    { [name]: own },
    ...children.map((child) =>
      describeTree(`${path}/${child.name}`, host, `${name}/${child.name}`)
    ),
  );
}

Deno.test("a restore over a random tree gives the saved one, and backs up what it replaces", async () => {
  await using files = await createFixture();
  const [random, outside] = [randomSource(), files.path("outside")];
  const untouched = describeTree(outside, A);
  // Four rounds share a backup, in which the links of the earlier ones are in the way.
  for (let round = 0; round < shortOrFull(40, 1000); round++) {
    const message = `${random.seed}, round ${round}`;
    createTree(files.path("a"), { random, host: A, outside });
    createTree(files.path("b"), { random, host: B, outside });
    const [wanted, before] = [describeTree(files.path("a"), A), describeTree(files.path("b"), B)];
    assert.equal(await files.restore("b", await files.save("a")), undefined, message);
    assert.deepEqual(describeTree(files.path("b"), B), wanted, message);
    assert.deepEqual(describeTree(outside, A), untouched, message);
    for (const [name, { content, target }] of Object.entries(before)) {
      if ((content ?? target) === undefined) continue;
      if (content === wanted[name]?.content && target === wanted[name]?.target) continue;
      const copy = describeTree(files.backupOf(`b${name}`), B)[""]!;
      assert.deepEqual([copy.content, copy.target], [content, target], `${message}, ${name}`);
    }
    await files.sh("chmod -R u+rwx a b; rm -r a b");
    if (round % 4 === 3) await files.sh("rm -r backup");
  }
});

Deno.test("a save that has recorded no links and ACLs removes none", async () => {
  await using files = await createFixture();
  await files.sh(
    "mkdir -p b/gone; echo old >b/f; ln -s f b/kept; ln -s ../f b/gone/l; ln -s ../outside/a b/g",
  );
  setAcl(files.path("b/f"), ACL);
  setAcl(files.path("b"), ACL, "default");
  const own = `"uid":${Deno.uid()},"gid":${Deno.gid()}`;
  const archive = `newg\n{"files":[{"name":"","mode":448,${own}},` +
    `{"name":"f","mode":432,${own},"length":3},{"name":"g","mode":384,${own},"length":1}]}`;
  await files.restore("b", decodeArchives([Buffer.from(archive)]));
  assert.equal(await files.sh("echo $(ls b; cat b/kept b/g outside/a)"), "f g kept newguntouched");
  assert.deepEqual([readAcl(files.path("b/f")), readAcl(files.path("b"), "default")], [ACL, ACL]);
  assert.equal(Deno.readLinkSync(files.backupOf("b/gone/l")), "../f");
});

Deno.test("a restore refuses a path that leads through a link of another saved path", async () => {
  await using files = await createFixture();
  await files.sh("mkdir a b; ln -s ../outside a/l; ln -s b/l second");
  const saved = await files.save("a");
  await files.restore("b", saved, { others: ["second"] });
  for (const path of ["second", "b/l", "b/l/new"]) {
    await assert.rejects(files.restore(path, saved, { others: ["b"] }), /leads through .*\/b\/l, /);
  }
  assert.equal(await files.sh("ls outside"), "a");
});

Deno.test("owners of a restored file", { ignore: !isRoot }, async (t) => {
  await using files = await createFixture();
  await files.sh("echo key >a; chown 40001:40003 a");
  setAcl(files.path("a"), ACL);
  const saved = await files.save("a");
  const found = async () => `${await files.sh("stat -c %u:%g b")} ${readAcl(files.path("b"))}`;

  await t.step("root takes the place of a missing account", async () => {
    const host = { user: { other: 40001 }, group: { other: 40003 } };
    assert.match(
      (await files.restore("b", saved, { host }))!,
      /lacks the user shop and the group web/,
    );
    assert.equal(await found(), "0:0 u::6,g::0,m::6,o::0");
  });

  await t.step("the last answer stands in for a lookup that fails", async () => {
    const host = new Error("no answer");
    assert.match((await files.restore("b", saved, { host }))!, /cannot look up .*: no answer/);
    await files.restore("b", saved);
    assert.equal(await files.restore("b", saved, { host }), undefined);
    assert.equal(await found(), `40002:40001 ${ACL.replace("40001", "40002")}`);
  });

  await t.step("the setting keeps the IDs, on either side", async () => {
    await files.restore("b", saved, { hasNumericOwners: true });
    assert.equal(await found(), `40001:40003 ${ACL}`);
    const packer = new Packer(undefined, { hasNumericOwners: true });
    await files.sh("rm b");
    await files.restore("b", await files.save("a", { packer }));
    assert.equal(await found(), `40001:40003 ${ACL}`);
  });

  await t.step("a failed lookup stops no save", async () => {
    const packer = new Packer();
    const [file] = await files.save("a", { packer, host: new Error("no answer") });
    assert.deepEqual(
      [file!.uid, file!.names, packer.namesError?.message],
      [40001, undefined, "no answer"],
    );
  });
});

Deno.test("what a save omits is named, except for pipes", async () => {
  await using files = await createFixture();
  const cases: [script: string, expected: RegExp | undefined][] = [
    ["mkfifo p; ln -s f l; ln ../outside/a h", undefined],
    ["chmod u+s f", /a\/f has the set-user-ID bit$/],
    ["mkdir d; chmod g+s d f", /a\/d has the set-group-ID bit \(and 1 other case\)$/],
    ["ln f g", /a\/g is a hard link to .*a\/f$/],
    [": >\"$(printf 'x\\377')\"", /a has a file whose name is not UTF-8, x\ufffd$/],
    ["ln -s \"$(printf 'x\\377')\" l", /a\/l has a target that is not UTF-8$/],
  ];
  const omitted = async () => {
    const omissions = new Omissions(createLogger("files", { write: () => {} }));
    omissions.note(await files.scan("a"));
    return omissions.note(await files.scan("a"));
  };
  for (const [script, expected] of cases) {
    await files.sh(`rm -rf a; mkdir a; cd a; : >f; ${script}`);
    assert.match(await omitted() ?? "nothing", expected ?? /^nothing$/);
    await files.save("a");
  }
  await files.sh("rm a/l");
  setAttribute(files.path("a/f"), "user.key", Buffer.from("value"));
  assert.match((await omitted())!, /a\/f has the extended attribute user\.key$/);
});
