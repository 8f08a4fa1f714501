import assert from "node:assert/strict";
import manifest from "../../../package.json" with { type: "json" };
import { VERSION } from "../../../src/base/version.ts";
import { readComponents } from "../../../tools/build/notices/components.ts";
import { formatNotices } from "../../../tools/build/notices/format.ts";
import { npmComponents } from "../../../tools/build/notices/sources.ts";
import { pinnedJars } from "../../../tools/build/notices/jars.ts";

const read = (path: string) => Deno.readTextFile(new URL(`../../../${path}`, import.meta.url));
const RUNTIME_SH = await read("tools/runtime.sh");
const SUPPORTED = /SUPPORTED=(\S+)/.exec(RUNTIME_SH)![1]!;

Deno.test("package.json has the version of masterd and the supported Deno", () => {
  assert.equal(manifest.version, VERSION);
  assert.deepEqual(Object.values(manifest.optionalDependencies), [SUPPORTED, SUPPORTED]);
});

Deno.test("third_party lists the supported Deno and all bundled packages (make notices)", async () => {
  const components = await readComponents();
  assert.ok(components.some(({ purl }) => purl === `pkg:cargo/deno@${SUPPORTED}`));
  assert.deepEqual(
    components.filter(({ runtimes }) => runtimes.length === 0).map(({ purl }) => purl),
    [...npmComponents(), ...pinnedJars()].map(({ purl }) => purl).sort(),
  );
});

Deno.test("formatNotices() prints equal terms once, and all copyright lines", () => {
  const files = [
    "Copyright 2020 Ann\n\nSame terms.",
    "Copyright (c) Bob\r\nSame\r\nterms.",
    "Other terms.",
  ];
  const text = formatNotices(files.map((file, index) => (
    { purl: `pkg:cargo/c${index}@1.0.0`, license: "MIT", runtimes: [], authors: [], texts: [file] }
  )));
  assert.ok(
    text.includes(
      "c0\n  MIT [1]\n  Copyright 2020 Ann\ncargo:c1\n  MIT [1]\n  Copyright (c) Bob\n",
    ),
  );
  assert.ok(text.endsWith("======== [1]\n\nSame terms.\n\n======== [2]\n\nOther terms.\n"));
});

Deno.test("deno.lock has no bintrees, on which a plain deno compile overflows its stack", async () => {
  const lock = await read("deno.lock");
  assert.ok(!lock.includes("bintrees"), "See tools/build/prom_client/bundle.sh");
});

Deno.test("deno.json names the version of each package that a module imports", async () => {
  const { specifiers } = JSON.parse(await read("deno.lock"));
  const { imports } = JSON.parse(await read("deno.json"));
  const named = Object.values<string>(imports).filter((target) => target.startsWith("npm:"));
  const withoutPath = (specifier: string) => specifier.replace(/(?<=@[\d.]+)\/.*/, "");
  assert.deepEqual(Object.keys(specifiers).sort(), named.map(withoutPath).sort());
});

Deno.test("the bundle of prom-client has the version of its deno.json (make prom-client)", async () => {
  const { imports } = JSON.parse(await read("tools/build/prom_client/deno.json"));
  const version = imports["prom-client"].split("@")[1];
  assert.ok((await read("third_party/prom_client.js")).includes(`from prom-client ${version}:`));
});

Deno.test("each jar of pom.xml has a pinned checksum", async () => {
  const sums = await read("third_party/zookeeper/SHA256SUMS");
  assert.deepEqual(sums.match(/\S+\.jar/g), pinnedJars().map(({ file }) => file).sort());
});
