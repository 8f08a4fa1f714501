import assert from "node:assert/strict";
import type { Setup } from "../../../../src/config/change_needs.ts";
import { readConfiguration } from "../../../../src/config/read_configuration.ts";
import { parseMainFile } from "../../../../src/config/sources.ts";
import type { Observation, ObservedDaemon } from "../../../../src/hosts/apply/observation.ts";
import { findWork, planSteps } from "../../../../src/hosts/apply/plan.ts";
import type { Step, Surplus } from "../../../../src/hosts/apply/step.ts";
import type { Host } from "../../../../src/hosts/host.ts";
import { compareSetups, compareZooCfgs } from "../../../../src/reload/comparison.ts";
import { setupOf } from "../../../../src/reload/setup.ts";

const SOURCE = { homeDir: "/m", confDir: "/m/conf", environment: {}, dynamicProperties: [] };
const TICK = "masterd.zookeeper.tick-time";
const SESSION = "high-availability.zookeeper.client.session-timeout";
const COMMAND = "masterd.jobmanager.command";
const [A, B, C, D] = ["a", "b", "c", "d"].map((name) => ({ name, key: name, isLocal: false })) as [
  Host,
  Host,
  Host,
  Host,
];

/** Keys, and further lines of `zoo.cfg`. */
type Edit = Record<string, string>;

async function setup({ "zoo.cfg": lines = "", ...keys }: Edit, hosts: Host[]): Promise<Setup> {
  const text = Object.entries({
    "high-availability": "zookeeper",
    "high-availability.zookeeper.quorum": "a,b,c",
    "high-availability.storageDir": "/state",
    [TICK]: "1 s",
    [SESSION]: "15 s",
    [COMMAND]: "app",
    ...keys,
  }).map((entry) => entry.join(": ")).join("\n");
  const mainFile = await parseMainFile({ file: "flink-conf.yaml", text });
  const servers = hosts.map(({ name }, index) => `server.${index + 1}=${name}:2888:3888`);
  const zooCfg = ["tickTime=1000", "syncLimit=4", lines, ...servers].join("\n");
  return setupOf(await readConfiguration({ ...SOURCE, mainFile }), { "zoo.cfg": zooCfg }, SOURCE);
}

interface Situation {
  before?: Edit;
  hosts?: Host[];
  /** The hosts whose daemons already have the edit. */
  current?: Host[];
  stoppedMaster?: Host;
  inMaintenance?: Host;
  surplus?: Surplus[];
}

/** Each host has a master and a server. The first one leads, unless a surplus master does. */
async function plan(edit: Edit, situation: Situation = {}): Promise<Step[]> {
  const { before = {}, hosts = [A, B, C], current = [], stoppedMaster, surplus = [] } = situation;
  const [old, wanted] = [await setup(before, hosts), await setup({ ...before, ...edit }, hosts)];
  const masters = hosts.map((host) => ({ kind: "master", host, port: 1 } as const));
  const servers = hosts.map((host, index) => ({ kind: "server", host, id: index + 1 } as const));
  const options = { ...SOURCE, role: "master", masterHosts: [] } as const;
  const daemons = await Promise.all(
    [...servers, ...masters].map(async (daemon): Promise<ObservedDaemon> => {
      const common = { daemon, isInMaintenance: daemon.host === situation.inMaintenance };
      if (daemon.kind === "master" && daemon.host === stoppedMaster) {
        return { ...common, state: "stopped", changes: [] };
      }
      const setup = current.includes(daemon.host) ? wanted : old;
      const changes = daemon.kind === "server"
        ? await compareZooCfgs(setup, wanted)
        : await compareSetups(setup, wanted, options);
      return { ...common, state: "running", setup, changes };
    }),
  );
  const former = { master: [], worker: [], server: [] };
  const cluster: Observation = {
    ...{ wanted, daemons, surplus, hosts, disruptive: [], missed: [], unreachable: [] },
    survey: { wanted, hosts: [], asked: [], deployed: [], named: [], former, missing: [] },
    listed: { masters, servers, workers: [] },
    leader: surplus.some(({ leader }) => leader) ? undefined : masters[0],
  };
  const facts = { undeployed: [], hasUnits: false, hasNewUnit: false };
  return planSteps({ ...facts, cluster, work: findWork(cluster) });
}

/** The verb and the first object of each step. */
async function outline(edit: Edit, situation?: Situation): Promise<string> {
  return (await plan(edit, situation))
    .map(({ text }) => [text.split(" ")[0], /master(?!d)|server/.exec(text)?.[0]].join(" ").trim())
    .join(", ");
}

function ticks(ms: number, lines = ""): Edit {
  return { [TICK]: `${ms} ms`, "zoo.cfg": `tickTime=${ms}\n${lines}` };
}

Deno.test("planSteps() restarts only the daemons that lack a change", async () => {
  assert.deepEqual(await plan({}), []);
  const [step, ...others] = await plan({ [COMMAND]: "new" }, { current: [A, B] });
  assert.deepEqual(
    [step!.text, step!.effect, others],
    [`Restart master c:1, for ${COMMAND}`, undefined, []],
  );
  assert.equal(await outline({ "zoo.cfg": "snapCount=9" }), "Restart server");
});

Deno.test("planSteps() never lets a master assume shorter ticks than a server has", async () => {
  assert.equal(await outline(ticks(2000)), "Restart master, Restart server");
  assert.equal(await outline(ticks(800)), "Restart server, Restart master");
  assert.equal(
    await outline(ticks(800), { stoppedMaster: C }),
    "Restart server, Start master, Restart master, Wait",
  );
});

Deno.test("findWork() skips a host in maintenance, but not for a change of the ticks", async () => {
  const situation = { inMaintenance: C };
  assert.match((await plan({ [COMMAND]: "new" }, situation))[0]!.text, /masters on a and b,/);
  await assert.rejects(plan(ticks(800), situation), /all servers need .* maintenance off c\.$/);
  await assert.rejects(plan(ticks(2000), situation), /all masters need/);
});

Deno.test("planSteps() lets the servers grant a session before a master asks for it", async () => {
  const long = { [SESSION]: "40 s", "zoo.cfg": "maxSessionTimeout=40000" };
  assert.equal(await outline(long), "Restart server, Restart master");
  assert.equal(
    await outline({ [SESSION]: "15 s", "zoo.cfg": "" }, { before: long }),
    "Restart master, Restart server",
  );
});

Deno.test("planSteps() needs a stop where a restart would cost the leader or the quorum", async () => {
  const reason = async (edit: Edit, situation?: Situation) =>
    (await plan(edit, situation))[0]!.stopReason!;
  assert.match(await reason({ [COMMAND]: "new" }, { hosts: [A] }), /No standby/);
  assert.match(await reason({ "zoo.cfg": "snapCount=9" }, { hosts: [A, B] }), /no quorum/);
  assert.match(await reason(ticks(100)), /syncLimit=10/);
  // The outdated servers are the quorum.
  assert.match(await reason({ "zoo.cfg": "sslQuorum=true" }, { current: [A] }), /sslQuorum/);
  assert.equal(
    await outline({ "zoo.cfg": "sslQuorum=true" }, { current: [A, B] }),
    "Stop server, Start server, Wait",
  );
});

Deno.test("findWork() refuses to abandon the data of the servers", async () => {
  await assert.rejects(plan({ "zoo.cfg": "dataDir=/new" }), /abandon data[^]*move its data/);
});

Deno.test("planSteps() moves the service once if its leader is removed", async () => {
  const leader = { kind: "master", host: D, port: 1 } as const;
  const standby = {
    host: D,
    isReached: true,
    daemons: [leader],
    keepsOthers: false,
    mayLead: true,
  };
  const edit = { [COMMAND]: "new", "masterd.notify-timeout": "1 s" };
  assert.equal(await outline(edit, { surplus: [standby] }), "Stop master, Reload, Restart master");
  const steps = await plan(edit, { surplus: [{ ...standby, leader }] });
  assert.deepEqual(steps.map(({ effect }) => effect !== undefined), [false, false, true]);
  assert.match(steps[2]!.text, /remove master d:1/);
});

Deno.test("planSteps() announces what the clients of a removed worker notice", async () => {
  const daemons = [{ kind: "worker", host: D, instance: 0 } as const];
  const surplus = [{ host: D, isReached: true, daemons, keepsOthers: false, mayLead: false }];
  const effectWith = async (before: Edit) => (await plan({}, { before, surplus }))[0]!.effect;
  assert.equal(await effectWith({}), undefined);
  const before = { "masterd.jobmanager.address": "5432", "masterd.taskmanager.forward": "6432" };
  assert.match((await effectWith(before))!, /forwarded ports end/);
});
