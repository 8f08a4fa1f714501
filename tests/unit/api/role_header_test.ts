import assert from "node:assert/strict";
import { ROLE_HEADER, withRole } from "../../../src/api/role_header.ts";
import type { Role } from "../../../src/api/status.ts";
import { request } from "../../support/http/requests.ts";

/** Returns the role in a response if the role changes while it is sent. */
async function roleBetween(before: Role, after: Role): Promise<string | null> {
  let role = before;
  const answer = withRole(() => {
    role = after;
    return Promise.resolve(new Response("here"));
  }, () => role);
  const response = await answer(request("GET", "/"));
  assert.equal(await response.text(), "here");
  return response.headers.get(ROLE_HEADER);
}

Deno.test("withRole() sends the role of the node", async () => {
  assert.equal(await roleBetween("leader", "leader"), "leader");
  assert.equal(await roleBetween("standby", "standby"), "standby");
});

Deno.test("withRole() sends leader only if the node led from the beginning to the end of the answer", async () => {
  assert.equal(await roleBetween("leader", "standby"), "standby");
  assert.equal(await roleBetween("standby", "leader"), "standby");
});
