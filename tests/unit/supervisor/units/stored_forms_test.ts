/** Other versions read what these tests quote. Never change the texts; add new ones. */
import assert from "node:assert/strict";
import { decodeRecord, encodeRecord } from "../../../../src/supervisor/release/session_record.ts";
import {
  dropInPath,
  protectionText,
  templateLinkPath,
} from "../../../../src/supervisor/units/drop_in.ts";
import { Gates } from "../../../../src/supervisor/units/gate.ts";
import type { Member } from "../../../../src/supervisor/units/members.ts";
import { standInOf } from "../../../../src/supervisor/units/unit_name.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const LISTED = ["a\\x2db.mount", "vg.service"];
const MEMBERS = String.raw`{"listed":["a\\x2db.mount","vg.service"],"members":[` +
  String.raw`{"name":"a\\x2db.mount","kind":"mount","anchor":"a\\x2db.mount","disk":"/dev/sdb"},` +
  '{"name":"vg.service","kind":"resource","anchor":"vg.service","hasStopAction":true},' +
  '{"name":"c.service","kind":"daemon","anchor":"vg.service","isUnprotected":true},' +
  '{"name":"d.socket","kind":"trigger","anchor":"vg.service","instances":"d@.service"}]}';

Deno.test("the members file of 0.5.0 applies to its own list only", async () => {
  const name = "a+x2db.mount.members";
  await using run = await TestDirectory.create({ [name]: MEMBERS });
  const gatesOf = (listed: string[]): Gates => new Gates(listed, { runDirectory: run.path() });
  const members = gatesOf(LISTED).readMembers()!;
  assert.deepEqual(members, JSON.parse(MEMBERS).members);
  assert.equal(gatesOf(LISTED.slice(0, 1)).readMembers(), undefined);
  await run.write(name, MEMBERS.slice(0, 50));
  assert.equal(gatesOf(LISTED).readMembers(), undefined);
  gatesOf(LISTED).writeMembers(members);
  assert.equal(await run.read(name), MEMBERS);
});

Deno.test("the members file of 0.8.0 keeps unlisted disks apart from the members", async () => {
  const text =
    '{"listed":["a.service"],"members":[{"name":"a.service","kind":"daemon","anchor":"a.service"}],' +
    '"unlistedDisks":[{"name":"srv.mount","kind":"mount","anchor":"a.service","disk":"/dev/sdb",' +
    '"unlisted":{"uuid":"u","isShared":true}}],"otherMounts":["var.mount"]}';
  await using run = await TestDirectory.create({ "a.service.members": text });
  const gates = new Gates(["a.service"], { runDirectory: run.path() });
  const members = gates.readMembers()!;
  assert.deepEqual(members.map(({ name }) => name), ["srv.mount", "a.service"]);
  assert.equal(gates.readDiskSearch(), undefined);
  gates.writeMembers(members);
  assert.equal(await run.read("a.service.members"), text.replace(/,"otherMounts".*/, "}"));
});

Deno.test("the members file of 0.9.0 keeps what the search for disks has covered", async () => {
  const text =
    '{"listed":["a.service"],"members":[{"name":"a.service","kind":"daemon","anchor":"a.service"}],' +
    '"diskSearch":{"loadMark":"1,2,3,4","units":["var.mount"]}}';
  await using run = await TestDirectory.create({ "a.service.members": text });
  const gates = new Gates(["a.service"], { runDirectory: run.path() });
  const [members, search] = [gates.readMembers()!, gates.readDiskSearch()];
  assert.deepEqual(search, { loadMark: "1,2,3,4", units: ["var.mount"] });
  await run.write("a.service.members", "");
  gates.writeMembers(members, search);
  assert.equal(await run.read("a.service.members"), text);
});

Deno.test("a late daemon cannot open a removed gate, whose variables and marks remain", async () => {
  await using run = await TestDirectory.create({ "vg.service.unreleased": "" });
  const gates = new Gates(LISTED, { runDirectory: run.path() });
  gates.prepare();
  gates.open("vg.service", { A: '"$b"' });
  assert.deepEqual(await run.names("vg.service"), ["environment"]);
  assert.deepEqual(gates.remove(), []);
  assert.throws(() => gates.open("vg.service", {}), Deno.errors.NotFound);
  assert.equal(await run.read("vg.service.variables"), 'A="\\"\\$b\\""\n');
  assert.ok(gates.has("vg.service", "unreleased"));
});

Deno.test("the session file of 0.5.0 keeps sparesDiskUsers", () => {
  const line =
    '{"format":1,"quorum":"a:2181","workloads":[{"id":"a","afterStop":{"argv":["true"],"timeoutMs":2000,"units":["srv.mount"],"sparesDiskUsers":true,"environment":{},"cwd":"/"}}]}\n';
  const record = decodeRecord(new TextEncoder().encode(line))!;
  assert.equal(record.workloads[0]!.afterStop!.sparesDiskUsers, true);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(encodeRecord(record))), JSON.parse(line));
});

Deno.test("a session file may have units without a program, but is written with one", () => {
  const line =
    '{"format":1,"quorum":"a:2181","workloads":[{"id":"a","afterStop":{"timeoutMs":2000,"units":["srv.mount"],"environment":{},"cwd":"/"}}]}\n';
  const record = decodeRecord(new TextEncoder().encode(line))!;
  assert.deepEqual(record.workloads[0]!.afterStop, JSON.parse(line).workloads[0].afterStop);
  assert.match(new TextDecoder().decode(encodeRecord(record)), /"argv":\["true"\]/);
});

Deno.test("the drop-in files of 0.5.0 are current", () => {
  const gate = "/run/masterd-units/a.service/environment";
  const head = `# Listed in /conf
# This unit can start on the leader only. masterd remove-units deletes this file.
[Unit]
ConditionPathExists=${gate}
ConditionPathExists=!/run/masterd-units/a.service/closed
`;
  const listed = "Before=m.service\nStartLimitIntervalSec=0\n";
  const required = `[Service]\nEnvironmentFile=${gate}\n`;
  const optional =
    `[Service]\nEnvironmentFile=-/run/masterd-units/a.service.variables\nEnvironmentFile=-${gate}\n`;
  const cases: [Partial<Member>, string][] = [
    [{}, `${listed}${required}Restart=no\n`],
    [
      { hasStopAction: true },
      `${listed}${optional}ExecStartPre=+/usr/bin/test -e ${gate}\nRestart=no\n`,
    ],
    [{ hasStopAction: true, kind: "resource" }, `${listed}${optional}Restart=no\n`],
    [{ name: "part.service" }, required],
    [{ name: "a.socket", kind: "trigger" }, ""],
  ];
  for (const [details, rest] of cases) {
    const member: Member = { name: "a.service", anchor: "a.service", kind: "daemon", ...details };
    assert.equal(protectionText(member, { confDir: "/conf", master: "m.service" }), head + rest);
  }
});

Deno.test("a template is protected by the file and the link of 0.6.0", () => {
  const standIn = standInOf("a.b@.service");
  assert.deepEqual(
    [dropInPath(standIn), templateLinkPath(standIn)],
    [
      "/etc/systemd/system/a.b@masterd-template.service.d/zz-masterd.conf",
      "/etc/systemd/system/a.b@.service.d/zz-masterd-instances.conf",
    ],
  );
});
