import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { tokenOf } from "../../../src/api/access/token_header.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import {
  bearer,
  secretOf,
  tokenCluster,
  TOKENS,
  writeTokens,
} from "../../support/daemons/tokens.ts";

const AUDIT = "/flink/cluster_one/masterd/audit";

Deno.test("a cluster that requires tokens for everything", async (test) => {
  await using cluster = await tokenCluster(
    "heartbeat.interval: 200 ms\n",
  );
  const { home, ports: [first, second] } = cluster;
  const run = async (...args: string[]) => {
    const { code, text } = await home.run(...args);
    assert.equal(code, 0, text);
    return text;
  };
  const masters = [await cluster.leader(first)];
  const worker = home.start("taskmanager");
  await worker.waitForLine(/registered with leader/);
  const read = async (port: number, path: string) =>
    await (await cluster.fetch(port, path, bearer("operate"))).json();

  const setAnonymousRead = async (isAllowed: boolean): Promise<void> => {
    const file = cluster.path("conf/flink-conf.yaml");
    const rest = (await Deno.readTextFile(file)).replace(/^masterd.anonymous-read.*\n/m, "");
    await Deno.writeTextFile(file, `masterd.anonymous-read: ${isAllowed}\n${rest}`);
  };

  await test.step("sends none before, even if the port of a stopped master asks for one", async () => {
    const tokens: (string | undefined)[] = [];
    await using _ = Deno.serve(
      { hostname: "127.0.0.1", port: second, onListen() {} },
      (request) => {
        tokens.push(tokenOf(request));
        return Response.json({ error: "A valid token is required" }, { status: 401 });
      },
    );
    await until(() => read(first, "/api/v1/cluster"), () => tokens.length > 0);
    await home.run("status");
    assert.deepEqual([...new Set(tokens)], [undefined]);
  });

  await test.step("starts to do so while it runs, by a restart or a reload", async () => {
    await setAnonymousRead(false);
    masters.push(cluster.master(second));
    await until(
      () => read(first, "/api/v1/cluster"),
      ({ masters }) => masters[1]?.connection === "connected" && !masters[1].isSilent,
    );
    for (const isAllowed of [false, true, false]) {
      await setAnonymousRead(isAllowed);
      for (const daemon of [masters[0]!, worker]) daemon.signal("SIGHUP");
      await until(
        () => cluster.statusOf(first, "/api/v1/status"),
        (status) => status === (isAllowed ? 200 : 401),
      );
    }
  });

  await test.step("is seen by the CLI and by standbys, but not without a token", async () => {
    await run("status", "--wait", "120");
    await until(() => read(second, "/api/v1/cluster"), ({ workersCount }) => workersCount === 1);
    assert.doesNotMatch(await (await cluster.fetch(first, "/")).text(), /cluster_one|localhost/);
    const headers = { authorization: "Basic YTpi" };
    assert.equal(await cluster.statusOf(first, "/metrics", { headers }), 401);
    assert.doesNotMatch(JSON.stringify(await read(first, "/api/v1/journal")), /rejected/);
  });

  await test.step("replaces tokens without a restart or a failed heartbeat", async () => {
    const stream = await cluster.fetch(first, "/api/v1/events", bearer("read"));
    const added = `new worker ${secretOf("new")}\n`;
    const steps: [string, RegExp][] = [
      [TOKENS + added, /tokens reloaded names=.*,new$/],
      [added + TOKENS, /tokens reloaded names=new,/],
      [`${added}ann operate ${secretOf("operate")}`, /tokens reloaded names=new,ann$/],
    ];
    for (const [text, line] of steps) {
      await writeTokens(cluster, text);
      for (const daemon of [...masters, worker]) await daemon.waitForLine(line);
    }
    // The stream ends, and its reader is not admitted again.
    await stream.text();
    assert.equal(await cluster.statusOf(first, "/api/v1/events", bearer("read")), 401);
    await writeTokens(cluster, "typo");
    await masters[0]!.waitForLine(/previous tokens remain valid.*line 1 is invalid/);
    assert.equal((await read(first, "/api/v1/status")).workers.length, 1);
    await writeTokens(cluster, steps[2]![0]);
    assert.doesNotMatch(worker.text, /answered 40/);
  });

  await test.step("tells the user of a revoked token", async () => {
    await Deno.writeTextFile(`${home.homeDir}/own`, secretOf("read"), { mode: 0o600 });
    const { code, text } = await home.run("status", "-D", "masterd.token-file=own");
    assert.equal(code, 77, text);
    await masters[0]!.waitForLine(
      /WARN +audit - token rejected by="an unknown client" from=\S+ route=/,
    );
  });

  await test.step("records who has changed what, on all masters", async () => {
    await run("state", "put", "job", "conf/masters");
    await masters[0]!.waitForLine(
      /audit - state put requested by=ann from=\S+ entry=job status=201/,
    );
    await run("pause", "--reason", "new disk");
    await run("resume");
    await run("switchover");
    await until(() => read(second, "/api/v1/cluster"), ({ masters }) => masters[1].place === 1);
    const request = { method: "POST", ...bearer("operate") };
    assert.equal(await cluster.statusOf(second, "/api/v1/switchover", request), 200);
    for (const master of masters) {
      await master.waitForLine(/audit - switchover requested by=ann from=(127.0.0.1|::1) /);
      const local = new RegExp(
        `(?<=audit - )\\w+(?= requested by=.* from=${Deno.hostname()} )`,
        "g",
      );
      assert.deepEqual(master.text.match(local), ["pause", "resume", "switchover"]);
    }
    assert.match(await run("events"), /audit +pause requested: .* detail=new disk/);
  });

  await test.step("logs once what was requested while no master ran", async () => {
    await using zk = await connect(cluster.server.address, { signal: testTimeout() });
    await until(
      () => zk.getData(AUDIT),
      ({ data }) => new TextDecoder().decode(data).endsWith("3"),
    );
    for (const master of masters.toReversed()) await master.stop();
    const stored = await Deno.readFile(new URL("audit_record.json", import.meta.url));
    for (const data of [new Uint8Array([255]), stored, stored]) {
      await zk.create(`${AUDIT}/record-`, data, { mode: "persistentSequential" });
    }
    await run("state", "move", "elsewhere");
    const master = cluster.master(first);
    await master.waitForLine(/audit - state move requested .*elsewhere/);
    assert.deepEqual(master.text.match(/(?<=audit - ).*/g)!.slice(0, -1), [
      'pause requested by=ann from=host1 requestedAt=2026-01-02T03:04:05.678Z detail="new disk"',
    ]);
  });
});
