import assert from "node:assert/strict";
import { unauthorized } from "../../../src/api/access/token_header.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import { NotLeadingError, type StateCalls } from "../../../src/api/state_calls.ts";
import { stateRoutes } from "../../../src/api/state_routes.ts";
import type { Entry } from "../../../src/state/entry.ts";
import { StateError } from "../../../src/state/errors.ts";
import { StorageError } from "../../../src/state/storage/errors.ts";
import { pieces } from "../../support/contents.ts";

const BASE = "/rpc/v1/leaderships/current/state";
const MEBIBYTE = 1024 * 1024;

function entry(changes: Partial<Entry> = {}): Entry {
  return {
    name: "checkpoint",
    version: 9_007_199_254_740_993n,
    length: 3,
    sha256: "ff".repeat(32),
    epoch: 18n,
    writtenAt: "2026-01-02T03:04:05.678Z",
    ...changes,
  };
}

/** Functions that the test does not expect to be called. */
const NONE: StateCalls = {
  list: unexpected,
  describe: unexpected,
  get: unexpected,
  history: unexpected,
  follow: unexpected,
  put: unexpected,
  delete: unexpected,
  collect: unexpected,
};

function unexpected(): never {
  throw new Error("nobody should have called this");
}

function answerWith(callsFor: () => StateCalls) {
  return answerBy(stateRoutes({ callsFor, limits: { maxBytes: 100, idleMs: 1000 } }));
}

function ask(
  calls: Partial<StateCalls>,
  method: string,
  path: string,
  options: { body?: BodyInit; headers?: Record<string, string> } = {},
): Promise<Response> {
  const answer = answerWith(() => ({ ...NONE, ...calls }));
  return answer(new Request(`http://node.example${BASE}${path}`, { method, ...options }));
}

Deno.test("stateRoutes() lists entries with versions beyond JSON's number range", async () => {
  const broken = [{ name: "other", problem: "its blob is missing" }];
  const list = () => Promise.resolve({ entries: [entry()], broken });
  const response = await ask({ list }, "GET", "");
  assert.equal(response.status, 200);
  assert.deepEqual(await response.json(), {
    entries: [{
      name: "checkpoint",
      version: "9007199254740993",
      length: 3,
      sha256: "ff".repeat(32),
      epoch: "18",
      writtenAt: "2026-01-02T03:04:05.678Z",
    }],
    broken,
  });
});

Deno.test("stateRoutes() passes on the leadership, the entry name and the conditions", async () => {
  const seen: unknown[] = [];
  const answer = answerWith(() => ({
    ...NONE,
    delete: (name, { leaderSessionId, expect }) => {
      seen.push([name, leaderSessionId, expect]);
      return Promise.resolve();
    },
  }));
  const url = "http://node.example/rpc/v1/leaderships/s-1/state/a%2Fb/../c";
  // A Request resolves dots, but a server must not: the received path is used unchanged.
  const headers = new Headers({ "if-match": '"7"' });
  const signal = new AbortController().signal;
  const response = await answer({ method: "DELETE", url, headers, signal } as Request);
  assert.equal(response.status, 204);
  assert.deepEqual(seen, [["a/b/../c", "s-1", { version: 7n }]]);
});

Deno.test("stateRoutes() sends short content only after it is verified", async () => {
  const whole = { entry: entry(), content: pieces(new Uint8Array([1, 2]), new Uint8Array([3])) };
  const response = await ask({ get: () => Promise.resolve(whole) }, "GET", "/checkpoint");
  assert.deepEqual([...await response.bytes()], [1, 2, 3]);
  assert.equal(response.headers.get("etag"), '"9007199254740993"');
  assert.equal(response.headers.get("content-length"), "3");
  assert.equal(response.headers.get("masterd-epoch"), "18");
  assert.match(response.headers.get("repr-digest")!, /^sha-256=:\/{42}8=:$/);
  const damage = new StateError("broken", "checkpoint is broken");
  const broken = { entry: entry(), content: pieces(new Uint8Array([1]), damage) };
  const refused = await ask({ get: () => Promise.resolve(broken) }, "GET", "/checkpoint");
  assert.equal(refused.status, 500);
  assert.deepEqual(await refused.json(), { error: "checkpoint is broken", kind: "broken" });
});

Deno.test("stateRoutes() aborts the response if long content is damaged", async () => {
  const damage = new StateError("broken", "big is broken");
  const content = pieces(new Uint8Array(MEBIBYTE), damage);
  const long = { entry: entry({ length: 2 * MEBIBYTE }), content };
  const response = await ask({ get: () => Promise.resolve(long) }, "GET", "/big");
  assert.equal(response.status, 200);
  await assert.rejects(response.bytes());
});

Deno.test("stateRoutes() reads no content for HEAD or an unchanged version", async () => {
  const describe = () => Promise.resolve(entry());
  const head = await ask({ describe }, "HEAD", "/checkpoint");
  assert.deepEqual([head.status, head.headers.get("content-length"), head.body], [200, "3", null]);
  const headers = { "if-none-match": '"9007199254740993"' };
  const known = await ask({ describe }, "GET", "/checkpoint", { headers });
  assert.deepEqual([known.status, known.headers.get("etag")], [304, '"9007199254740993"']);
});

Deno.test("stateRoutes() waits for a newer version than the client has", async () => {
  let current: Entry | undefined;
  const calls: Partial<StateCalls> = {
    async *follow() {
      for (const version of [1n, 1n, 2n]) {
        await Promise.resolve();
        yield current = entry({ version });
      }
      throw new Error("it should have stopped at the second version");
    },
    describe: () => Promise.resolve(current!),
    get: () => Promise.resolve({ entry: current!, content: pieces(new Uint8Array(3)) }),
  };
  const headers = { "if-none-match": '"1"' };
  const response = await ask(calls, "GET", "/checkpoint?wait=5", { headers });
  assert.deepEqual([response.status, response.headers.get("etag")], [200, '"2"']);
  const waiting = await ask(
    {
      ...calls,
      async *follow(_name, { signal }) {
        yield entry({ version: 1n });
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      },
      describe: () => Promise.resolve(entry({ version: 1n })),
    },
    "GET",
    "/checkpoint?wait=0",
    { headers },
  );
  assert.equal(waiting.status, 304);
});

Deno.test("stateRoutes() streams the body, and distinguishes created from replaced", async () => {
  for (const [isNew, status] of [[true, 201], [false, 200]] as const) {
    const received: number[] = [];
    const put: StateCalls["put"] = async (_name, content, { expect }) => {
      assert.equal(expect, "absent");
      for await (const piece of content) received.push(...piece);
      return { entry: entry(), isNew };
    };
    const headers = { "if-none-match": "*" };
    const body = new Uint8Array([1, 2, 3]);
    const response = await ask({ put }, "PUT", "/checkpoint", { body, headers });
    assert.deepEqual([response.status, received], [status, [1, 2, 3]]);
    assert.equal(response.headers.get("etag"), '"9007199254740993"');
    assert.equal((await response.json()).version, "9007199254740993");
  }
});

Deno.test("stateRoutes() rejects a partial or missing body", async () => {
  const headers = { "content-range": "bytes 3-5/6" };
  const part = await ask({}, "PUT", "/checkpoint", { body: "def", headers });
  assert.equal(part.status, 400);
  const put: StateCalls["put"] = async (_name, content) => {
    await Array.fromAsync(content);
    return { entry: entry(), isNew: false };
  };
  const nothing = await ask({ put }, "PUT", "/checkpoint");
  assert.deepEqual(
    [nothing.status, await nothing.json()],
    [411, {
      error: "There is no body: for an empty entry, send Content-Length: 0",
    }],
  );
});

Deno.test("stateRoutes() rejects a write with a version in the query", async () => {
  for (const method of ["PUT", "DELETE"]) {
    const body = method === "PUT" ? "content" : undefined;
    const response = await ask({}, method, "/checkpoint?version=7", { body });
    assert.equal(response.status, 400);
    assert.match((await response.json()).error, /If-Match/);
  }
});

Deno.test("stateRoutes() does not log a client that disconnected as an error", async () => {
  const signal = AbortSignal.abort(new Error("The request has been cancelled"));
  const list = () => Promise.reject(signal.reason);
  const answer = answerWith(() => ({ ...NONE, list }));
  const url = `http://node.example${BASE}`;
  const request = { method: "GET", url, headers: new Headers(), signal } as Request;
  assert.equal((await answer(request)).status, 400);
});

Deno.test("stateRoutes() collects garbage with the given options", async () => {
  const reported: unknown[] = [];
  const collect: StateCalls["collect"] = ({ graceMs, isDryRun }) => {
    reported.push([graceMs, isDryRun]);
    return Promise.resolve({
      removed: [{ name: "b", length: 1 }],
      waiting: [],
      finishedDeletions: [],
    });
  };
  for (const body of ['{"collect":{"graceMs":0,"dryRun":true}}', '{"collect":{}}']) {
    const response = await ask({ collect }, "POST", "", { body });
    assert.equal(response.status, 200);
    assert.deepEqual((await response.json()).removed, [{ name: "b", length: 1 }]);
  }
  assert.deepEqual(reported, [[0, true], [undefined, false]]);
  const bad = ["[]", "null", "7", '{"collect":null}', '{"collect":{"graceMs":-1}}'];
  for (const body of [...bad, '{"collect":{"graceMs":"1"}}', '{"collect":{"dryRun":1}}']) {
    assert.equal((await ask({ collect }, "POST", "", { body })).status, 400, body);
  }
});

const LEADER = { address: "http://a:1", rpcUrl: "http://a:2", leaderSessionId: "s" };

const WHAT = "what happened";

const FAILURES: [error: StateError, status: number, fields: Record<string, unknown>][] = [
  [new StateError("invalid-name", WHAT), 400, {}],
  [new StateError("not-found", WHAT), 404, {}],
  [new NotLeadingError(WHAT, { leader: LEADER }), 409, { leader: LEADER }],
  [new NotLeadingError(WHAT, { leader: null }), 409, { leader: null }],
  [new StateError("version-mismatch", WHAT, { version: 7n }), 412, { version: "7" }],
  [new StateError("version-mismatch", WHAT), 412, { version: null }],
  [new StateError("too-large", WHAT), 413, {}],
  [new StateError("broken", WHAT), 500, {}],
  [new StateError("unknown-outcome", WHAT), 503, {}],
  [new StateError("wrong-storage", WHAT), 503, {}],
  [storageFailure("timeout"), 503, { reason: "timeout" }],
  [storageFailure("full"), 507, { reason: "full" }],
  [new StateError("unavailable", WHAT), 503, {}],
];

function storageFailure(kind: "timeout" | "full"): StateError {
  return new StateError("storage", WHAT, { cause: new StorageError(kind, "the cause") });
}

for (const [error, status, fields] of FAILURES) {
  const { kind } = error;
  Deno.test(`stateRoutes() answers ${status} to ${kind} ${JSON.stringify(fields)}`, async () => {
    const put = () => Promise.reject(error);
    const response = await ask({ put }, "PUT", "/checkpoint", { body: "x" });
    assert.equal(response.status, status);
    assert.deepEqual(await response.json(), { error: WHAT, kind, ...fields });
  });
}

Deno.test("stateRoutes() rejects a request without an accepted token before it calls the state", async () => {
  const answer = answerWith(() => {
    throw unauthorized(new Request("http://node.example/"));
  });
  for (const [method, path] of [["GET", ""], ["GET", "/a"], ["PUT", "/a"], ["POST", ""]]) {
    const response = await answer(new Request(`http://h${BASE}${path}`, { method }));
    assert.equal(response.status, 401);
  }
});
