import assert from "node:assert/strict";
import { filesCluster, type FilesHost } from "../../support/daemons/files_cluster.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

/** Like a database, it changes its files before the first save. */
const CONF =
  `masterd.jobmanager.command: sh -c 'cat data/db >>starts; echo opened >>data/db; exec sleep 999'
masterd.jobmanager.ready: "exec: grep -q opened data/db"
masterd.jobmanager.files: data/, never/`;

/** Two hosts with different names, and these contents of their database. */
async function hostsWith(...contents: [string | undefined, string | undefined]) {
  const cluster = await filesCluster(() => CONF);
  const { a, b } = cluster;
  b.name = "127.0.0.1";
  for (const [index, host] of [a, b].entries()) {
    await host.sh(`sed -i '2s/localhost/${b.name}/' conf/masters; mkdir data; : >starts`);
    if (contents[index] !== undefined) await host.sh(`printf '${contents[index]}' >data/db`);
  }
  const startTogether = () => cluster.withoutZooKeeper(() => Promise.all([a.start(), b.start()]));
  return { ...cluster, startTogether };
}

/** Moves to a standby, whose former files must cause no finding, and stay in a backup. */
async function assertReplaces(standby: FilesHost, former: string): Promise<void> {
  await standby.cli("status --wait 60");
  // It may have given up its turn for the chosen host only just now.
  await standby.until(({ cannotLead, fitness }) => !cannotLead && fitness?.kind !== "impaired");
  await standby.cli("switchover");
  assert.equal(await standby.sh("cat starts"), "real\nopened");
  assert.equal(await standby.sh("find log -path '*-originals/*' -type f -exec cat {} +"), former);
}

Deno.test("different files wait for a choice, which holds against a slow host and ends with the first save", async () => {
  await using hosts = await hostsWith("real\\n", "package");
  const { a, b } = hosts;
  await hosts.startTogether();
  const text = (await a.cli("status --wait 600", 75)).replace(/\s+/g, " ");
  assert.match(
    text,
    /127.0.0.1:\d+ has 1 file \(7 B\), changed 2.*localhost:\d+ has 1 file \(5 B\)/,
  );
  assert.match(text, /--files-from HOST.* only an operator/);
  assert.match(await a.cli("status --json", 1), /"files-differ"/);
  // The silence of a stopped master must not decide for the other one.
  const refusals = () => b.process!.text.split("gave up leadership").length - 1;
  await until(refusals, (count) => count > 0);
  await a.stop();
  const before = refusals();
  await until(refusals, (count) => count > before);
  await b.stop();
  for (const host of [a, b]) {
    await host.sh(
      "echo 'masterd.jobmanager.files-from: localhost:data, never' >>conf/flink-conf.yaml",
    );
  }
  await b.start();
  await b.until(({ fitness }) => fitness?.code === "first-files");
  await until(
    async () => (await b.cli("status", 1)).replace(/\s+/g, " "),
    (text) => /has the files for the first start.*--partial --files-from HOST/.test(text),
  );
  assert.equal(await a.sh("cat starts") + await b.sh("cat starts"), "");
  await a.start("leader");
  await a.until(({ state }) => state?.files?.count === 1);
  await assertReplaces(b, "package");

  for (const host of [a, b]) await host.stop();
  await b.start("leader");
});

Deno.test("a master without files leaves the first start to the one that has them", async () => {
  await using hosts = await hostsWith(undefined, "real\\n");
  const { a, b } = hosts;
  for (const host of [a, b]) await host.sh("sed -i '1s/$/ priority=9/' conf/masters");
  await hosts.startTogether();
  assert.equal(await until(() => b.sh("cat starts"), Boolean), "real");
  assert.doesNotMatch(a.process!.text, /files restored/);
});

fullTest("the same files cause no finding, although the program changes them at once", async () => {
  await using hosts = await hostsWith("real\\n", "real\\n");
  const { a, b } = hosts;
  await a.start("leader");
  await a.until(({ state }) => state?.files?.count === 1);
  await b.start("standby");
  await assertReplaces(b, "real");
});

fullTest("--wait ends if a late host has other files", async () => {
  await using hosts = await hostsWith("real\\n", "package");
  const { a, b } = hosts;
  await a.start("leader");
  await b.start("standby");
  await b.until(({ stateAccess }) => stateAccess?.files);
  assert.match(await a.cli("status --wait 600", 75), /never\s+saved[^]*only an operator/);
  await b.sh("rm data/db");
  await b.until(({ stateAccess }) => !stateAccess?.files);
  await a.cli("status --wait 60");
});
