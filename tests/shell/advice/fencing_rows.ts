/**
 * The rows about fencing. Their commands are in the sentence of the finding.
 * @module
 */
import { encodeClaim } from "../../../src/election/claims.ts";
import { freePorts } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { type Row, untilFindings } from "./row.ts";
import { LAYOUT, type Service } from "./service.ts";

/** A host on which no master runs. */
const LOST = "127.0.0.2";
const CONFIRM = `masterd fence confirm ${LOST}`;
/** Reports each host as off. */
const AGENT = "#!/bin/sh\n! grep -q '^action=status' || exit 2\n";

/** Restarts the masters with a fence agent. `whileStopped` runs before either can lead. */
async function restart(
  service: Service,
  { wait, whileStopped }: { wait: string; whileStopped?: (service: Service) => Promise<void> },
): Promise<void> {
  await Deno.writeTextFile(`${service.home}/agent`, AGENT, { mode: 0o755 });
  await service.sh("umask 077; mkdir -p conf/fence; echo plug=1 >conf/fence/localhost");
  await service.set("masterd.jobmanager.fence-agent", `${service.home}/agent`);
  await service.set("masterd.jobmanager.fence-wait", wait);
  // It follows a failed fencing.
  await service.set("masterd.jobmanager.cool-down", "1 s");
  const ports = [await service.portOf("standby"), await service.portOf("leader")];
  for (const port of ports) await service.stop(port);
  await whileStopped?.(service);
  for (const port of service.ports) await service.sh(`bin/jobmanager.sh start localhost ${port}`);
}

/** Leaves what the loss of a leader's host leaves in ZooKeeper. */
async function leaveClaim(service: Service): Promise<void> {
  const claim = encodeClaim({ participant: `${LOST}:${freePorts(1)[0]}`, memberId: "lost/1" });
  const zk = await service.connect();
  await zk.createPath(LAYOUT.claims, { signal: testTimeout() });
  await zk.create(`${LAYOUT.claims}/${crypto.randomUUID()}`, claim, { signal: testTimeout() });
  await service.release();
}

async function loseLeader(service: Service, wait = "1 h"): Promise<void> {
  await restart(service, { wait, whileStopped: leaveClaim });
}

/** The new leader reports an obstacle instead of the confirmation. */
function obstacleRow(when: string, cause: string, remedy: string): Row<Service> {
  return {
    finding: "fence-pending",
    when,
    isSlow: true,
    cause: async (service) => {
      await loseLeader(service);
      await untilFindings(service, (all) => all.some(({ name }) => name === "fence-pending"));
      await service.type(cause);
    },
    follow: [remedy, (service) => service.sh(`${CONFIRM} --force`)],
  };
}

export const FENCING_ROWS: readonly Row<Service>[] = [
  { finding: "fence-pending", cause: loseLeader, follow: [CONFIRM] },
  {
    finding: "fence-failed",
    isSlow: true,
    cause: (service) => loseLeader(service, "1 s"),
    follow: [CONFIRM],
  },
  obstacleRow("during a pause", "masterd pause", "masterd resume"),
  // That command waits for the program, and reports the claim that still prevents its start.
  {
    ...obstacleRow("with a stopped program", "masterd program stop", "masterd program start"),
    exitCodes: [1],
  },
  {
    finding: "fence-device-unusable",
    isSlow: true,
    // The device says "off", although that host refuses connections.
    cause: async (service) => {
      await service.sh(`umask 077; mkdir -p conf/fence; echo plug=2 >conf/fence/${LOST}
        echo ${LOST}:${freePorts(1)[0]} >>conf/masters`);
      await restart(service, { wait: "1 s" });
    },
    follow: [
      (service) => loseLeader(service, "1 s"),
      CONFIRM,
      (service) => service.sh("cp conf.original/masters conf; masterd reload"),
    ],
  },
];
