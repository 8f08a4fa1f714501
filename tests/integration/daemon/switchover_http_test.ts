import assert from "node:assert/strict";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import { checkAnswer } from "../../support/http/openapi.ts";
import { stateCluster, TOKEN } from "../../support/daemons/state_api.ts";

const PATH = "/api/v1/switchover";

/** Requests a switchover from a master and checks the response against openapi.yaml. */
async function ask(port: number, init: { token?: string; body?: unknown }) {
  const { token, body } = init;
  const response = await fetch(`http://localhost:${port}${PATH}`, {
    method: "POST",
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    body: body === undefined ? undefined : JSON.stringify(body),
  });
  await checkAnswer(`POST ${PATH}`, response.clone());
  return { status: response.status, body: await response.json() };
}

async function clusterOf(port: number): Promise<ClusterDocument> {
  return await (await fetch(`http://localhost:${port}/api/v1/cluster`)).json();
}

Deno.test("any master accepts a switchover request over HTTP, but only with the token", async () => {
  await using cluster = await stateCluster();
  const [first, second] = cluster.ports;
  cluster.master(first);
  await cluster.untilStatus(first, ({ role }) => role === "leader");
  cluster.master(second);
  await cluster.untilStatus(second, ({ role }) => role === "standby");
  assert.equal((await clusterOf(second)).switchover, true);

  assert.equal((await ask(first, {})).status, 401);
  assert.equal((await ask(second, { token: `${TOKEN}x` })).status, 401);
  const unknown = await ask(first, { token: TOKEN, body: { to: "localhost:9" } });
  assert.equal(unknown.status, 409);
  assert.match(unknown.body.message, /^localhost:9 is not a standby/);
  assert.equal((await ask(first, { token: TOKEN, body: { to: "a:b:c" } })).status, 400);
  assert.equal((await cluster.status(first)).role, "leader");

  // The request goes to the master that stops leading.
  const done = await ask(first, { token: TOKEN, body: { to: `localhost:${second}` } });
  assert.deepEqual([done.status, done.body.outcome], [200, "done"]);
  assert.match(done.body.message, /^switched over from localhost:\d+ \(epoch \d+\) to localhost:/);
  await cluster.untilStatus(second, ({ role }) => role === "leader");
  await cluster.untilStatus(first, ({ role }) => role === "standby");
  // Now the request goes to the master that takes over.
  assert.equal((await ask(first, { token: TOKEN })).status, 200);
  await cluster.untilStatus(first, ({ role }) => role === "leader");
});
