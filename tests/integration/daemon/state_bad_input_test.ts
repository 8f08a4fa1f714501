import assert from "node:assert/strict";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { memoryOf } from "../../support/process_tree.ts";
import { leading, stateClient, TOKEN, unfinishedBlobs } from "../../support/daemons/state_api.ts";
import { type LocalCluster, SHORT_SESSION } from "../../support/daemons/local_cluster.ts";

const MEBIBYTE = 1024 * 1024;

async function* zeros(megabytes: number): AsyncGenerator<Uint8Array, void, void> {
  for (let count = 0; count < megabytes; count++) {
    await Promise.resolve();
    yield new Uint8Array(MEBIBYTE);
  }
}

fullTest("memory use does not depend on the length of the content", async () => {
  await using own = await leading();
  const { state, master } = own;
  const peaks: number[] = [];
  for (const megabytes of [50, 250]) {
    assert.ok((await state.put("big", zeros(megabytes))).status < 300);
    assert.equal(await state.lengthOf("big"), megabytes * MEBIBYTE);
    peaks.push(await memoryOf(master.pid, "VmHWM"));
  }
  const [first, second] = peaks as [number, number];
  const moreMiB = Math.round((second - first) / MEBIBYTE);
  // The memory use of the runtime before a garbage collection depends on the load of the machine.
  assert.ok(moreMiB < 120, `200 MiB more of content take ${moreMiB} MiB more of memory`);
});

Deno.test("content that is too long is rejected, with or without a declared length", async () => {
  await using own = await leading("masterd.state.max-size: 1 mb\n");
  const { state } = own;
  const exact = new Uint8Array(MEBIBYTE);
  assert.equal((await state.put("fits", exact)).status, 201);
  const announced = await state.put("long", new Uint8Array(MEBIBYTE + 1));
  assert.deepEqual([announced.status, announced.json.kind], [413, "too-large"]);
  const chunked = await state.put("long", zeros(50));
  assert.deepEqual([chunked.status, chunked.json.kind], [413, "too-large"]);
  assert.equal((await state.get("long")).status, 404);
  assert.equal((await own.cluster.status(own.port)).state?.kind, "healthy");
});

Deno.test("a leader keeps its state intact after bad requests", async ({ step }) => {
  await using own = await leading();
  const { state } = own;

  await step("an incomplete upload is discarded and the old content kept", async () => {
    const { cluster } = own;
    await state.put("checkpoint", "whole");
    const { hostname, port, pathname } = new URL(`${state.base}/checkpoint`);
    const heads = [
      "content-length: 100\r\n\r\nbroken",
      "transfer-encoding: chunked\r\n\r\n6\r\nbroken\r\n",
      "transfer-encoding: chunked\r\n\r\nnonsense\r\n",
    ];
    for (const rest of heads) {
      const connection = await Deno.connect({ hostname, port: Number(port) });
      const head = `PUT ${pathname} HTTP/1.1\r\nhost: h\r\nauthorization: Bearer ${TOKEN}\r\n`;
      await connection.write(new TextEncoder().encode(head + rest));
      // Once the file exists, the first bytes were stored or rejected.
      await until(() => unfinished(cluster), (count) => count > 0, { limitMs: 300 }).catch(
        () => {},
      );
      connection.close();
      await until(() => unfinished(cluster), (count) => count === 0);
    }
    assert.equal((await state.get("checkpoint")).text, "whole");
    const { versions } = (await state.get("checkpoint?history=true")).json;
    assert.equal(versions.length, 1);
    assert.equal((await cluster.status(own.port)).state?.kind, "healthy");
  });

  await step("the state API explains the rule to requests with an invalid name", async () => {
    const names = [
      "a/b",
      "a%2Fb",
      "a%2F..%2Fb",
      "%2E%2E",
      ".",
      ".hidden",
      "x".repeat(1000),
      encodeURIComponent("🦊"),
      "a%20b",
      "%00",
      "",
    ];
    for (const name of names) {
      for (const method of ["GET", "PUT", "DELETE"]) {
        const { status, json } = await state.callPlainly(method, `/${name}`);
        assert.deepEqual([status, json.kind], [400, "invalid-name"], `${method} ${name}`);
        assert.match(json.error, /1 to 200 letters, digits/);
      }
    }
    const bad = await state.get("%ff");
    assert.equal(bad.status, 400);
    assert.equal((await state.put("x".repeat(200), "fine")).status, 201);
    assert.equal((await own.cluster.status(own.port)).state?.kind, "healthy");
  });

  await step("the state API accepts empty content", async () => {
    assert.equal((await state.put("empty", "")).status, 201);
    const { status, text, headers } = await state.get("empty");
    assert.deepEqual([status, text, headers.get("content-length")], [200, "", "0"]);
  });

  await step("the state API does not treat a missing body as empty content", async () => {
    await state.put("checkpoint", "whole");
    const { hostname, port, pathname } = new URL(`${state.base}/checkpoint`);
    for (const version of ["1.0", "1.1"]) {
      const connection = await Deno.connect({ hostname, port: Number(port) });
      const head = `PUT ${pathname} HTTP/${version}\r\nhost: h\r\nconnection: close\r\n` +
        `authorization: Bearer ${TOKEN}\r\n\r\n`;
      await connection.write(new TextEncoder().encode(head));
      assert.match(await new Response(connection.readable).text(), /^HTTP\/1\.. 411 /);
    }
    assert.equal((await state.get("checkpoint")).text, "whole");
  });

  await step("the state API explains invalid conditions and query parameters", async () => {
    await state.put("checkpoint", "1");
    const wrong: [string, string, Record<string, string>][] = [
      ["PUT", "/checkpoint", { "if-match": "7" }],
      ["PUT", "/checkpoint", { "if-match": '"7", "8"' }],
      ["PUT", "/checkpoint", { "if-match": 'W/"7"' }],
      ["PUT", "/checkpoint", { "if-none-match": '"7"' }],
      ["PUT", "/checkpoint", { "if-match": "*", "if-none-match": "*" }],
      ["GET", "/checkpoint?version=latest", {}],
      ["GET", "/checkpoint?wait=61", {}],
      ["GET", "/checkpoint?wait=1&version=1", {}],
      ["POST", "", {}],
    ];
    for (const [method, path, headers] of wrong) {
      const { status } = await state.call(method, path, { headers, body: "[]" });
      assert.equal(status, 400, `${method} ${path} ${JSON.stringify(headers)}`);
    }
    assert.equal((await state.get("checkpoint")).text, "1");
  });
});

async function unfinished(cluster: LocalCluster): Promise<number> {
  return (await unfinishedBlobs(cluster)).length;
}

fullTest(
  "a leader that loses leadership during a put does not apply it, and reports this",
  async () => {
    await using own = await leading(SHORT_SESSION);
    const { state, cluster, master } = own;
    await state.put("checkpoint", "old");
    const begun = Promise.withResolvers<void>();
    const finish = Promise.withResolvers<void>();
    async function* slow(): AsyncGenerator<Uint8Array, void, void> {
      yield new TextEncoder().encode("new");
      begun.resolve();
      await finish.promise;
    }
    const putting = state.put("checkpoint", slow());
    await begun.promise;
    await cluster.server.stop();
    await master.waitForLine("leadership lost");
    finish.resolve();
    const reply = await putting;
    assert.ok([409, 503].includes(reply.status), `answered ${reply.status} ${reply.text}`);
    assert.equal(reply.json.kind, "not-leading");
    await cluster.server.restart();
    await cluster.untilStatus(own.port, ({ role }) => role === "leader");
    assert.equal((await state.get("checkpoint")).text, "old");
  },
);

Deno.test("a leader that is frozen during a put until another leads does not apply it", async () => {
  await using own = await leading(SHORT_SESSION);
  const { state, cluster, master } = own;
  await state.put("checkpoint", "old");
  const second = cluster.ports[1];
  cluster.master(second);
  await cluster.untilStatus(second, ({ role }) => role === "standby");
  const begun = Promise.withResolvers<void>();
  const finish = Promise.withResolvers<void>();
  async function* slow(): AsyncGenerator<Uint8Array, void, void> {
    yield new TextEncoder().encode("late");
    begun.resolve();
    await finish.promise;
  }
  const putting = state.put("checkpoint", slow());
  await begun.promise;
  master.signal("SIGSTOP");
  await cluster.untilStatus(second, ({ role }) => role === "leader");
  const next = await stateClient(cluster, second);
  assert.equal((await next.put("checkpoint", "new")).status, 200);
  finish.resolve();
  master.signal("SIGCONT");
  const reply = await putting;
  // The error depends on what the leader processes first after it resumes; that nothing was written
  // is checked below.
  assert.match(reply.json.kind, /^(?:not-leading|unknown-outcome)$/);
  assert.equal((await next.get("checkpoint")).text, "new");
  const { versions } = (await next.get("checkpoint?history=true")).json;
  assert.equal(versions.length, 2);
});
