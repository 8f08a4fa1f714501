import assert from "node:assert/strict";
import { chmod, readFile, rename, rm, writeFile } from "node:fs/promises";
import type { ClusterDocument } from "../../src/api/cluster_document.ts";
import type { NodeStatus } from "../../src/api/status.ts";
import { fullStep } from "../support/full_run.ts";
import { sourceScript } from "../support/hosts/installation.ts";
import { freePorts } from "../support/ports.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { Installation } from "./installation.ts";
import { run } from "../support/login_shell.ts";

const PROGRAM = `#!/bin/sh
cd "$MASTERD_CONF_DIR/.."
[ ! -e "broken$MASTERD_WEBUI_PORT" ] || exit 1
while IFS= read -r line && [ -n "$line" ]; do :; done
exec 9>lock; flock -n 9 || touch overlap
exec sleep 1000
`;

async function get<T>(port: number, name: string): Promise<T> {
  return await (await fetch(`http://localhost:${port}/api/v1/${name}`, { signal: testTimeout() }))
    .json();
}

Deno.test("maintenance and failback in a cluster from init", async (test) => {
  await using installation = await Installation.create();
  await rename(installation.path("conf"), installation.path("conf.example"));
  await writeFile(installation.path("masterd"), sourceScript());
  const program = installation.path("program");
  await writeFile(program, PROGRAM, { mode: 0o755 });
  const [zookeeper, preferred, other] = freePorts(3) as [number, number, number];
  const [a, b] = [`localhost:${preferred}`, `localhost:${other}`];
  const masterd = async (expected: number, words: string) => {
    const environment = { MASTERD_HOME: installation.home };
    const { code, lines, errors } = await run(installation.path("masterd"), words.split(" "), {
      environment,
    });
    const text = [...lines, errors].join("\n");
    assert.equal(code, expected, text);
    return text;
  };
  const untilStatus = (port: number, holds: (status: NodeStatus) => boolean) =>
    until(() => get<NodeStatus>(port, "status"), holds);
  await masterd(
    0,
    [
      `init --skip-checks ${a} ${b} --zookeeper-port ${zookeeper} --failover-time 20s --command ${program}`,
      "masterd.zookeeper.server=embedded",
      "masterd.jobmanager.standby=hot",
      "high-availability.failback-delay=3s",
    ].join(" -D "),
  );
  await installation.configure({ masters: `${a} priority=10\n${b}\n`, workers: "" });
  await masterd(0, "start-cluster --wait");
  await untilStatus(preferred, ({ role }) => role === "leader");

  await test.step("maintenance moves leadership, and a stopped master only causes a warning", async () => {
    assert.match(await masterd(1, "maintenance on localhots"), /did you mean localhost\?/);
    assert.match(
      await masterd(0, `maintenance on ${a} --reason disk`),
      RegExp(`${b} leads, without a standby`),
    );
    assert.match(await masterd(1, `maintenance on ${b}`), /no other master could take over/);
    assert.match(await masterd(1, `switchover ${a}`), /cannot lead: it is in maintenance/);
    await installation.run("jobmanager.sh", ["stop", "localhost", `${preferred}`]);
    const started = await masterd(0, "start-cluster --wait");
    assert.match(started, RegExp(`^${a} +unreachable .* in maintenance`, "m"));
    assert.match(await masterd(0, "status"), /is in maintenance since \S+ by \S+ \(disk\)/);
    const { verdict, masters } = await until(
      () => get<ClusterDocument>(other, "cluster"),
      ({ masters }) => masters.length === 2,
    );
    assert.deepEqual(
      [verdict.name, masters[1]!.maintenance?.reason],
      ["maintenance-without-reserve", "disk"],
    );
  });

  await test.step("it outlasts a restart, and leadership returns at its end", async () => {
    await installation.run("jobmanager.sh", ["start", "localhost", `${preferred}`]);
    await untilStatus(preferred, ({ maintenance }) => maintenance?.reason === "disk");
    await masterd(0, "maintenance off localhost");
    await untilStatus(preferred, ({ role }) => role === "leader");
  });

  await fullStep(test, "a switchover waits for a hot standby that is restarting", async () => {
    const { command } = await untilStatus(other, ({ command }) => command?.kind === "standby");
    const broken = installation.path(`broken${other}`);
    await writeFile(broken, "");
    Deno.kill(command!.pid as number, "SIGKILL");
    await untilStatus(other, ({ command }) => Number(command?.pauseMs) > 3000);
    assert.match(await masterd(1, "switchover --timeout 1"), /waiting for .*\n.* cannot lead/);
    await rm(broken);
    assert.match(await masterd(0, "switchover"), /switched over/);
    await untilStatus(preferred, ({ role }) => role === "leader");
  });

  await fullStep(test, "a switchover refuses a master that cannot run the program", async () => {
    await untilStatus(other, ({ command }) => command?.kind === "standby");
    await chmod(program, 0o644);
    await untilStatus(other, ({ cannotLead }) => cannotLead !== undefined);
    assert.match(await masterd(1, `maintenance on ${a}`), /is refused: .* it cannot run/);
  });

  await test.step("forced maintenance of all masters stops the service", async () => {
    assert.match(await masterd(0, "maintenance on localhost --force"), /there is no leader/);
    assert.match(await masterd(1, "status"), /critical: No master takes part in the election/);
  });

  await masterd(0, "stop-cluster");
  await assert.rejects(readFile(installation.path("overlap")));
});
