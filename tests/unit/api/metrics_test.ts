import assert from "node:assert/strict";
import { metricsRoutes } from "../../../src/api/metrics.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import { request } from "../../support/http/requests.ts";

const routes = metricsRoutes(() => Promise.resolve({ contentType: "text/x", text: "a 1\n" }));

Deno.test("metricsRoutes() returns the text format, whatever the Accept header says", async () => {
  const scrape = request("GET", "/metrics");
  scrape.headers.set("accept", "application/openmetrics-text;version=1.0.0;q=0.5");
  const response = await answerBy(routes)(scrape);
  assert.equal(response.status, 200);
  assert.equal(response.headers.get("content-type"), "text/x");
  assert.equal(response.headers.get("cache-control"), "no-store");
  assert.equal(await response.text(), "a 1\n");
});

Deno.test("metricsRoutes() is read-only", async () => {
  assert.equal((await answerBy(routes)(request("POST", "/metrics"))).status, 405);
});
