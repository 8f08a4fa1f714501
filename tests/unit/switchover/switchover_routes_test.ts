import assert from "node:assert/strict";
import { answerBy } from "../../../src/net/http/server/router.ts";
import {
  type SwitchoverCalls,
  switchoverRoutes,
} from "../../../src/switchover/switchover_routes.ts";

/** Sends a request to a fake master that records the target and returns the given result. */
async function ask(
  init: { body?: string; headers?: Record<string, string>; method?: string },
  outcome: "done" | "refused" | "undone" = "done",
) {
  const asked: (string | undefined)[] = [];
  const calls: SwitchoverCalls = {
    switchOver: (to, _, { isForced }) => {
      asked.push(isForced ? `${to} by force` : to);
      return Promise.resolve({ outcome, message: "what became of it" });
    },
    issueTicket: () => "t",
  };
  // Like the request that a server receives.
  const length = { "content-length": String(init.body?.length ?? 0) };
  const headers = { ...init.headers, ...length };
  const url = "http://localhost/api/v1/switchover";
  const request = new Request(url, { method: "POST", ...init, headers });
  const response = await answerBy(switchoverRoutes(calls))(request);
  return { status: response.status, body: await response.json(), asked };
}

Deno.test("switchoverRoutes() starts a switchover to the named master, or to the next one", async () => {
  const named = await ask({ body: '{"to":"b:8082"}' });
  assert.deepEqual(named, {
    status: 200,
    body: { outcome: "done", message: "what became of it" },
    asked: ["b:8082"],
  });
  assert.deepEqual((await ask({ body: '{"to":"b","force":true}' })).asked, ["b by force"]);
  assert.equal((await ask({ body: '{"force":"no"}' })).status, 400);
  for (const body of ["{}", '{"force":false}', undefined]) {
    assert.deepEqual((await ask({ body })).asked, [undefined]);
  }
});

Deno.test("switchoverRoutes() returns a status that shows why a switchover was rejected or failed", async () => {
  assert.equal((await ask({}, "refused")).status, 409);
  assert.equal((await ask({}, "undone")).status, 503);
});

Deno.test("switchoverRoutes() rejects other bodies and methods", async () => {
  const bodies = ["[]", "null", '"b:8082"', "{", '{"to":1}', '{"to":""}', '{"too":"b:8082"}'];
  bodies.push('{"epoch":7}', '{"epoch":""}', '{"epoch":"0x7"}', '{"ticket":null}');
  for (const body of [...bodies, JSON.stringify({ to: "b".repeat(301) })]) {
    const { status, asked } = await ask({ body });
    assert.deepEqual([status, asked], [400, []], body);
  }
  const long = JSON.stringify({ to: "b".repeat(5000) });
  assert.equal((await ask({ body: long })).status, 413);
  assert.equal((await ask({ method: "GET" })).status, 405);
});

Deno.test("switchoverRoutes() explains why switchovers are disabled without a token", async () => {
  const request = new Request("http://localhost/api/v1/switchover", {
    method: "POST",
  });
  const response = await answerBy(switchoverRoutes(undefined))(request);
  assert.equal(response.status, 403);
  assert.match((await response.json()).error, /masterd\.token-file/);
});
