import assert from "node:assert/strict";
import { loadConfiguration } from "../../../../src/config/read_configuration.ts";
import { unlistHost } from "../../../../src/hosts/removal/host_lists.ts";
import { planRemoval, witnessNote } from "../../../../src/hosts/removal/plan.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

const FILES = {
  "flink-conf.yaml":
    "high-availability: zookeeper\nhigh-availability.zookeeper.quorum: localhost:2181\nhigh-availability.storageDir: /srv\n",
  "masters": "# ours\nann@[2001:db8::1]:8081 ssh-port=2222 priority=3\n192.0.2.20:8081 # last\n",
  "workers": "/rack/[2001:db8:0::1]\n192.0.2.20\n",
  "zoo.cfg": "server.1=[2001:db8::1]:2888:3888\n",
};

Deno.test("a removal deletes only the lines of its host, keeps its login, and spares the last master", async () => {
  await using stack = new AsyncDisposableStack();
  const confDir = stack.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  for (const [name, text] of Object.entries(FILES)) {
    await Deno.writeTextFile(`${confDir}/${name}`, text);
  }
  const installation = { confDir, homeDir: confDir, version: "", properties: [], environment: {} };
  const { configuration } = await loadConfiguration({ ...installation, dynamicProperties: [] });
  const plan = (host: string) =>
    planRemoval({ host }, configuration, { installation, signal: testTimeout() });
  const read = (name: string): string => Deno.readTextFileSync(`${confDir}/${name}`);

  for (const isListed of [true, false]) {
    const removal = await plan("2001:DB8::1");
    assert.deepEqual(
      [removal.isListed, removal.host.user, removal.others.length],
      [isListed, "ann", 1],
    );
    assert.match(witnessNote(removal).join(), /first add hosts.*add-host NEW --replace/);
    await unlistHost(removal, { confDir });
    assert.equal(read("masters"), "# ours\n192.0.2.20:8081 # last\n");
    assert.equal(read("workers"), "192.0.2.20\n");
    assert.match(read("witnesses"), /^(#.*\n)+ann@\[2001:db8::1\] ssh-port=2222\n$/);
  }
  await assert.rejects(plan("192.0.2.20"), /has the last master/);
});
