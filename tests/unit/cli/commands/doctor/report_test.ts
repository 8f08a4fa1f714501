import assert from "node:assert/strict";
import {
  diagnosisJson,
  formatDiagnosis,
  isWell,
} from "../../../../../src/cli/commands/doctor/report.ts";
import { COLORED, PLAIN } from "../../../../../src/base/text/style.ts";
import type { ServerMode } from "../../../../../src/diagnosis/ensemble/server_state.ts";
import { diagnose } from "../../../../../src/diagnosis/rules/diagnosis.ts";
import type { Finding, Severity } from "../../../../../src/diagnosis/rules/finding.ts";
import { cluster, SERVER } from "../../../../support/examples/snapshots.ts";

function finding(severity: Severity, advice: string | null = "do it"): Finding {
  return { name: `a-${severity}`, severity, sentence: `it is ${severity}`, advice };
}

const ILL = {
  snapshot: cluster({ servers: [SERVER] }),
  findings: [finding("critical"), finding("warning", null)],
  candidate: finding("ok", null),
};

Deno.test("formatDiagnosis() prints the service, the candidate, then each finding with advice", () => {
  assert.equal(
    formatDiagnosis(ILL, PLAIN),
    "The service is up on a:8081\n" +
      "ok: it is ok\ncritical: it is critical\n  what to do: do it\nwarning: it is warning\n" +
      "failover: If the host of a:8081 fails, b:8081 can take over",
  );
  const colored = formatDiagnosis(ILL, COLORED);
  assert.ok(colored.includes(`${COLORED.bad("critical")}: it is critical`));
});

Deno.test("formatDiagnosis() names the servers of an ensemble whose version can lose writes", () => {
  const notes = (mode: ServerMode, ...versions: string[]): string[] => {
    const servers = versions.map((version, index) => (
      { name: `z${index}:2181`, state: { kind: "serving" as const, mode, version } }
    ));
    const text = formatDiagnosis({ ...ILL, snapshot: { ...cluster(), servers } }, PLAIN);
    return text.match(/(?<=^note: ZooKeeper ).*(?= can lose state)/gm) ?? [];
  };
  assert.deepEqual(notes("follower", "3.8.0", "3.9.4", "3.8.0"), ["3.8.0 at z0:2181 and z2:2181"]);
  for (const version of ["3.5.10", "3.7.2", "3.8.3", "3.9.0", "3.9.1", "3.9.3"]) {
    assert.deepEqual(notes("leader", version), [`${version} at z0:2181`]);
  }
  assert.equal(notes("follower", "3.8.4", "3.8.10", "3.9.2").length, 3);
  assert.deepEqual(notes("follower", "3.9.4", "3.9.30", "3.10.0"), []);
  assert.deepEqual(notes("standalone", "3.8.0"), []);
});

Deno.test("isWell() is true only without problems, including those of the named master", () => {
  const well = { snapshot: cluster(), findings: [finding("ok")], candidate: undefined };
  assert.ok(isWell(well));
  assert.ok(!isWell(ILL));
  assert.ok(!isWell({ ...well, candidate: finding("warning") }));
});

Deno.test("diagnosisJson() contains the verdict, all findings and the facts", () => {
  const { isWell, verdict: first, findings, prospect, facts } = JSON.parse(diagnosisJson(ILL));
  assert.deepEqual([isWell, first, findings.length], [false, ILL.findings[0], 2]);
  assert.deepEqual([prospect, facts.clusterId], [ILL.candidate, "/cluster_one"]);
});

Deno.test("both formats name omitted checks, and do not say that all is well without a limit", () => {
  const snapshot = cluster({ servers: [SERVER], omissions: ["the clock was not checked"] });
  const report = { snapshot, findings: diagnose(snapshot), candidate: undefined };
  const text = formatDiagnosis(report, PLAIN);
  assert.match(text, /^ok: All is well as far as it was checked \(see the notes\): a:8081/m);
  assert.match(text, /^note: the clock was not checked$/m);
  const { verdict, notes } = JSON.parse(diagnosisJson(report));
  assert.match(verdict.sentence, /as far as it was checked/);
  assert.deepEqual(notes, snapshot.omissions);
});
