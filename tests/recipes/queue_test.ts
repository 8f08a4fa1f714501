import assert from "node:assert/strict";
import { resolve } from "node:path";
import { freePorts } from "../support/ports.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { MasterdHome } from "../support/daemons/masterd_home.ts";
import { requirePrograms } from "../support/programs.ts";
import { quickKind } from "../support/zookeeper_kind.ts";

requirePrograms(["node"]);

const EXAMPLE = resolve(import.meta.dirname!, "../../examples/queue");

/** Repeats a request until it succeeds, as a client of the queue does. */
async function call(
  port: string,
  method: string,
  path: string,
): Promise<{ jobs: object; epoch: string }> {
  const send = async () =>
    (await fetch(`http://127.0.0.1:${port}${path}`, { method, signal: testTimeout() })).json();
  return await until(send, ({ error }) => error === undefined);
}

Deno.test("the example queue takes its jobs and its log to a hot standby on another host", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind, tickTimeMs: 2000 });
  const [service, forward, ...web] = freePorts(4).map(String) as [string, string, string, string];
  const replacements: Record<string, string> = {
    "localhost:2181": server.address,
    "7000": service,
    "7001": forward,
    "examples/queue": EXAMPLE,
  };
  const conf = (await Deno.readTextFile(`${EXAMPLE}/conf/flink-conf.yaml`))
    .replace(new RegExp(Object.keys(replacements).join("|"), "g"), (text) => replacements[text]!);
  const files = {
    "conf/flink-conf.yaml": conf,
    "conf/masters": web.map((port) => `localhost:${port}\n`).join(""),
  };
  await using one = await MasterdHome.create(files);
  await using other = await MasterdHome.create(files);
  const first = one.start("jobmanager", "--host", "localhost", "--webui-port", web[0]);
  await first.waitForLine("leader address published");
  other.start("jobmanager", "--host", "localhost", "--webui-port", web[1]);

  const ids = Array.from({ length: 20 }, (_, index) => String(index));
  await Promise.all(ids.map((id) => call(service, "PUT", `/jobs/${id}`)));
  const { epoch } = await call(service, "DELETE", "/jobs/0");
  const status = async (port: string) =>
    (await fetch(`http://localhost:${port}/api/v1/status`)).json();
  await until(() => status(web[0]), ({ state }) => state?.files?.bytes > 0);
  await until(() => status(web[1]), ({ role }) => role === "standby");
  await call(service, "PUT", "/jobs/last");
  await first.kill();
  const { jobs } = await until(
    () => call(service, "GET", "/jobs"),
    (reply) => reply.epoch !== epoch,
  );
  assert.deepEqual(Object.keys(jobs), [...ids.slice(1), "last"]);

  one.start("taskmanager");
  await until(() => call(forward, "GET", "/jobs"), ({ jobs }) => Object.keys(jobs).length === 0);
  const log = await Deno.readTextFile(`${other.homeDir}/state/queue/completed.log`);
  assert.deepEqual(new Set(log.trim().split("\n")), new Set([...ids, "last"]));
});
