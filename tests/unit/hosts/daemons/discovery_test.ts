import assert from "node:assert/strict";
import {
  APACHE_MAIN_CLASS,
  type Identification,
  identify,
} from "../../../../src/hosts/daemons/discovery.ts";
import type { ProcessDetails } from "../../../../src/hosts/daemons/process_table.ts";
import { ownPidFile } from "../../../../src/hosts/daemons/settings.ts";
import { SETTINGS } from "./settings.ts";

const ENVIRONMENT = {
  MASTERD_HOME: "/opt/m",
  MASTERD_READY_FILE: "/tmp/masterd-bob-0123abcd-taskexecutor-2.ready",
};
const argvWith = (confDir: string) => ["/opt/m/masterd", "taskmanager", "--configDir", confDir];
const WORKER: ProcessDetails = {
  pid: 50,
  startTime: 9,
  parent: 1,
  session: 50,
  uid: 1001,
  cgroup: "0::/user.slice",
  argv: argvWith("/opt/m/conf"),
  environment: ENVIRONMENT,
};
const UNLISTED = { line: undefined, settings: SETTINGS };
const LINE = { pid: 50, startTime: 9, name: "2", host: "host1", pidFile: ownPidFile(SETTINGS) };
const withVariables = (more: Record<string, string>) => ({
  environment: { ...ENVIRONMENT, ...more },
});

Deno.test("identify() takes the name from the ready file, but not the directory", () => {
  const pidFile = "/opt/m/run/masterd-bob-0123abcd-taskexecutor.pid";
  assert.deepEqual(identify(WORKER, UNLISTED), { kind: "own", instance: { ...LINE, pidFile } });
});

const CASES: [string, Partial<ProcessDetails>, Identification["kind"]][] = [
  ["a deleted version", { argv: argvWith("/opt/m/versions/1/conf") }, "own"],
  ["another configuration", { argv: argvWith("/opt/m/conf2") }, "unrelated"],
  ["another installation", withVariables({ MASTERD_HOME: "/opt/n" }), "unrelated"],
  ["a unit", { environment: { MASTERD_HOME: "/opt/m" } }, "unrelated"],
  ["a command", { argv: ["flink", "taskmanager"] }, "unrelated"],
  ["another session", { session: 49 }, "unrelated"],
  ["another FLINK_IDENT_STRING", withVariables({ FLINK_IDENT_STRING: "bob" }), "separate"],
  ["another FLINK_PID_DIR", withVariables({ FLINK_PID_DIR: "/tmp" }), "separate"],
  ["another user", { environment: undefined }, "unverified"],
  ["another user's configuration", { environment: undefined, argv: argvWith("/c") }, "unrelated"],
  ["another user's unit", { environment: undefined, cgroup: "0::/masterd-a.service" }, "unrelated"],
];

for (const [what, change, kind] of CASES) {
  Deno.test(`identify() treats a process of ${what} as ${kind}`, () => {
    assert.equal(identify({ ...WORKER, ...change }, UNLISTED).kind, kind);
  });
}

Deno.test("identify() accepts a listed daemon in the foreground or of another user", () => {
  for (const environment of [{ MASTERD_HOME: "/opt/m" }, undefined]) {
    const found = identify(
      { ...WORKER, session: 1, environment },
      { line: LINE, settings: SETTINGS },
    );
    assert.deepEqual(found, { kind: "own", instance: LINE });
  }
});

Deno.test("identify() finds the configuration of Apache ZooKeeper in its options or variables", () => {
  const kindOf = (options: string[], variables: Record<string, string>) =>
    identify(
      {
        ...WORKER,
        argv: ["java", ...options, APACHE_MAIN_CLASS, "/data/masterd-zoo.cfg"],
        ...withVariables({
          MASTERD_READY_FILE: "/masterd-a-0123abcd-zookeeper-1.ready",
          ...variables,
        }),
      },
      { line: undefined, settings: { ...SETTINGS, kind: "zookeeper" } },
    ).kind;
  assert.equal(kindOf([], {}), "own");
  assert.equal(kindOf([], { FLINK_CONF_DIR: "/c" }), "unrelated");
  assert.equal(kindOf(["-Dmasterd.configDir=/opt/m/conf"], { FLINK_CONF_DIR: "." }), "own");
});
