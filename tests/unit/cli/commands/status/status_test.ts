import assert from "node:assert/strict";
import { PlainHttpServer } from "../../../../support/plain_http_server.ts";
import { MasterdHome } from "../../../../support/daemons/masterd_home.ts";
import { freePort } from "../../../../support/ports.ts";
import { runWith } from "../../../../support/command_line.ts";

const NO_MASTER =
  /^masterd: critical: No master is running: localhost:\d+ does not answer \(Connection refused\)$/;

/** The status of a master without high availability. */
function document(role: string, workerHosts: readonly string[]): string {
  return JSON.stringify({
    node: { host: "localhost", webuiPort: 8081, rpcPort: 1, pid: 42, version: "0", startedAt: "" },
    clusterId: "/default",
    role,
    leader: { address: "http://localhost:8081", leaderSessionId: "0", epoch: "0", own: true },
    connection: { kind: "none" },
    workers: workerHosts.map((host) => ({ host })),
  });
}

function run(port: number, ...words: string[]) {
  const text = `jobmanager.rpc.address: localhost\nrest.port: ${port}\n`;
  return runWith({ "flink-conf.yaml": text, workers: "localhost\n" }, ["status", ...words]);
}

function serve(answer: () => string): PlainHttpServer {
  return PlainHttpServer.start(() => Promise.resolve({ status: 200, body: answer() }));
}

Deno.test("status shows a master without high availability and its workers", async () => {
  await using server = serve(() => document("leader", ["127.0.0.1"]));
  const { code, out, errors } = await run(server.port);
  assert.deepEqual([code, errors], [0, []]);
  assert.match(out[4]!, new RegExp(`^localhost:${server.port} +leader +0 +none +42 +0$`));
  assert.equal(
    out.at(-1),
    `cluster /default: localhost:${server.port} leads (epoch 0); workers: 1 registered, 1 expected`,
  );
});

Deno.test("status reports each missing daemon on a line, exit code 1", async () => {
  await using server = serve(() => document("leader", []));
  const { code, errors } = await run(server.port);
  assert.deepEqual(
    [code, errors],
    [1, ["masterd: warning: worker host localhost: its worker is not registered"]],
  );
});

Deno.test("status exits with 69 if no daemon answers", async () => {
  const { code, errors } = await run(freePort());
  assert.equal(code, 69);
  assert.match(errors[0]!, NO_MASTER);
});

Deno.test("status --wait repeats until the cluster is healthy", async () => {
  let looks = 0;
  await using server = serve(() => document("leader", looks++ === 0 ? [] : ["localhost"]));
  assert.equal((await run(server.port, "--wait", "60")).code, 0);
  assert.equal(looks, 2);
});

Deno.test("status --wait exits with 75 at its timeout, and reports what is missing", async () => {
  const { code, out, errors } = await run(freePort(), "--wait", "0.01");
  assert.equal(code, 75);
  assert.match(out[4]!, /^localhost:\d+ +unreachable /);
  assert.match(errors[0]!, NO_MASTER);
  assert.equal(errors.at(-1), "masterd: there are still problems after 0.01 s");
});

Deno.test("status --roles prints only roles, even if workers are missing", async () => {
  await using server = serve(() => document("leader", []));
  const { code, out, errors } = await run(server.port, "--roles");
  assert.deepEqual([code, out, errors], [0, [`localhost\t${server.port}\tleader`], []]);
});

Deno.test("status --json prints one document and no text", async () => {
  await using server = serve(() => document("starting", []));
  const { code, out, errors } = await run(server.port, "--json");
  assert.deepEqual([code, errors, out.length], [1, [], 1]);
  const { masters, problems } = JSON.parse(out[0]!);
  assert.equal(masters[0].role, "starting");
  assert.deepEqual(problems.map(({ kind }: { kind: string }) => kind), [
    "no-leader",
    "master-not-ready",
    "workers-unknown",
  ]);
});

Deno.test("status reports a configuration error before it contacts any daemon", async () => {
  const { code, errors } = await runWith({ "flink-conf.yaml": "", workers: "w:1\n" }, ["status"]);
  assert.equal(code, 78);
  assert.match(errors[0]!, /^conf\/workers:1: /);
});

Deno.test("status --watch cannot be combined with --wait or --roles", async () => {
  for (const words of [["--wait", "1"], ["--roles"]]) {
    assert.equal((await run(freePort(), "--watch", ...words)).code, 64);
  }
});

Deno.test("status refuses an invalid timeout", async () => {
  assert.equal((await run(freePort(), "--wait", "soon")).code, 64);
});

Deno.test("status prints its findings directly below the first line", async () => {
  await using server = serve(() => document("leader", []));
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `jobmanager.rpc.address: localhost\nrest.port: ${server.port}\n`,
    "conf/workers": "localhost\n",
  });
  const { out } = await home.startBy(["sh", "-c", 'exec "$@" 2>&1', "sh"], "status").output();
  assert.match(
    out.join("\n"),
    /^The service is up .*\nmasterd: warning: worker host .*\nfailover: .*\n\nMASTER /,
  );
});
