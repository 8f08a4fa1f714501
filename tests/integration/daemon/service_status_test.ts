import assert from "node:assert/strict";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { runStatus, workerCluster } from "../../support/daemons/status.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";

Deno.test("a leader survives a hang-up, names its program, and the history includes its slow stop", async () => {
  const script = "trap 'sleep 1; exit' TERM; while :; do sleep 0.1; done # secret";
  await using cluster = await workerCluster({
    conf: `masterd.jobmanager.command: ${JSON.stringify(["/bin/sh", "-c", script])}\n`,
    sessionTimeout: "10 s",
  });
  const { leader } = await cluster.start();
  for (const signal of ["SIGHUP", "SIGUSR2"] as const) {
    leader.signal(signal);
    await leader.waitForLine(`signal=${signal}`);
  }
  const { out } = await runStatus(cluster, "--wait", "60");
  assert.match(out[0]!, /^The service is up on .* \(program: sh\)$/);
  assert.ok(out.at(-1)!.includes(`${cluster.names[0]} leads`));
  assert.ok(
    out.some((line) => line.startsWith("program: sh (PID ")) &&
      out.includes(`${cluster.server.address}  standalone`),
    out.join("\n"),
  );
  const document = await cluster.document(cluster.ports[1]);
  assert.equal(document.program, "sh");
  assert.doesNotMatch(JSON.stringify([document, out]), /secret/);

  const startedAt = performance.now();
  assert.equal((await cluster.home.run("switchover")).code, 0);
  const { history } = await until(
    () => cluster.document(cluster.ports[1]),
    ({ history }) => history.length === 2,
  );
  const gapMs = history[0]!.gapMs!;
  assert.ok(gapMs >= 1000 && gapMs < performance.now() - startedAt, `${gapMs} ms`);
});

const HIDE_PROCESSES = [
  "--mount",
  "sh",
  "-c",
  'mount -t proc -o hidepid=invisible proc /proc && exec "$@"',
  "sh",
];

fullTest("doctor names the sandbox of a failing check, and says since when the service is down", {
  ignore: !new Deno.Command("unshare", { args: [...HIDE_PROCESSES, "true"] }).outputSync().success,
}, async () => {
  await using cluster = await twoMasters(EXPIRING);
  const [a] = cluster.masters;
  await Deno.writeTextFile(`${a.home.homeDir}/conf/masters`, `localhost:${a.port}\n`);
  await a.configure(
    'masterd.jobmanager.command: sleep 999\nmasterd.jobmanager.check: "exec: false"',
  );
  a.start(["unshare", ...HIDE_PROCESSES]);
  const says = (pattern: RegExp) =>
    until(() => a.home.run("doctor"), ({ text }) => pattern.test(text));
  await a.becomes("leader");
  await says(/^The service is degraded on .*fails its host check.*ProtectProc/s);
  await a.link.setMode("drop");
  await until(() => a.status(), ({ lastService }) => lastService !== undefined);
  await says(/^The service has been down since \S+: .* given up leadership/);
});
