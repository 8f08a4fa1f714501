import assert from "node:assert/strict";
import type { Manifest } from "../../../../src/hosts/deploy/manifest.ts";
import { checkLayout, planVersion } from "../../../../src/hosts/deploy/plan.ts";
import type { Inventory, Layout, LayoutEntry } from "../../../../src/hosts/deploy/survey.ts";
import { unusedVersions } from "../../../../src/hosts/deploy/versions.ts";

const BINARY = { path: "masterd", mode: "755", size: 90, sha256: "binary" };
const MASTERS = { path: "conf/masters", mode: "644", size: 9, sha256: "masters" };
const MANIFEST: Manifest = {
  id: "1-a",
  sourceDir: "/source",
  parts: ["masterd", "conf"],
  directories: [],
  files: [BINARY, MASTERS],
};

function layoutWith(entries: Record<string, LayoutEntry> = {}): Layout {
  return {
    home: "/opt/m",
    identity: "",
    freeBytes: 100,
    isWritable: true,
    entries: new Map(Object.entries(entries)),
  };
}

function inventoryOf(files: readonly typeof BINARY[], deployed: readonly string[] = []): Inventory {
  return {
    sums: new Map(files.map(({ path, sha256 }) => [path, sha256])),
    modes: new Map(files.map(({ path, mode }) => [path, mode])),
    files: new Map(
      files.filter(({ path }) => /^(bin|conf)\//.test(path)).map(({ path }) => [path, undefined]),
    ),
    deployed: new Map(deployed.map((path) => [path, "recorded"])),
  };
}

function planFor(...args: Parameters<typeof inventoryOf>) {
  return planVersion(MANIFEST, { layout: layoutWith(), inventory: inventoryOf(...args) });
}

Deno.test("planVersion() changes nothing for a conf file that only the host has", () => {
  assert.equal(planFor([BINARY, MASTERS, { ...MASTERS, path: "conf/own" }]), undefined);
});

Deno.test("planVersion() drops scripts and deployed conf files that the manifest lacks", () => {
  const others = ["conf/own", "conf/old", "bin/old"].map((path) => ({ ...MASTERS, path }));
  const { drop, keep, send } = planFor([BINARY, MASTERS, ...others], ["conf/old"])!;
  assert.deepEqual(
    { drop, keep, send },
    { drop: ["bin/old", "conf/old"], keep: ["conf/own"], send: [] },
  );
});

Deno.test("planVersion() takes a file from the previous version instead of sending it", () => {
  const { send, reuse } = planFor([
    { ...BINARY, sha256: "other" },
    { ...BINARY, path: "previous/masterd" },
  ])!;
  assert.deepEqual(send, [MASTERS]);
  assert.deepEqual(reuse, [{ path: "masterd", from: "previous/masterd", isHardLink: true }]);
});

Deno.test("planVersion() uses no hard link in conf or for another mode", () => {
  const { reuse } = planFor([{ ...BINARY, mode: "700" }, MASTERS])!;
  assert.deepEqual(reuse.map(({ isHardLink }) => isHardLink), [false, false]);
});

Deno.test("planVersion() without conf passes it on only if it is part of the current version", () => {
  const manifest: Manifest = { ...MANIFEST, parts: ["masterd"], files: [BINARY] };
  const inventory = inventoryOf([], ["masterd", "conf/masters"]);
  const plans = [{ link: "current/conf" }, { link: "/etc/masterd" }, {}]
    .map((conf) => planVersion(manifest, { layout: layoutWith({ conf }), inventory })!);
  assert.deepEqual(plans.map(({ inheritsConf }) => inheritsConf), [true, false, false]);
  assert.deepEqual(plans[0]!.inheritedSums, [["conf/masters", "recorded"]]);
});

Deno.test("checkLayout() rejects what would fail during the switch", () => {
  const check = (layout: Layout) => () => checkLayout(layout, { parts: ["bin"], send: [BINARY] });
  assert.doesNotThrow(check(layoutWith({ conf: { link: "/etc/masterd" } })));
  assert.throws(
    check({ ...layoutWith(), isWritable: false }),
    /No permission to write in \/opt\/m\./,
  );
  assert.throws(check({ ...layoutWith(), freeBytes: 89 }), /No space left/);
  assert.throws(check(layoutWith({ bin: { isReadOnlyDirectory: true } })), /No permission to move/);
  assert.throws(check(layoutWith({ previous: {} })), /previous is not a link to a version/);
});

Deno.test("unusedVersions() omits linked and running versions, and all if a daemon cannot be inspected", () => {
  const layout = layoutWith({
    current: { link: "versions/a" },
    previous: { link: "versions/b" },
    ...Object.fromEntries(["a", "b", "c", "c.2", "c/bin"].map((name) => [`versions/${name}`, {}])),
  });
  const daemon = { pid: "7", program: "/opt/m/masterd", command: "jobmanager" };
  assert.deepEqual(
    unusedVersions(layout, [{ ...daemon, executable: "/opt/m/versions/c.2/masterd" }]),
    ["c"],
  );
  assert.deepEqual(unusedVersions(layout, [{ ...daemon, executable: "" }]), []);
});

Deno.test("planVersion() refuses to replace a bin that does not belong to masterd", () => {
  assert.throws(
    () => planFor([{ ...MASTERS, path: "bin/own" }]),
    /would remove \/opt\/m\/bin\/own/,
  );
});
