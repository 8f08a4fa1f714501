import assert from "node:assert/strict";
import { answerBy } from "../../../src/net/http/server/router.ts";
import {
  type ConnectionStatus,
  type NodeStatus,
  type Role,
  statusRoutes,
} from "../../../src/api/status.ts";
import { request } from "../../support/http/requests.ts";
import { STATUS } from "../../support/examples/node_status.ts";

function ask(path: string, changes: Partial<NodeStatus> = {}): Promise<Response> {
  return answerBy(statusRoutes(() => ({ ...STATUS, ...changes })))(request("GET", path));
}

async function codeOf(path: string, role: Role, kind: ConnectionStatus["kind"] = "connected") {
  return (await ask(path, { role, connection: { kind } })).status;
}

Deno.test("statusRoutes() answers OPTIONS like GET", async () => {
  const answer = answerBy(statusRoutes(() => STATUS));
  for (const path of ["/leader", "/standby", "/ready", "/live", "/api/v1/status"]) {
    assert.equal((await answer(request("OPTIONS", path))).status, path === "/standby" ? 503 : 200);
  }
});

Deno.test("statusRoutes() returns the full status as JSON", async () => {
  const response = await ask("/api/v1/status");
  assert.equal(response.status, 200);
  assert.deepEqual(await response.json(), STATUS);
});

Deno.test("statusRoutes() answers 200 to /leader only while leading", async () => {
  assert.equal(await codeOf("/leader", "leader"), 200);
  for (const role of ["starting", "standby", "stopping"] as const) {
    assert.equal(await codeOf("/leader", role), 503);
  }
});

Deno.test("statusRoutes() names the leader even if /leader answers 503", async () => {
  const response = await ask("/leader", { role: "standby" });
  assert.deepEqual(await response.json(), { role: "standby", leader: STATUS.leader });
});

Deno.test("statusRoutes() answers 200 to /standby only while standby", async () => {
  assert.equal(await codeOf("/standby", "standby"), 200);
  for (const role of ["starting", "leader", "stopping"] as const) {
    assert.equal(await codeOf("/standby", role), 503);
  }
});

Deno.test("statusRoutes() answers 200 to /ready if the node leads or can take over", async () => {
  assert.equal(await codeOf("/ready", "leader", "suspended"), 200);
  assert.equal(await codeOf("/ready", "standby", "connected"), 200);
  assert.equal(await codeOf("/ready", "standby", "none"), 200);
  assert.equal(await codeOf("/ready", "standby", "connecting"), 503);
  assert.equal(await codeOf("/ready", "standby", "suspended"), 503);
  assert.equal(await codeOf("/ready", "starting", "connected"), 503);
});

Deno.test("statusRoutes() answers 503 to all but /live while stopping", async () => {
  for (const path of ["/api/v1/status", "/leader", "/standby", "/ready"]) {
    assert.equal(await codeOf(path, "stopping"), 503, path);
  }
  assert.equal(await codeOf("/live", "stopping"), 200);
});
