import assert from "node:assert/strict";
import { HiddenOutput } from "../../../../src/diagnosis/collect/hidden_output.ts";
import { collectOutputs } from "../../../../src/diagnosis/collect/program_output.ts";
import { EmbeddedServer } from "../../../support/embedded_server.ts";
import { testConfiguration } from "../../../support/examples/configuration.ts";
import { cluster, UNREACHABLE, withStandby } from "../../../support/examples/snapshots.ts";
import { testTimeout } from "../../../support/test_timeout.ts";

const FAILING = cluster(withStandby({ validationProblem: "its output: [hidden 5f0c21ab]" }));

function configurationFor(quorum: string) {
  const configuration = testConfiguration();
  return { ...configuration, zookeeper: { ...configuration.zookeeper, quorum } };
}

Deno.test("collectOutputs() names each output that it cannot fetch, and the reason", async () => {
  await using server = await EmbeddedServer.start();
  for (
    const [snapshot, quorum, reason] of [
      [FAILING, server.address, /not registered/],
      [FAILING, "", /Cannot read server/],
      [{ ...FAILING, election: UNREACHABLE }, server.address, /needs ZooKeeper/],
    ] as const
  ) {
    const options = { configuration: configurationFor(quorum), signal: testTimeout() };
    const { outputs, notes } = await collectOutputs(snapshot, options);
    assert.deepEqual([outputs, notes.length], [[], 1]);
    assert.match(notes[0]!, /^the output of the validation on b:8081 was not fetched/);
    assert.match(notes[0]!, reason);
  }
});

Deno.test("HiddenOutput says why a reference remains", async () => {
  const hidden = new HiddenOutput(configurationFor(""));
  const options = { signal: testTimeout() };
  const { localServerNotes } = await hidden.reveal(FAILING, options);
  assert.match(`${localServerNotes}`, /\[hidden \.\.\.\] was not fetched \(.*Cannot read server/);
  assert.equal((await hidden.reveal(cluster(), options)).localServerNotes, undefined);
});
