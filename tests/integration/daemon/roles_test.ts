/** Every route of a real master, with every kind of token. */
import assert from "node:assert/strict";
import type { Route } from "../../../src/net/http/server/router.ts";
import { AccessControl } from "../../../src/master/access/access_control.ts";
import { type RpcCalls, rpcRoutes, type WebCalls, webRoutes } from "../../../src/master/routes.ts";
import { tokenPath } from "../../../src/master/state/open_state.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";
import { firstOrAll } from "../../support/full_run.ts";
import { secretOf, tokenCluster } from "../../support/daemons/tokens.ts";

const CLIENTS = ["none", "wrong", "read", "operate", "worker", "cluster", "command"];
const STATE = "/rpc/v1/leaderships/:leaderSessionId/state";

interface Setup {
  conf: string;
  /** Who may read the status, and use the routes of workers. */
  status: readonly string[];
  workers: readonly string[];
  hasTokens: boolean;
}

const TOKENS = { workers: ["worker", "cluster"], hasTokens: true };
const SETUPS: Record<string, Setup> = {
  "without tokens": {
    conf: "masterd.token-file:\n",
    status: CLIENTS,
    workers: CLIENTS,
    hasTokens: false,
  },
  "with tokens": { ...TOKENS, conf: "", status: CLIENTS },
  "with protected reads": {
    ...TOKENS,
    conf: "masterd.anonymous-read: false\n",
    status: ["read", "operate", "cluster"],
  },
};

/** Independent of what the routes declare. A new route fails until it is listed here. */
function allowedOn({ method, path }: Route, setup: Setup): readonly string[] {
  const named = (...clients: string[]) => setup.hasTokens ? [...clients, "operate", "cluster"] : [];
  const route = `${method} ${path}`;
  if (/^GET \/dashboard\/|^\w+ \/v1\/\*path$/.test(route)) return CLIENTS;
  return {
    "GET /": CLIENTS,
    "GET /leader": CLIENTS,
    "GET /standby": CLIENTS,
    "GET /ready": CLIENTS,
    "GET /live": CLIENTS,
    "GET /findings/:name": CLIENTS,
    "GET /api/v1/openapi.yaml": CLIENTS,
    "GET /api/v1/status": setup.status,
    "GET /api/v1/cluster": setup.status,
    "GET /api/v1/events": setup.status,
    "GET /api/v1/journal": setup.status,
    "GET /api/v1/failsafe": setup.status,
    "GET /metrics": setup.status,
    "POST /api/v1/switchover": named(),
    "POST /api/v1/switchover/ticket": named(),
    "POST /api/v1/program/:action": named(),
    // No token replaces the signature, or the file on the host.
    "POST /api/v1/failsafe": [],
    "POST /api/v1/holding": [],
    "POST /api/v1/takeover": [],
    "POST /api/v1/promote-replica": [],
    "POST /rpc/v1/workers": setup.workers,
    "PUT /rpc/v1/workers/:id/heartbeat": setup.workers,
    "DELETE /rpc/v1/workers/:id": setup.workers,
    [`GET ${STATE}`]: [...named("read"), "command"],
    [`GET ${STATE}/*name`]: [...named("read"), "command"],
    [`POST ${STATE}`]: [...named(), "command"],
    [`PUT ${STATE}/*name`]: [...named(), "command"],
    [`DELETE ${STATE}/*name`]: [...named(), "command"],
  }[route] ?? assert.fail(`Who may use ${route}?`);
}

/** Enough to list the routes, which are not called in this process. */
const CALLS = {
  configuration: testConfiguration(),
  cluster: {},
  access: new AccessControl({
    tokenFile: undefined,
    isCommandToken: () => false,
    audit: { record() {}, recordRepeated() {} },
  }),
} as unknown as WebCalls & RpcCalls;

const CASES = ["HTTP", "HTTPS"].flatMap((protocol) =>
  firstOrAll(protocol === "HTTP" ? Infinity : 1, Object.entries(SETUPS)).map(([name, setup]) => ({
    protocol,
    name,
    setup,
  }))
);

for (const { protocol, name, setup } of CASES) {
  Deno.test(`each route admits exactly its roles over ${protocol}, ${name}`, async () => {
    await using cluster = await tokenCluster(setup.conf);
    if (protocol === "HTTPS") await cluster.enableTls();
    const [port] = cluster.ports;
    const master = await cluster.leader(port);
    const rpcPort = Number(/rpcPort=(\d+)/.exec(master.text)![1]);
    const commandToken = (await Deno.readTextFile(tokenPath(`${cluster.home.homeDir}/run`, port)))
      .trim();
    const routes = [
      ...webRoutes(CALLS).map((route) => ({ route, port })),
      ...rpcRoutes(CALLS).map((route) => ({ route, port: rpcPort })),
    ];
    for (const { route, port } of routes) {
      const path = route.path.replace(/[:*]\w+/g, "current");
      for (const client of CLIENTS) {
        const token = client === "command" ? commandToken : secretOf(client);
        for (
          const { method, headers } of requestsOf(route, client === "none" ? undefined : token)
        ) {
          // An invalid body, so that no switchover starts.
          const body = /^P/.test(method) ? "[]" : undefined;
          const status = await cluster.statusOf(port, path, { method, headers, body });
          const what = `${client}: ${method} ${path} with ${
            Object.keys(headers)
          } answers ${status}`;
          assert.equal(
            ![401, 403].includes(status),
            allowedOn(route, setup).includes(client),
            what,
          );
          assert.ok(status !== 405 && status !== 500, what);
        }
      }
    }
    for (const secret of [commandToken, secretOf("")]) assert.ok(!master.text.includes(secret));
  });
}

/** Directly and through a proxy with basic authentication. */
function requestsOf({ method, path }: Route, token: string | undefined) {
  const direct: Record<string, string> = token ? { authorization: `Bearer ${token}` } : {};
  const proxied = { authorization: "Basic YTpi", ...token ? { "masterd-token": token } : {} };
  if (path.startsWith("/dashboard/")) return [{ method, headers: direct }];
  return (method === "GET" ? ["GET", "HEAD"] : [method])
    .flatMap((method) => [direct, proxied].map((headers) => ({ method, headers })));
}
