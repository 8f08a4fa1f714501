import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { encodeClaim, readClaims } from "../../../src/election/claims.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { Installation } from "../../support/command_line.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

Deno.test("an operator settles claims without a leader, unless their master answers", async () => {
  const signal = AbortSignal.timeout(120_000);
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  await using zk = await connect(server.address, { signal });
  // The answer of the claim's master to a question that is signed without its tokens.
  let status = 403;
  await using master = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => Response.json({ error: "no" }, { status }),
  );
  const participant = `127.0.0.1:${master.addr.port}`;
  await using home = await Installation.create({
    "flink-conf.yaml": [
      "high-availability: zookeeper",
      `high-availability.zookeeper.quorum: ${server.address}`,
      "high-availability.cluster-id: /one",
      "high-availability.storageDir: state",
      "masterd.jobmanager.fence-agent: /bin/true",
    ].join("\n"),
    "masters": participant,
    "workers": "",
  });
  const { claims, audit } = electionLayout("/flink/one");
  await zk.createPath(`${claims}/unreadable`, { signal });
  const claim = encodeClaim({ participant, memberId: "host/1" });
  await zk.create(`${claims}/first`, claim, { signal });
  const expect = async (
    line: string,
    expected: { code: number; open: number },
  ): Promise<string> => {
    const result = await home.run(line.split(" "));
    const open =
      (await readClaims(zk, claims, { signal })).filter((one) => !one.claim.settledBy).length;
    assert.deepEqual({ code: result.code, open }, expected, JSON.stringify(result));
    return JSON.stringify(result);
  };
  assert.match(
    await expect("maintenance on 127.0.0.1 --force", { code: 1, open: 2 }),
    /fence confirm 127.0.0.1 --force/,
  );
  assert.match(await expect("fence confirm 127.0.0.1 --force", { code: 1, open: 2 }), /answers/);
  await expect("fence confirm mistyped --force", { code: 1, open: 2 });
  await expect("fence confirm unknown", { code: 1, open: 2 });
  await expect("fence confirm unknown --force", { code: 0, open: 1 });
  assert.equal((await zk.getChildren(audit, { signal })).children.length, 2);
  await expect("reset-failsafe --force", { code: 0, open: 1 });

  status = 409; // Another host has the address.
  await expect(`fence confirm ${participant} --force`, { code: 0, open: 0 });
  await zk.create(`${claims}/second`, claim, { signal });
  await expect("reset-failsafe", { code: 0, open: 1 });
  await expect("reset-failsafe --force", { code: 0, open: 0 });
});
