import assert from "node:assert/strict";
import { readFile, rename, writeFile } from "node:fs/promises";
import type { NodeStatus } from "../../src/api/status.ts";
import { sourceScript } from "../support/hosts/installation.ts";
import { freePorts } from "../support/ports.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { Installation } from "./installation.ts";
import { run } from "../support/login_shell.ts";

/** Runs the file that the test has written for the port of its master. */
const CHECK = `#!/bin/sh
cd "$(dirname "$0")"
. "./check$MASTERD_WEBUI_PORT"
`;

Deno.test("a host check without a command moves leadership", async (test) => {
  await using installation = await Installation.create();
  await rename(installation.path("conf"), installation.path("conf.example"));
  await writeFile(installation.path("masterd"), sourceScript());
  await writeFile(installation.path("check"), CHECK, { mode: 0o755 });
  const [zookeeper, ...ports] = freePorts(3) as [number, number, number];
  const masterd = async (expected: number, words: string) => {
    const environment = { MASTERD_HOME: installation.home };
    const { code, lines, errors } = await run(installation.path("masterd"), words.split(" "), {
      environment,
    });
    const text = [...lines, errors].join("\n");
    assert.equal(code, expected, text);
    return text;
  };
  const statusOf = async (port: number): Promise<NodeStatus> =>
    await (await fetch(`http://localhost:${port}/api/v1/status`, { signal: testTimeout() })).json();
  const setCheck = (port: number, script: string) =>
    writeFile(installation.path(`check${port}`), script);
  const untilCheck = (port: number, holds: RegExp) =>
    until(() => statusOf(port), ({ hostCheck }) => holds.test(JSON.stringify(hostCheck ?? null)));
  const untilLeader = (port: number) =>
    until(() => statusOf(port), ({ role }) => role === "leader");

  for (const port of ports) await setCheck(port, "true");
  const output = await masterd(
    0,
    `init --skip-checks localhost:${
      ports.join(" localhost:")
    } --zookeeper-port ${zookeeper} --failover-time 20s ` +
      `--check exec:${installation.path("check")} -D masterd.zookeeper.server=embedded ` +
      "-D masterd.jobmanager.check-interval=3s -D masterd.jobmanager.check-failures=2",
  ) + await masterd(0, "start-cluster --wait") + await masterd(0, "doctor");
  assert.doesNotMatch(output, /runs no (command|program)/);
  assert.match(output, /leads \(epoch \d+\)$/m);
  const [a, b] = (await statusOf(ports[0])).role === "leader" ? ports : [ports[1], ports[0]];

  await test.step("a standby that fails says why, and is no target", async () => {
    await setCheck(b, "echo no gateway; false");
    await untilCheck(b, /failing/);
    assert.match(
      await masterd(1, "doctor"),
      /is impaired, .*: it fails its host check .*no gateway/,
    );
    assert.match(await masterd(1, "switchover"), /is impaired: it fails its host check/);
  });

  await test.step("a leader whose check hangs stays while no standby passes", async () => {
    await setCheck(a, "sleep 1000");
    await untilCheck(a, /failing.*No answer within/);
    assert.match(
      await masterd(1, "status"),
      RegExp(`critical: The leader localhost:${a} fails .* no standby`),
    );
  });

  await test.step("it stays during a pause, and then switches over", async () => {
    const failedAt = performance.now();
    await masterd(0, "pause");
    await setCheck(b, "true");
    await untilCheck(b, /recovering|passing/);
    assert.match(await masterd(1, "status"), /stays because failovers are paused/);
    const outageMs = performance.now() - failedAt;
    await masterd(0, "resume");
    await untilLeader(b);
    const { cause, gapMs } = await until(
      async () => JSON.parse((await masterd(0, "history --json")).split("\n")[0]!)[0],
      ({ port }) => port === b,
    );
    assert.equal(cause, "host check failed");
    assert.ok(gapMs >= outageMs, `${gapMs} ms are recorded for more than ${outageMs} ms`);
  });

  await test.step("a reload removes the check", async () => {
    const file = installation.path("conf", "flink-conf.yaml");
    await writeFile(
      file,
      (await readFile(file, "utf8")).replace(/^masterd.jobmanager.check:.*/m, ""),
    );
    await masterd(0, "reload");
    await untilCheck(a, /null/);
    await masterd(0, "switchover");
    await untilLeader(a);
  });

  await masterd(0, "stop-cluster");
});
