import assert from "node:assert/strict";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { until } from "../../support/until.ts";

Deno.test("a leader whose lease is mostly reserved leaves a silent server before it must stop", async () => {
  // The tolerated stall is 9.15 s, less than a quarter of the session.
  await using cluster = await twoMasters({ sessionTimeout: "40 s" });
  const { masters: [master, { link }], shared } = cluster;
  const links = [master.link, link];
  await master.configure([
    `masterd.jobmanager.command: sh -c 'echo >>${shared}/starts; exec sleep 1000'`,
    "masterd.jobmanager.after-stop: /bin/true",
    "masterd.jobmanager.after-stop-timeout: 28 s",
  ].join("\n"));
  const quorum = links.map(({ address }) => address).join();
  master.start([], "-D", `high-availability.zookeeper.quorum=${quorum}`);
  const { connection: { server } } = await master.becomes("leader");
  await links.find(({ address }) => address === server)!.setMode("drop");
  await until(
    () => master.status(),
    ({ connection }) => connection.kind === "connected" && connection.server !== server,
  );
  await master.says("No heartbeat was acknowledged for 4067 ms");
  await master.becomes("leader");
  assert.doesNotMatch(master.process.text, /the lease is about to expire/);
  assert.equal(await Deno.readTextFile(`${shared}/starts`), "\n");
});
