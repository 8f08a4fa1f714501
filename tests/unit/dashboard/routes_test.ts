import assert from "node:assert/strict";
import { ASSETS } from "../../../src/dashboard/assets.ts";
import { dashboardRoutes } from "../../../src/dashboard/routes.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import type { PageStatus } from "../../../src/dashboard/page.ts";
import { ownService } from "../../../src/diagnosis/service.ts";
import { request } from "../../support/http/requests.ts";
import { STATUS as EXAMPLE } from "../../support/examples/node_status.ts";

const STATUS: PageStatus = {
  ...EXAMPLE,
  role: "standby",
  leader: { ...EXAMPLE.leader!, address: "http://localhost:8082", own: false, leaseLeftMs: null },
};

async function ask(method: string, path: string, changes: Partial<PageStatus> = {}) {
  return await answerBy(dashboardRoutes(() => ({ ...STATUS, ...changes })))(request(method, path));
}

async function pageOf(changes: Partial<PageStatus>): Promise<string> {
  return await (await ask("GET", "/", changes)).text();
}

Deno.test("dashboardRoutes() shows role and leader to browsers without JavaScript", async () => {
  const response = await ask("GET", "/");
  assert.equal(response.status, 200);
  assert.match(response.headers.get("content-type")!, /^text\/html/);
  const html = await response.text();
  assert.match(html, /<td>standby<\/td>/);
  assert.match(html, /<a href="http:\/\/localhost:8082">/);
});

Deno.test("dashboardRoutes() starts with the service for browsers without JavaScript", async () => {
  const service = ownService({ ...EXAMPLE, node: { ...EXAMPLE.node, host: "<b>" } });
  assert.match(await pageOf({ service }), /The service is up on &lt;b&gt;:8081.*\s+<h2/);
  assert.match(await pageOf({ service: ownService(STATUS) }), /is unknown: .*masterd status/);
});

Deno.test("dashboardRoutes() answers 503 while the master stops", async () => {
  assert.equal((await ask("GET", "/", { role: "stopping" })).status, 503);
});

Deno.test("dashboardRoutes() escapes text of other parties", async () => {
  const hostile = "javascript:<script>\"'";
  const html = await pageOf({
    leader: { ...STATUS.leader!, address: hostile },
    clusterId: "{{ rows }}<img>",
    node: { ...STATUS.node, host: "<b>" },
  });
  assert.match(html, /<td>javascript:&lt;script&gt;&quot;&#39;<\/td>/);
  assert.match(html, / class="cluster">\{\{ rows \}\}&lt;img&gt;<\/span>/);
  assert.match(html, /<title>&lt;b&gt;:8081 - standby<\/title>/);
  assert.doesNotMatch(html, /<script>|<img>|<b>/);
});

Deno.test("dashboardRoutes() shows the leader's information about the state", async () => {
  const broken = Array.from({ length: 12 }, (_, index) => ({ name: `e${index}`, problem: "gone" }));
  const well = { kind: "healthy" as const, entries: 1, broken: [], brokenCount: 0 };
  const row = '<th scope="row">State</th>';
  assert.ok((await pageOf({ state: well })).includes(`${row}<td>healthy; 1 entry</td>`));
  const degraded = { kind: "degraded" as const, entries: 300, broken, brokenCount: 120 };
  const html = await pageOf({ state: { ...degraded, lastError: "no <space>" } });
  assert.match(html, /<td>degraded; 300 entries; 120 broken: e0, .*e9, …; no &lt;space&gt;<\/td>/);
  assert.ok(!(await pageOf({ state: null })).includes(row));
});

Deno.test("dashboardRoutes() writes an IPv6 host in brackets on the page", async () => {
  const html = await pageOf({ node: { ...STATUS.node, host: "::1" } });
  assert.match(html, /<h2 id="plain-title">\[::1\]:8081<\/h2>/);
});

Deno.test("dashboardRoutes() allows the page to load only its own files, and no inline scripts", async () => {
  const policy = (await ask("GET", "/")).headers.get("content-security-policy")!;
  const directives = policy.split("; ");
  assert.ok(directives.includes("default-src 'none'"));
  assert.ok(directives.includes("script-src 'self'"));
  assert.ok(directives.includes("require-trusted-types-for 'script'"));
  assert.doesNotMatch(policy, /unsafe|\*|https?:|data:/);
});

Deno.test("dashboardRoutes() serves every file that the page refers to", async () => {
  const html = await pageOf({});
  const named = [...html.matchAll(/(?:href|src)="(dashboard\/[^"]+)"/g)].map(([, path]) => path!);
  assert.deepEqual(new Set(named), new Set(ASSETS.map(({ path }) => path)));
  for (const { path, type, text } of ASSETS) {
    const response = await ask("GET", `/${path}`);
    assert.equal(response.status, 200, path);
    assert.equal(response.headers.get("content-type"), `${type}; charset=utf-8`, path);
    assert.equal(await response.text(), text, path);
  }
});

Deno.test("dashboardRoutes() serves every module that the page's modules import", () => {
  const paths = new Set(ASSETS.map(({ path }) => path));
  for (const { path, text } of ASSETS) {
    for (const [, imported] of text.matchAll(/^(?:import|\} from) .*?"\.\/([^"]+\.js)";$/gm)) {
      assert.ok(paths.has(`dashboard/${imported}`), `${path} imports ${imported}`);
    }
  }
});

Deno.test("dashboardRoutes() serves nothing else, and only GET", async () => {
  for (const path of ["/dashboard/", "/dashboard/../page.js", "/dashboard/%2e%2e/assets.ts"]) {
    assert.equal((await ask("GET", path)).status, 404, path);
  }
  for (const method of ["POST", "PUT", "DELETE"]) {
    assert.equal((await ask(method, "/")).status, 405, method);
    assert.equal((await ask(method, "/dashboard/page.js")).status, 405, method);
  }
});
