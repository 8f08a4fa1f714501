import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import {
  decodeArchives,
  decodeManifest,
  encodeArchive,
  encodeManifest,
  groupFiles,
} from "../../../../src/state/files/archive.ts";

const directory = (name: string) => ({ name, mode: 0o755, uid: 0, gid: 0 });
const file = (name: string) => ({ ...directory(name), content: Buffer.from("x") });

Deno.test("saved files of format 1 can be read", () => {
  const part = `masterd.files.${"0".repeat(32)}`;
  const manifest = Buffer.from(`{"format":1,"paths":{"/data":[["${part}"]]}}`);
  assert.deepEqual(decodeManifest(manifest).paths, new Map([["/data", [[part]]]]));
  const archive =
    'a\nb\n{"files":[{"name":"","mode":416,"uid":1,"gid":2,"modifiedMs":7,"length":3}]}';
  assert.deepEqual(decodeArchives([Buffer.from(archive)]), [
    { name: "", mode: 0o640, uid: 1, gid: 2, modifiedMs: 7, content: Buffer.from("a\nb") },
  ]);
  assert.throws(() => decodeManifest(Buffer.from('{"format":2,"paths":{}}')), /another version/);
});

Deno.test("a save of 0.8.0 opens, and says nothing about links and ACLs", () => {
  const [first, second] = ["1", "2"].map((digit) => `masterd.files.${digit.repeat(32)}`);
  const manifest = `{"format":1,"paths":{"data":[["${first}"],["${second}"]]},` +
    '"origins":{"data":"30796b6f-2608-43eb-bfb9-2713b18a6c23"},"writer":"30796b6f-2608-43eb-bfb9-2713b18a6c23",' +
    '"savedAt":"2027-01-05T16:45:12.844Z","count":1,"bytes":2,' +
    '"ancestry":{"series":"defa7937","number":1,"writers":[["30796b6f",1]]}}';
  assert.deepEqual(
    JSON.parse(String(encodeManifest(decodeManifest(Buffer.from(manifest))))),
    { ...JSON.parse(manifest), isProtected: false },
  );
  const archives = [
    '\n{"files":[{"name":"","mode":493,"uid":0,"gid":0}]}',
    '1\n\n{"files":[{"name":"numbers","mode":420,"uid":0,"gid":0,"modifiedMs":1799167506046,"length":2}]}',
  ];
  assert.deepEqual(decodeArchives(archives.map((text) => Buffer.from(text))), [
    { ...directory(""), modifiedMs: undefined, content: undefined },
    { ...file("numbers"), mode: 0o644, modifiedMs: 1799167506046, content: Buffer.from("1\n") },
  ]);
});

Deno.test("decodeArchives() accepts only names directly below a saved directory", () => {
  for (
    const name of ["..", "../a", "/a", "d/..", "d/", ".", "link/a", "f/a", "f", "", "a\0", "\ud800"]
  ) {
    const archive = encodeArchive([directory(""), directory("d"), file("f"), file(name)]);
    assert.throws(() => decodeArchives([archive]), /invalid file name/, name);
  }
});

const ROOT = '{"name":"","mode":488,"uid":7,"gid":8,"hasLinksAndAcls":true,' +
  '"acl":[[1,7,0],[2,5,9],[4,0,0],[16,5,0],[32,0,0]],"defaultAcl":[[1,7,0],[4,0,0],[32,0,0]]}';
const LINK = '{"name":"l","mode":511,"uid":7,"gid":8,"modifiedMs":5,"target":"../t"}';
const WITH_LINKS =
  `\n{"files":[${ROOT}],"links":[${LINK}],"names":{"user":{"7":"shop","9":"www"},"group":{"8":"shop"}}}`;

Deno.test("a stored archive with links, ACLs and names is read completely", () => {
  const names = { user: { 7: "shop", 9: "www" }, group: { 8: "shop" } };
  const files = decodeArchives([Buffer.from(WITH_LINKS)]);
  assert.deepEqual(files, [
    { ...JSON.parse(ROOT), modifiedMs: undefined, content: undefined, names },
    { ...JSON.parse(LINK), names },
  ]);
  assert.deepEqual(decodeArchives([encodeArchive(files)]), files);
  const manifest = '{"format":1,"paths":{},"origins":{},"needs":["acl:data","owner:shop"]}';
  assert.deepEqual(decodeManifest(Buffer.from(manifest)).needs, ["acl:data", "owner:shop"]);
});

Deno.test("decodeArchives() accepts nothing below a link, and no link as the path itself", () => {
  const link = (name: string) => ({ ...directory(name), target: "/" });
  for (const below of [file("l/f"), directory("l/d"), link("l/l"), file("l")]) {
    const archives = [[directory(""), link("l")], [below]].map(encodeArchive);
    assert.throws(() => decodeArchives(archives), /invalid file name/);
  }
  assert.throws(() => decodeArchives([encodeArchive([link("")])]), /invalid link/);
});

Deno.test("decodeArchives() rejects links, ACLs and names that a host could not use", () => {
  for (
    const [valid, invalid] of [
      ['"../t"', '""'],
      ['"../t"', '"a\\u0000"'],
      ["[16,5,0],", ""],
      ["[2,5,9]", "[2,8,9]"],
      ["[2,5,9]", "[3,5,9]"],
      ['"www"', '"0"'],
      ['"www"', '"a\\nb"'],
      ['"www"', "5"],
    ] as const
  ) {
    const archive = Buffer.from(WITH_LINKS.replace(valid, invalid));
    assert.throws(() => decodeArchives([archive]), /has an invalid/, invalid);
  }
});

Deno.test("groupFiles() keeps the other groups when a file is deleted", () => {
  const files = Array.from(
    { length: 10_000 },
    (_, n) => ({ name: `job-${n}`, stat: { size: 100 } }),
  );
  const groupsOf = (some: typeof files) =>
    new Set(groupFiles(some).map((group) => JSON.stringify(group)));
  const before = groupsOf(files);
  assert.ok(before.size > 40 && before.size < 160, `${before.size} groups`);
  assert.equal(groupsOf(files.toSpliced(17, 1)).difference(before).size, 1);
});

Deno.test("a manifest with its lineage is read, and written with the same bytes", () => {
  const text =
    `{"format":1,"paths":{"data":[["masterd.files.${"0".repeat(32)}"]]},"origins":{"data":"a"},` +
    '"writer":"b","adopted":["c"],"savedAt":"2026-01-01T00:00:00.000Z","count":1,"bytes":2,' +
    '"replacedAtMs":3,"isProtected":true}';
  assert.equal(String(encodeManifest(decodeManifest(Buffer.from(text)))), text);
});
