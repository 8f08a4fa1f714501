import assert from "node:assert/strict";
import { createLogger } from "../../../src/base/log/logger.ts";
import { decodeManifest, shortHash } from "../../../src/state/files/archive.ts";
import { Disks } from "../../../src/state/files/disk.ts";
import { FirstFiles } from "../../../src/state/files/first_files.ts";
import { Handover } from "../../../src/state/files/handover.ts";
import type { LocalFile } from "../../../src/state/files/local_files.ts";
import { LocalPath, readRecords, writeRecords } from "../../../src/state/files/local_path.ts";
import type { FilesChoice } from "../../../src/state/files/options.ts";
import { adoptionOf, isAdopted, pathIds } from "../../../src/state/files/path_record.ts";
import { connect } from "../../../src/zookeeper/mod.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const RECORD =
  '{"base":"1a","writer":"2b","stateId":"3c","origin":"4d","mountPoint":"/srv","atStop":"5e","backlog":"unsaved"}';
const UNSAVED = '{"master":"a:8081","problem":"The storage is full","base":"1a","writer":"2b"}';

const PATH = "/srv/data";
/** Of `PATH` on the host with the identity `first`. */
const OWNER = "b41a153dc395";
const OWNED_RECORD = RECORD.replace("}", `,"owner":"${OWNER}"}`);
const PLACED_RECORD = OWNED_RECORD.replace("}", ',"host":"a","epoch":"7","saveAtStop":"6f"}');
const LEFT_BEHIND_RECORD = PLACED_RECORD.replace(
  "}",
  ',"unsavedEpoch":"7","leftBehindIn":"/log/5-unsaved","restoredIn":"outage"}',
);
const OUTAGE_MANIFEST = '{"format":1,"paths":{},"origins":{},"writer":"2b","outage":"changed"}';
/** The first writer has carried out `CHOICE`, and has begun with a file `db` that contains `real`. */
const TAGGED_MANIFEST =
  '{"format":1,"paths":{},"origins":{"/srv/data":"2b+20ccbb64b6d3+9eae34a49d68638f"},"writer":"3c"}';
const CHOICE = { host: "a", paths: [PATH] };
/** For that origin, and a file with `STAT`. */
const SUPERSEDED_RECORD = '{"superseded":"dff363529a0a 726c052adc3f"}';
const STAT = { dev: 1, ino: 1, size: 4, mode: 0o644, uid: 0, gid: 0, modifiedMs: 2, changedMs: 3 };
/** The only name that releases without identities know. */
const NAMED_FILE = `path-${shortHash(`${Deno.hostname()}:${PATH}`)}.json`;

async function open(
  { homeDir: backupDir }: MasterdHome,
  disks: Disks,
  hostId?: string,
): Promise<LocalPath> {
  const logger = createLogger("files");
  const path = new LocalPath({ name: PATH, path: PATH, backupDir }, { hostId, disks, logger });
  await readRecords([path]);
  return path;
}

function namedRecord({ homeDir }: MasterdHome): unknown {
  return JSON.parse(Deno.readTextFileSync(`${homeDir}/${NAMED_FILE}`));
}

/** Whether the file `db` of host b needs no operator after `TAGGED_MANIFEST`. */
async function isSuperseded(
  { record = "{}", content = "else", changedMs = STAT.changedMs, choice, wasAdded = false }: {
    wasAdded?: boolean;
    record?: string;
    content?: string;
    changedMs?: number;
    choice?: FilesChoice;
  },
): Promise<boolean> {
  await using home = await MasterdHome.create({ [NAMED_FILE]: record, db: content });
  using disks = new Disks();
  const signal = testTimeout();
  const path = await open(home, disks);
  const last = decodeManifest(new TextEncoder().encode(TAGGED_MANIFEST));
  const firstFiles = new FirstFiles({
    paths: [path],
    choice,
    disk: disks.data,
    peers: {
      own: "b:8081",
      hasSeenLeader: true,
      isLossAccepted: false,
      masterOn: (host) => `${host}:8081`,
      askForFiles: () => Promise.resolve([]),
    },
    readLast: () => Promise.resolve(last),
    readKey: () => Promise.resolve(new TextEncoder().encode("key")),
    wasAdded: () => Promise.resolve(wasAdded),
    logger: createLogger("files"),
    stopping: signal,
  });
  const stat = { ...STAT, changedMs, isFile: true, isDirectory: false, isSymlink: false };
  const file: LocalFile = { name: "db", path: `${home.homeDir}/db`, stat };
  const result = await firstFiles.isSuperseded(path, [file], { last, signal });
  await writeRecords([path]);
  return result;
}

Deno.test("the tags of a stored origin name the choice and the files of the first start", async () => {
  assert.ok(await isSuperseded({ choice: CHOICE }));
  assert.ok(await isSuperseded({ content: "real" }));
  assert.ok(!await isSuperseded({ choice: { ...CHOICE, host: "c" } }));
  assert.ok(!await isSuperseded({}));
});

Deno.test("a stored record of superseded files holds until they change", async () => {
  assert.ok(await isSuperseded({ record: SUPERSEDED_RECORD }));
  assert.ok(!await isSuperseded({ record: SUPERSEDED_RECORD, changedMs: 4, choice: CHOICE }));
});

Deno.test("only the first files of an added host need no decision", async () => {
  assert.ok(await isSuperseded({ wasAdded: true }));
  assert.ok(!await isSuperseded({ wasAdded: true, record: SUPERSEDED_RECORD, changedMs: 4 }));
  assert.ok(!await isSuperseded({ wasAdded: true, record: '{"origin":"1a"}' }));
});

Deno.test("a stored record of a path is read completely", async () => {
  for (const record of [RECORD, OWNED_RECORD, PLACED_RECORD, LEFT_BEHIND_RECORD]) {
    await using home = await MasterdHome.create({ [NAMED_FILE]: record });
    using disks = new Disks();
    assert.deepEqual((await open(home, disks)).record, JSON.parse(record));
  }
});

Deno.test("unsaved changes are forgotten if an earlier release has led since", async () => {
  for (const [epoch, isUnsaved] of [["7", true], ["9", false]]) {
    const record = LEFT_BEHIND_RECORD.replace('"epoch":"7"', `"epoch":"${epoch}"`);
    await using home = await MasterdHome.create({ [NAMED_FILE]: record });
    using disks = new Disks();
    assert.equal((await open(home, disks)).hasUnsavedChanges, isUnsaved);
  }
});

Deno.test("a stored manifest tells of an outage", () => {
  assert.equal(decodeManifest(new TextEncoder().encode(OUTAGE_MANIFEST)).outage, "changed");
});

Deno.test("a record without an owner is adopted, and stays where its release finds it", async () => {
  await using home = await MasterdHome.create({ [NAMED_FILE]: RECORD });
  using disks = new Disks();
  assert.deepEqual((await open(home, disks, "first")).record, JSON.parse(OWNED_RECORD));
  assert.deepEqual(namedRecord(home), JSON.parse(OWNED_RECORD));
});

Deno.test("a renamed host keeps its record", async () => {
  await using home = await MasterdHome.create({ "path-0123456789ab.json": OWNED_RECORD });
  using disks = new Disks();
  assert.deepEqual((await open(home, disks, "first")).record, JSON.parse(OWNED_RECORD));
  assert.deepEqual(namedRecord(home), JSON.parse(OWNED_RECORD));
});

Deno.test("a host with the same name neither inherits nor destroys a record", async () => {
  await using home = await MasterdHome.create({ [NAMED_FILE]: OWNED_RECORD });
  using disks = new Disks();
  const replacement = await open(home, disks, "second");
  assert.deepEqual(replacement.record, {});
  replacement.remember({ writer: "other" });
  await replacement.recordFile.flush();
  assert.deepEqual((await open(home, disks, "first")).record, JSON.parse(OWNED_RECORD));
  assert.equal(replacement.record.writer, "other");
});

Deno.test("an adoption follows the identity, and the name only if there is none", () => {
  const ids = pathIds(PATH, "first");
  const adopted = [ids.named, `${ids.named}:${OWNER}`];
  assert.deepEqual(adoptionOf(ids), adopted);
  assert.ok(isAdopted({ ...ids, named: "renamed" }, adopted));
  assert.ok(!isAdopted(pathIds(PATH, "second"), adopted));
  assert.ok(isAdopted(pathIds(PATH, undefined), adopted));
  assert.ok(isAdopted(ids, [ids.named]));
});

Deno.test("a stored mark of unsaved files is read completely", async () => {
  const signal = testTimeout();
  await using server = await EmbeddedServer.start();
  await using zk = await connect(server.address, { signal });
  const path = "/test/masterd/unsaved-files";
  await zk.createPath(path, { signal });
  const writeCheck = { path: "/test", epoch: 1n, lost: signal };
  const handover = new Handover({ zk, namespace: "/test", writeCheck, acl: [] });
  for (const mark of [UNSAVED, UNSAVED.replace("}", ',"epoch":"7"}')]) {
    await zk.setData(path, new TextEncoder().encode(mark), { signal });
    assert.deepEqual(await handover.unsaved({ signal }), JSON.parse(mark));
  }
});

Deno.test("a stored position shows whether a stored manifest descends from it", async () => {
  const ancestry = ',"ancestry":{"series":"s","number":9,"writers":[["x",3],["y",6]]}}';
  const manifest = '{"format":1,"paths":{},"origins":{},"writer":"y"' + ancestry;
  const lost = ["s 6 x", "s 4 z", "s 10 y"];
  for (const position of [...lost, "s 5 x", "s 9 y", "s 2 z", "other 10 x", "nonsense"]) {
    await using home = await MasterdHome.create({
      [NAMED_FILE]: PLACED_RECORD,
      [NAMED_FILE.replace("path", "position")]: `{"position":"${position}"}`,
    });
    using disks = new Disks();
    const path = await open(home, disks);
    const last = decodeManifest(new TextEncoder().encode(manifest));
    path.noticeRollback(last, "imported");
    assert.ok(!path.hasUnsavedChanges);
    path.noticeRollback(last, "3c");
    assert.equal(path.hasUnsavedChanges, lost.includes(position), position);
    await writeRecords([path]);
  }
});
