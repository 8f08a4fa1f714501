/** What happens to the changes of a leader that has lost its lease, and could not save them. */
import assert from "node:assert/strict";
import { doctorFinds } from "../../support/daemons/doctor.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";
import { fullStep } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

Deno.test("unsaved changes after the end of a lease", async (t) => {
  await using cluster = await twoMasters(EXPIRING);
  const { masters: [a, b], shared } = cluster;
  const data = `${a.home.homeDir}/data`;
  for (const master of [a, b]) {
    await master.configure(`masterd.jobmanager.command: sleep 1000
masterd.jobmanager.files: data
masterd.notify: sh -c 'cat >>${shared}/events'`);
  }
  const untilSaved = (text: string) =>
    until(() => a.status(), ({ state }) => state?.files?.bytes === text.length);
  await Deno.writeTextFile(data, "saved");
  a.start();
  await untilSaved("saved");
  b.start();
  await b.becomes("standby");

  await t.step("are kept if the standby returns first, and then the leader", async () => {
    for (const { link } of [a, b]) await link.setMode("drop");
    await Deno.writeTextFile(data, "acknowledged");
    await until(() => a.status(), ({ unsavedFiles }) => unsavedFiles !== undefined);
    await b.link.setMode("pass");
    await b.says("has lost its lease with unsaved files");
    await a.link.setMode("pass");
    await untilSaved("acknowledged");
    assert.doesNotMatch(b.process.text, /leadership acquired/);
  });

  await fullStep(t, "are reported with their place if the leader returns too late", async () => {
    await b.becomes("standby");
    await a.link.setMode("drop");
    await Deno.writeTextFile(data, "left behind");
    await b.becomes("leader");
    await a.link.setMode("pass");
    const place = `${data} on localhost:${a.port}`;
    await until(() => Deno.readTextFile(`${shared}/events`), (text) => text.includes(place));
    const { findings } = await doctorFinds(b, "files-left-behind");
    assert.ok(findings.some(({ sentence }) => sentence.includes(place)));
  });

  await fullStep(
    t,
    "do not keep it from leading, and are reported until their backup is gone",
    async () => {
      const { code, text } = await b.home.run("switchover");
      assert.equal(code, 0, text);
      const [backup, ...others] = (await a.becomes("leader")).filesLeftBehind!;
      assert.deepEqual(others, []);
      assert.equal(await Deno.readTextFile(data), "acknowledged");
      assert.equal(await Deno.readTextFile(backup + data), "left behind");
      await Deno.remove(backup!, { recursive: true });
      await until(() => a.status(), ({ filesLeftBehind }) => filesLeftBehind === undefined);
    },
  );
});
