import assert from "node:assert/strict";
import { withoutFlinkClasses } from "../../../../src/hosts/daemons/flink_classes.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const CLASS = "org.apache.flink.shaded.zookeeper3.org.Class";
const JAAS = "-Djava.security.auth.login.config=";

Deno.test("withoutFlinkClasses() translates options, settings and a private copy of the JAAS file", async () => {
  await using home = await TestDirectory.create({ "data/zoo.cfg": `a=${CLASS}`, "jaas": CLASS });
  const place = { configFile: home.path("data/zoo.cfg"), homeDir: home.path() };
  const copy = "data/masterd-jaas.conf";
  assert.deepEqual(await withoutFlinkClasses([`-Db=${CLASS}`, `${JAAS}jaas`], place), [
    "-Db=org.Class",
    JAAS + home.path(copy),
  ]);
  assert.deepEqual(
    await Promise.all(["data/zoo.cfg", copy, "jaas"].map((name) => home.read(name))),
    ["a=org.Class", "org.Class", CLASS],
  );
  assert.equal((await Deno.stat(home.path(copy))).mode! & 0o777, 0o600);
});
