import assert from "node:assert/strict";
import { withOcfSettings } from "../../../../src/hosts/init/ocf_settings.ts";
import { type ClusterRequest, planCluster } from "../../../../src/hosts/init/plan.ts";

const UNITS = ["masterd.jobmanager.units", "ocf@a app ocf@b.service"] as const;
const READY = ["masterd.jobmanager.ready", "80"] as const;

/** The flink-conf.yaml of init. */
function written(settings: ClusterRequest["settings"], previous?: string): string {
  const textOf = (request: ClusterRequest): string => planCluster(request)["flink-conf.yaml"];
  const request = { masters: [], workers: [], clientPort: 2181, settings, previous };
  return textOf(withOcfSettings(request, (one) => textOf(one) === previous));
}

Deno.test("init chooses the health check and the times for OCF resources, unless they are given", () => {
  const text = written([UNITS]);
  assert.match(text, /ready: "exec: \/usr\/local\/sbin\/ocf-run monitor a b"$/m);
  assert.match(text, /health-timeout: 20 s\n.*after-stop-timeout: 10 s$/m);
  assert.equal(written([UNITS], text), text);
  assert.match(written([[UNITS[0], "ocf@c"]], text), /monitor c"$/m);
  const given = written([UNITS, READY, ["masterd.jobmanager.after-stop-timeout", "4 s"]]);
  assert.deepEqual(given.match(/(ready|after-stop-timeout): .*/g), [
    "ready: 80",
    "after-stop-timeout: 4 s",
  ]);
  assert.doesNotMatch(written([[UNITS[0], "app"]]), /ready|health-timeout/);
});

Deno.test("A repeated init keeps the settings of resources that 0.7.0 has set up", () => {
  const old = planCluster({
    masters: [],
    workers: [],
    clientPort: 2181,
    settings: [UNITS],
  })["flink-conf.yaml"];
  assert.equal(written([UNITS], old), old);
  assert.doesNotMatch(written([[UNITS[0], "ocf@c"]], old), /ready|health-timeout|after-stop/);
});
