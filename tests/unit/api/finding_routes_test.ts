import assert from "node:assert/strict";
import { findingRoutes } from "../../../src/api/finding_routes.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import { ALL_RULES } from "../../../tools/docs/manual/finding_reference.ts";

function get(name: string): Promise<Response> {
  return answerBy(findingRoutes())(new Request(`http://localhost/findings/${name}`));
}

Deno.test("findingRoutes() serves exactly one entry for each finding, as plain text", async () => {
  for (const { name } of ALL_RULES) {
    const text = await (await get(name)).text();
    assert.match(text, new RegExp(`^${name}\n\nSeverity: .+\n\n(.+\n)+\nRemedy: (.+\n)+$`));
    assert.doesNotMatch(text, /\]\(/);
  }
  assert.match(
    await (await get("host-check-failing")).text(),
    /host check \(docs\/who-leads.md#host-check\)/,
  );
  assert.match(await (await get("paused")).text(), /Tolerated: it does not block operations/);
});

Deno.test("findingRoutes() answers 404 to other names", async () => {
  for (const name of ["", "pause", "ZooKeeper", ".*"]) {
    assert.equal((await get(name)).status, 404, name);
  }
});
