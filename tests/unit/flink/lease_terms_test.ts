import assert from "node:assert/strict";
import type { Application } from "../../../src/flink/application.ts";
import type { FlinkKind } from "../../../src/flink/distribution.ts";
import { Launch } from "../../../src/flink/launch.ts";
import { whyNoLease } from "../../../src/flink/lease_terms.ts";
import { warningsOf } from "../../../src/flink/review.ts";
import { localHost } from "../../../src/hosts/host.ts";
import { flinkWith } from "./installation.ts";

const TOLERATE = "high-availability.zookeeper.client.tolerate-suspended-connections";
const ENSEMBLE = "high-availability.zookeeper.quorum: a:2181,b:2181,c:2181";

async function onTwoHosts(settings: readonly string[], version?: string) {
  await using flink = await flinkWith(settings, { version });
  const both = { ...flink, jobManagers: ["a", "b"].map((host) => ({ host, port: 8081 })) };
  const launch = (kind: FlinkKind) =>
    new Launch(
      { kind, host: localHost("localhost"), instance: 0 },
      { flink: both, sessionFile: "session" },
    );
  return { flink: both, jobManager: launch("jobmanager"), taskManager: launch("taskmanager") };
}

Deno.test("a JobManager tolerates suspended connections only with a lease", async () => {
  const { jobManager } = await onTwoHosts([]);
  assert.equal(jobManager.leaseMs, 8000);
  assert.equal(jobManager.relay()?.hasLease, true);
  assert.ok(jobManager.argv({ resourceId: null }).includes(`${TOLERATE}=true`));
  const application = { arguments: [`-D${TOLERATE}=true`] } as unknown as Application;
  assert.equal(jobManager.relay(application)?.hasLease, false);
  assert.ok(!jobManager.argv({ application, resourceId: null }).includes(`${TOLERATE}=true`));
});

Deno.test("there is no lease where it would be unsafe or useless, and a warning says why", async () => {
  const kerberos = [
    "security.kerberos.login.contexts: Client",
    "security.kerberos.login.keytab: /k",
  ];
  const cases: [RegExp, string[], string?][] = [
    [/tolerate-suspended-connections is false/, [`${TOLERATE}: FALSE`]],
    [/encrypt/, ["env.java.opts.all: -Dzookeeper.client.secure=true"]],
    [/Kerberos/, kerberos],
    [/before 1.18/, [], "1.17.2"],
    [/session timeout/, ["high-availability.zookeeper.client.session-timeout: 9 s"]],
  ];
  for (const [reason, settings, version] of cases) {
    const { flink, jobManager } = await onTwoHosts(
      ["masterd.flink.lease: 9 s", ...settings],
      version,
    );
    assert.match(
      warningsOf(flink).find(({ key }) => key === "masterd.flink.lease")!.message,
      reason,
    );
    assert.equal(jobManager.leaseMs, undefined);
    assert.ok(!jobManager.relay()?.hasLease);
    assert.ok(!jobManager.argv({ resourceId: null }).includes(`${TOLERATE}=true`));
  }
  assert.match(whyNoLease((await onTwoHosts(["masterd.flink.lease: 0"])).flink)!, /turned off/);
  await assert.rejects(onTwoHosts(["masterd.flink.lease: 1 s"]), /masterd.flink.lease/);
});

Deno.test("a TaskManager gets a relay only to leave the server of a lost host", async () => {
  const { taskManager } = await onTwoHosts([ENSEMBLE]);
  const { hasLease, silenceLimitMs } = taskManager.relay()!;
  assert.deepEqual([hasLease, silenceLimitMs], [false, 8000]);
  assert.ok(taskManager.argv({ resourceId: "id" }).includes(`${TOLERATE}=true`));
  for (
    const settings of [
      [],
      [ENSEMBLE, `${TOLERATE}: false`],
      [ENSEMBLE, "masterd.zookeeper.tls.enabled: true"],
    ]
  ) {
    assert.equal((await onTwoHosts(settings)).taskManager.relay(), undefined);
  }
});
