/**
 * The rows about masters, the election and ZooKeeper.
 * @module
 */
import { encodeJson } from "../../../src/base/json_document.ts";
import { markRetired } from "../../../src/election/retirement.ts";
import { main } from "../../support/daemons/program.ts";
import { sourceScript } from "../../support/hosts/installation.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { commandsIn, type Row, untilFindings, untilOnly } from "./row.ts";
import { LAYOUT, type Service } from "./service.ts";

const ROOT = new URL("../../../", import.meta.url);
const START = "masterd start-cluster";

async function stop(service: Service, role: "leader" | "standby"): Promise<number> {
  const port = await service.portOf(role);
  await service.stop(port);
  return port;
}

/** Real moves would take minutes, because of their delays. */
async function recordMoves(service: Service, record: object): Promise<void> {
  const zk = await service.connect();
  await zk.createPath(LAYOUT.failback);
  await zk.setData(LAYOUT.failback, encodeJson({ format: 1, ...record }));
  await service.release();
}

/** Returns the master that is elected, but whose program is not ready. */
async function electSlowly(service: Service): Promise<number> {
  const next = await service.portOf("standby");
  await service.sh("touch slow");
  await stop(service, "leader");
  await until(() => service.status(next), ({ command }) => command?.kind === "running");
  await service.sh(START);
  return next;
}

export const ELECTION_ROWS: readonly Row<Service>[] = [
  {
    finding: "paused",
    cause: (service) => service.sh("masterd pause"),
    follow: ["masterd resume"],
  },
  {
    finding: "paused-without-leader",
    isSlow: true,
    cause: async (service) => {
      await service.sh("masterd pause");
      await stop(service, "leader");
    },
    follow: ["masterd resume"],
    afterwards: (service) => service.sh(START),
  },
  {
    finding: ["masters-missing", "remarks"],
    isSlow: true,
    cause: async (service) => {
      await service.sh("echo localhost >conf/workers");
      await stop(service, "standby");
    },
    follow: [START],
    afterwards: (service) => service.revert("bin/taskmanager.sh stop; masterd reload"),
  },
  {
    finding: "no-masters",
    isSlow: true,
    cause: (service) => service.sh("bin/jobmanager.sh stop-all"),
    follow: [START],
  },
  {
    finding: "leader-silent",
    isSlow: true,
    cause: async (service) => service.crash(await service.portOf("leader")),
    follow: [START],
  },
  {
    finding: "zombie-latch",
    isSlow: true,
    cause: async (service) => {
      await service.crash(await electSlowly(service));
      await service.sh("rm slow");
    },
    follow: [START],
  },
  {
    finding: "no-leader",
    isSlow: true,
    cause: async (service) => {
      // After half of this time, the finding would be slow-start.
      await service.set("masterd.jobmanager.ready-timeout", "10 min");
      await service.sh("masterd reload");
      await electSlowly(service);
    },
    follow: ["masterd apply", (service) => service.sh("rm slow")],
    afterwards: (service) => service.revert("masterd reload"),
  },
  {
    finding: "rivals",
    isSlow: true,
    cause: async (service) => {
      await service.stop(service.ports[1]);
      // A master that remembers its election would refuse to lead.
      await service.sh(
        `rm state/masterd-host-*.${service.ports[1]}.*
        bin/jobmanager.sh start localhost ${service.ports[1]} -D high-availability=none`,
      );
    },
    follow: [(service) => service.stop(service.ports[1])],
    afterwards: (service) => service.sh(START),
  },
  {
    finding: "maintenance-without-reserve",
    isSlow: true,
    cause: async (service) =>
      service.sh(`masterd maintenance on localhost:${await stop(service, "standby")}`),
    follow: ["masterd maintenance off", START],
  },
  {
    finding: "maintenance-without-leader",
    isSlow: true,
    cause: (service) => service.sh("masterd maintenance on localhost --force"),
    follow: ["masterd maintenance off", START],
  },
  {
    finding: "repeated-moves",
    isSlow: true,
    cause: async (service) => {
      await recordMoves(service, { moves: 3 });
      // Only with failback does a healthy leader read the record again.
      await service.set("high-availability.failback-delay", "1 s");
      await service.sh("masterd reload");
    },
    follow: ["masterd program start"],
  },
  {
    finding: "failback-suspended",
    isSlow: true,
    cause: async (service) => {
      const port = await service.portOf("standby");
      await recordMoves(service, { attempts: Array(3).fill(`localhost:${port}`) });
      await service.set("high-availability.failback-delay", "1 s");
      await service.sh(`sed -i 's/:${port}/& priority=1/' conf/masters; masterd reload`);
    },
    follow: ["masterd switchover"],
    afterwards: (service) => service.revert("masterd reload"),
  },
  {
    finding: "version-too-old",
    isSlow: true,
    cause: async (service) => {
      const registration = encodeJson({ participant: "localhost:1", version: "0.7.0" });
      await (await service.connect()).create(`${LAYOUT.masters}/old`, registration, {
        mode: "ephemeral",
      });
    },
    follow: [(service) => service.release()],
    afterwards: (service) => service.sh("masterd reset-failsafe"),
  },
  {
    finding: "different-versions",
    isSlow: true,
    cause: async (service) => {
      const port = await stop(service, "standby");
      const { home } = service;
      await Deno.writeTextFile(
        `${home}/other.js`,
        `import manifest from "${ROOT}deno.json" with { type: "json" };
        manifest.version = "99.0.0";
        await import("${ROOT}main.ts");`,
      );
      const other = `--config '${ROOT.pathname}deno.json' '${home}/other.js' "$@"`;
      await Deno.writeTextFile(
        `${home}/masterd`,
        sourceScript().replace(`'${main.pathname}' "$@"`, other),
      );
      await service.sh(`bin/jobmanager.sh start localhost ${port}`);
      await untilOnly(service, "different-versions");
    },
    follow: [
      ({ home }) => Deno.writeTextFile(`${home}/masterd`, sourceScript()),
      "masterd rolling-restart",
    ],
  },
  {
    finding: "ticks-too-long",
    isSlow: true,
    cause: async (service) => {
      await service.set("masterd.zookeeper.tick-time", "250 ms");
      await service.sh("masterd rolling-restart");
    },
    follow: [(service) => service.revert(), "masterd apply"],
  },
  {
    finding: "fencing-incomplete",
    isSlow: true,
    cause: async (service) => {
      await service.sh("umask 077; mkdir conf/fence; echo plug=1 >conf/fence/localhost");
      await service.set("masterd.jobmanager.fence-agent", "/bin/true");
    },
    follow: ["masterd rolling-restart"],
    afterwards: (service) => service.revert("rm -r conf/fence; masterd rolling-restart"),
  },
  {
    finding: "failsafe-off",
    cause: async (service) => {
      const zk = await service.connect();
      await zk.create(`${LAYOUT.latch}/other-latch-`, new Uint8Array(), {
        mode: "ephemeralSequential",
      });
      await untilFindings(service, (all) => all.some(({ name }) => name === "failsafe-off"));
      await service.release();
    },
    follow: ["masterd reset-failsafe"],
  },
  {
    finding: "failsafe-unconfirmed",
    isSlow: true,
    cause: async (service) => {
      await Promise.all(service.ports.map((port) => service.crash(port)));
      await service.sh(`rm state/masterd-host-*; ${START}`);
    },
    follow: ["masterd reset-failsafe"],
  },
  {
    finding: "no-quorum",
    when: "first of a ZooKeeper that another installation runs, then of its own",
    isSlow: true,
    cause: async (service) => {
      await service.sh("masterd stop-zookeeper-quorum; sed -i /^server/d conf/zoo.cfg");
      await untilFindings(
        service,
        (all) =>
          all.some(({ name, advice }) => name === "no-quorum" && commandsIn(advice!).length === 0),
      );
      await service.sh("cp conf.original/zoo.cfg conf");
    },
    follow: ["masterd start-zookeeper-quorum"],
  },
  {
    finding: "connection-limit",
    isSlow: true,
    cause: async (service) => {
      await service.sh(
        "sed -i '/^maxClientCnxns/s/=.*/=1/' conf/zoo.cfg; bin/zookeeper.sh stop; bin/zookeeper.sh start 0",
      );
    },
    fill: () => ({ N: "0" }),
    follow: [
      (service) => service.sh("cp conf.original/zoo.cfg conf"),
      "bin/zookeeper.sh stop",
      "bin/zookeeper.sh start",
    ],
  },
  {
    finding: "retired",
    isSlow: true,
    cause: async (service) => {
      await service.sh("bin/jobmanager.sh stop-all");
      await markRetired(await service.connect(), { layout: LAYOUT, signal: testTimeout() });
      await service.release();
    },
    follow: [START],
  },
  {
    finding: "zookeeper-lost-data",
    isSlow: true,
    cause: (service) =>
      service.sh("bin/zookeeper.sh stop; rm -r state/zookeeper-0; bin/zookeeper.sh start 0"),
    follow: ["masterd stop-cluster", (service) => service.sh(START)],
  },
];
