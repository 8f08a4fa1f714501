import assert from "node:assert/strict";
import { until } from "../../../support/until.ts";
import { PUBLISHED } from "../../../support/daemons/masterd_home.ts";
import { workerCluster } from "../../../support/daemons/status.ts";
import { doctor, doctorFinds, namesOf } from "../../../support/daemons/doctor.ts";

const CHECK = "exec: sh -c 'test -e recovered || { echo still recovering >&2; exit 1; }'";

Deno.test("doctor explains a slow start, and a reload extends it", async () => {
  await using cluster = await workerCluster({
    conf: `masterd.jobmanager.command: sleep 1000
masterd.jobmanager.ready: "${CHECK}"
masterd.jobmanager.ready-timeout: 40 s
`,
  });
  const { home, ports } = cluster;
  await Deno.writeTextFile(`${home.homeDir}/conf/workers`, "");
  const first = cluster.master(ports[0], "-D", "masterd.jobmanager.ready-timeout=1 s");
  await first.waitForLine((line) => /not ready in time.*its output: still recovering/.test(line));
  // While it is alone, it keeps trying.
  await first.waitForLine("no standby could serve");
  const second = cluster.master(ports[1]);
  await first.waitForLine("gave up leadership");
  const { verdict: failing } = await doctorFinds(cluster, "command-failing");
  assert.match(failing.sentence, /ready-timeout; last check: .* still recovering\)$/);

  await second.waitForLine("not ready after half of masterd.jobmanager.ready-timeout");
  const { verdict: slow } = await doctorFinds(cluster, "slow-start");
  assert.match(slow.sentence, /ready-timeout \(40 s\); last check: .* still recovering$/);
  for (const { advice } of [failing, slow]) {
    assert.match(advice!, /^If .* raise masterd.jobmanager.ready-timeout .* `masterd reload`/);
  }
  const file = `${home.homeDir}/conf/flink-conf.yaml`;
  await Deno.writeTextFile(file, (await Deno.readTextFile(file)).replace("40 s", "1 h"));
  const { code, text } = await home.run("reload");
  assert.equal(code, 0, text);
  assert.match(text, new RegExp(`${second.pid} +applied: masterd.jobmanager.ready-timeout`));
  await until(() => doctor(cluster), (found) => !namesOf(found).includes("slow-start"));

  await Deno.writeTextFile(`${home.homeDir}/recovered`, "");
  await second.waitForLine(PUBLISHED);
  assert.doesNotMatch(second.text, /command ended/);
});
