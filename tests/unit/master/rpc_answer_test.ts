import assert from "node:assert/strict";
import { rpcAnswer } from "../../../src/master/routes.ts";
import { AccessControl } from "../../../src/master/access/access_control.ts";
import { Tokens } from "../../../src/auth/tokens.ts";
import type { WorkerCalls } from "../../../src/api/worker_calls.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";

const STATE = "/rpc/v1/leaderships/current/state";
const TOKEN = "0123456789abcdef";
const WORKERS: WorkerCalls = {
  register: () => ({ kind: "full", limit: 1 }),
  heartbeat: () => ({ kind: "unknown" }),
  unregister: () => ({ kind: "alive" }),
};

function ask(
  options: { mode?: "none" | "zookeeper"; clusterToken?: string; token?: string },
  method: string,
  path: string,
): Promise<Response> {
  const { mode = "zookeeper", clusterToken, token } = options;
  const answer = rpcAnswer({
    configuration: testConfiguration({ mode: { kind: mode } }),
    workers: WORKERS,
    state: () => undefined,
    access: new AccessControl({
      tokenFile: clusterToken === undefined ? undefined : { tokens: new Tokens(clusterToken) },
      isCommandToken: () => false,
      audit: { record() {}, recordRepeated() {} },
    }),
  });
  const headers: HeadersInit = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return answer(new Request(`http://node.example${path}`, { method, headers }));
}

Deno.test("rpcAnswer() requires the cluster token from workers, if there is one", async () => {
  const path = "/rpc/v1/workers/w?leaderSessionId=s";
  assert.equal((await ask({}, "DELETE", path)).status, 204);
  assert.equal((await ask({ clusterToken: TOKEN }, "DELETE", path)).status, 401);
  assert.equal((await ask({ clusterToken: TOKEN, token: "d" }, "DELETE", path)).status, 401);
  assert.equal((await ask({ clusterToken: TOKEN, token: TOKEN }, "DELETE", path)).status, 204);
});

Deno.test("rpcAnswer() reports that there is no state without ZooKeeper", async () => {
  for (const [method, path] of [["GET", STATE], ["PUT", `${STATE}/a`]] as const) {
    const response = await ask({ mode: "none" }, method, path);
    assert.equal(response.status, 404);
    assert.match((await response.json()).error, /high-availability: zookeeper/);
  }
});

Deno.test("rpcAnswer() reports that the state is not ready yet", async () => {
  const response = await ask({}, "GET", STATE);
  assert.deepEqual([response.status, (await response.json()).kind], [503, "unavailable"]);
});
