import assert from "node:assert/strict";
import { connect, CREATOR_ACL, digestAuthentication, OPEN_ACL } from "#zookeeper";
import { type PowerOff, powerOffList } from "../../../src/election/fence_records.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";
import { fullTest } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";

/** It refuses connections, so its host reacts. */
const OTHER = "127.0.0.2";

/** The device says what the file that its plug names contains. */
const AGENT = `#!/bin/sh
options="$(cat)"
case "$options" in action=metadata*) exit 1 ;; esac
case "$(cat "\${options##*plug=}")" in on) exit 0 ;; off) echo 'Status: OFF'; exit 2 ;; *) exit 1 ;; esac
`;

async function write({ home }: TestMaster, name: string, text: string): Promise<void> {
  await Deno.mkdir(`${home.homeDir}/conf/fence`, { recursive: true });
  await Deno.writeTextFile(`${home.homeDir}/conf/${name}`, text, { mode: 0o700 });
}

fullTest(
  "masters find the device of a new master without a reload, and tell each other that it is wrong",
  async () => {
    await using cluster = await twoMasters();
    const { masters, masters: [a, b], shared } = cluster;
    const deviceOf = async (master: TestMaster) =>
      (await master.status()).fencing?.devices.find(({ host }) => host === OTHER);
    await Deno.writeTextFile(`${shared}/agent`, AGENT, { mode: 0o755 });
    for (const master of masters) {
      await master.configure(`masterd.jobmanager.fence-agent: ${shared}/agent`);
      await write(master, "fence/localhost", "plug=own\n");
      master.start();
      await until(() => master.status(), ({ fencing }) => fencing !== undefined);
    }

    // Only the agent of a gets an answer.
    await write(a, "fence/power", "off");
    const list = masters.map(({ port }) => `localhost:${port}\n`).join("");
    for (const master of masters) {
      await write(master, `fence/${OTHER}`, "plug=power\n");
      await write(master, "masters", `${list}${OTHER}:${a.port}\n`);
    }
    await until(() => deviceOf(b), (device) => device?.lossNeeds === "operator");
    await a.process.stop();
    await b.process.stop();
    b.start();
    await until(() => deviceOf(b), (device) => device?.lossNeeds === "operator");

    await write(b, "fence/other", "on");
    await write(b, `fence/${OTHER}`, "plug=other\n");
    await until(() => deviceOf(b), (device) => device !== undefined && !device.problem);
    await Deno.remove(`${b.home.homeDir}/conf/fence/${OTHER}`);
    await until(() => deviceOf(b), (device) => /no such file/.test(device?.problem ?? ""));
  },
);

Deno.test("the list of power-offs keeps concurrent entries, and is missing for another login", async () => {
  await using server = await ZooKeeperServer.startQuick();
  const signal = testTimeout();
  const authentications = [digestAuthentication("bob", "secret")];
  await using owner = await connect(server.address, { authentications, signal });
  await using other = await connect(server.address, { signal });
  const place = { root: "/a/b", namespace: "/a/b/c" };
  const [open, restricted] = [
    powerOffList({ ...place, acl: "open" }, OPEN_ACL),
    powerOffList({ ...place, acl: "creator" }, CREATOR_ACL),
  ];
  const add = (bootId: string) => (all: PowerOff[]): PowerOff[] => [
    {
      bootId,
      participant: "a:1",
      memberId: "a/",
      device: "d",
      machine: "m",
      zxid: "1",
      wasOn: true,
    },
    ...all,
  ];
  const ids = ["1", "2", "3", "4"];
  await Promise.all(
    ids.map((id, index) => open.update(index % 2 ? owner : other, add(id), signal)),
  );
  assert.deepEqual((await open.read(other, { signal }))!.map(({ bootId }) => bootId).sort(), ids);
  assert.ok(other.seenZxid >= (await other.exists("/a/b/masterd-power-offs"))!.czxid);

  assert.equal((await restricted.update(owner, add("5"), signal))!.length, 1);
  assert.equal(await restricted.update(other, add("6"), signal), undefined);
  assert.equal(await restricted.read(other, { watch() {}, signal }), undefined);
});
