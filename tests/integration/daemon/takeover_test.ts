import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import { EXPIRING, type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const FAILSAFE = ["-D", "masterd.failsafe=true"];
const COMMAND = `masterd.jobmanager.command: ["sh", "-c", ` +
  `"echo $MASTERD_EPOCH $MASTERD_STATE_URL $(cat $MASTERD_STATE_TOKEN_FILE) >>starts; exec sleep 600"]`;

/** Repeats the command if a busy master has not answered its survey. */
function takeOver({ home }: TestMaster): Promise<{ code: number; text: string }> {
  return until(() => home.run("takeover", "--force"), ({ code }) => code !== 69);
}

Deno.test("takeover --force serves without ZooKeeper, until that elects the master", async () => {
  await using cluster = await twoMasters(EXPIRING);
  const [master] = cluster.masters;
  const { home, link, port } = master;
  const start = async (index: number): Promise<string[]> => {
    const read = async () => (await Deno.readTextFile(`${home.homeDir}/starts`)).split("\n")[index];
    return (await until(read, Boolean))!.split(" ");
  };
  await master.configure(COMMAND);
  await link.setMode("refuse");
  master.start([], ...FAILSAFE);
  const unconfirmed = await home.run("takeover");
  assert.equal(unconfirmed.code, 1);
  assert.match(unconfirmed.text, /add --force. Two copies run if/);
  await until(() => master.status(), ({ role }) => role === "standby");
  const unproved = {
    method: "POST",
    body: { secret: "x", by: "ann" },
    signal: testTimeout(),
  } as const;
  assert.equal((await call(`http://localhost:${port}/api/v1/takeover`, unproved)).status, 403);

  const { code, text } = await takeOver(master);
  assert.equal(code, 0, text);
  assert.match(text, /leads without ZooKeeper.*Two copies run if/s);
  await master.says("takeover forced");
  assert.equal((await master.status()).failsafe?.kind, "forced");
  const [epoch, url, token] = await start(0);
  assert.equal(epoch, "0");
  assert.equal(
    (await call(`${url}/x`, { method: "GET", token, signal: testTimeout() })).status,
    503,
  );

  await link.setMode("pass");
  const [nextEpoch, nextUrl, nextToken] = await start(1);
  assert.ok(BigInt(nextEpoch!) > 0n);
  await master.becomes("leader");
  const read = { method: "GET", token: nextToken, signal: testTimeout() } as const;
  assert.equal((await call(`${nextUrl}/x`, read)).status, 404);
  const refused = await takeOver(master);
  assert.equal(refused.code, 1);
  assert.match(refused.text, /ZooKeeper has a quorum/);
  const both = /forced takeover ended\n.* first +forced takeover/;
  await until(() => home.run("history"), ({ text }) => both.test(text));
});
