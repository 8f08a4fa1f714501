import assert from "node:assert/strict";
import { filesCluster, type FilesHost } from "../../support/daemons/files_cluster.ts";
import { readAcl, setAcl } from "../../support/file_attributes.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const CONF = `masterd.jobmanager.command: sleep 600
masterd.jobmanager.files: data/
masterd.jobmanager.files-interval: 100 ms`;

const OWN_ACCOUNTS =
  'mount --bind passwd /etc/passwd && mount --bind group /etc/group && exec "$@"';

/** Writes the files in place, because the master has mounted them. */
function setAccounts(host: FilesHost, accounts: Record<string, number>): Promise<string> {
  const words = Object.entries(accounts).map(([name, id]) => `${name}:x:${id}`).join(" ");
  return host.sh(`{ cat /etc/passwd; printf '%s:0::/:/bin/false\\n' ${words}; } >passwd
    { cat /etc/group; printf '%s:\\n' ${words}; } >group`);
}

fullTest("a renewed certificate keeps its link in a switchover", async () => {
  await using cluster = await filesCluster(() => CONF);
  const { a, b } = cluster;
  await a.sh(`mkdir -p data/archive data/live; echo first >data/archive/1
    ln -s ../archive/1 data/live/cert`);
  await a.start("leader");
  await b.start("standby");
  await a.sh(
    "echo second >data/archive/2; chmod u+s data/archive/1; ln -sfn ../archive/2 data/live/cert",
  );
  await until(
    () => a.home.run("status"),
    ({ text }) => /archive\/1 has the set-user-ID bit/.test(text),
  );
  await a.cli("switchover");
  assert.equal(await b.sh("readlink data/live/cert; cat data/live/cert"), "../archive/2\nsecond");
  await b.cli("state restore last --to copy");
  assert.equal(await b.sh("cat copy/data/live/cert"), "second");
});

Deno.test("a key stays with its account", { ignore: Deno.uid() !== 0 }, async (t) => {
  await using cluster = await filesCluster(() => CONF);
  const { a, b } = cluster;
  const prefix = ["unshare", "--mount", "sh", "-c", OWN_ACCOUNTS, "sh"];
  const acl = (id: number) => `u::6,u:${id}:4,g::0,m::4,o::0`;
  const keyOf = async (host: FilesHost) =>
    `${await host.sh("stat -c %u:%g data/key")} ${readAcl(`${host.home.homeDir}/data/key`)}`;
  await setAccounts(a, { shop: 40001, blog: 40002, wiki: 40003 });
  await setAccounts(b, { blog: 40001 });
  await a.sh("mkdir data; echo secret >data/key; chown 40001:40001 data/key");
  setAcl(`${a.home.homeDir}/data/key`, acl(40002));
  await a.start("leader", prefix);
  await b.start("standby", prefix);

  await t.step("a standby without the account refuses a planned move", async () => {
    await b.until(({ stateAccess }) => stateAccess?.files?.kind === "permissions");
    assert.match(await a.cli("status", 1), /lacks the user shop and the group shop/);
    assert.match(await a.cli("switchover", 1), /lacks the user shop/);
  });

  await t.step("it does so also for an account that only the last save has", async () => {
    await setAccounts(b, { blog: 40001, shop: 40002 });
    await b.until(({ stateAccess }) => stateAccess?.files === undefined);
    await a.sh("touch data/new; chown 40003 data/new");
    const { code, text } = await a.home.run("switchover");
    assert.ok(code !== 0 && text.includes("lacks the user wiki"), text);
    await a.until(({ role }) => role === "leader");
    await a.sh("rm data/new");
  });

  await t.step("owners and ACLs get the IDs of the new leader", async () => {
    await b.stop();
    await b.start("standby", prefix);
    await until(() => a.home.run("switchover"), ({ code }) => code === 0);
    assert.equal(await keyOf(b), `40002:40002 ${acl(40001)}`);
  });

  await t.step("in a failover, root gets the file of a missing account", async () => {
    await setAccounts(a, { wiki: 40001, blog: 40002 });
    await b.stop();
    await a.until(({ role }) => role === "leader");
    assert.equal(await keyOf(a), `0:0 ${acl(40002)}`);
    assert.match(a.process!.text, /restored with other permissions.*lacks the user shop/);
  });
});

Deno.test("a file system without ACLs is reported, and grants the group no more", {
  ignore: Deno.uid() !== 0,
}, async () => {
  await using cluster = await filesCluster(() =>
    `${CONF}\nmasterd.jobmanager.command: sh -c 'stat -c %a data/key >mode; exec sleep 600'`
  );
  const { a, b } = cluster;
  await a.sh("mkdir data; echo secret >data/key");
  setAcl(`${a.home.homeDir}/data/key`, "u::6,u:1:6,g::0,m::6,o::0");
  await a.start("leader");
  const script = 'mkdir data && mount -t ramfs none data && exec "$@"';
  await b.start("standby", ["unshare", "--mount", "sh", "-c", script, "sh"]);
  await b.until(({ stateAccess }) => stateAccess?.files?.problem.includes("has no ACLs"));
  await a.stop();
  assert.equal(await until(() => b.sh("cat mode || true"), (mode) => mode !== ""), "600");
});
