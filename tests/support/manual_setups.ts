/** The calls of `init` behind each row of the table in docs/failover-time.md. */
import type { Plan } from "../../src/hosts/init/plan.ts";
import { planOf } from "./planned_init.ts";

const COMMAND = "--command app";
const ADDRESS = "--virtual-ip 10.0.0.9/24";
/** The only unit of these setups that the hosts report as needing no cleanup. */
const PLAIN_UNIT = "--unit nginx";
const MOUNT = "--unit srv.mount";
const OCF = "--unit ocf@web";
const FENCE = "--fence fence_ipmilan";
const DRBD = `--watchdog --drbd r0 ${MOUNT}`;
const DRBD_GUIDE = `${DRBD} ${ADDRESS} -D masterd.jobmanager.after-stop-timeout=10s`;

function closed(...calls: string[]): string[] {
  return calls.map((call) => `${call} --secure`);
}

function closedAndOpen(...calls: string[]): string[] {
  return [...closed(...calls), ...calls];
}

/** All calls of a row must give its times. */
export const SETUPS: Readonly<Record<string, readonly string[]>> = {
  "`--command`, also with `--fence`": closed(
    COMMAND,
    `${COMMAND} ${ADDRESS}`,
    `${COMMAND} ${FENCE}`,
  ),
  "`--command`, in an open cluster": [COMMAND, `${COMMAND} ${ADDRESS}`],
  "`--unit`, without a mount or stop command": closedAndOpen(
    PLAIN_UNIT,
    `${PLAIN_UNIT} ${ADDRESS}`,
  ),
  "other units, or `--after-stop`": closedAndOpen(MOUNT, `${COMMAND} --after-stop true`),
  "`--unit ocf@NAME`, also with `--fence`": closedAndOpen(OCF, `${OCF} ${FENCE}`),
  "`--fence` with units": closedAndOpen(`${FENCE} ${MOUNT}`, `${FENCE} ${PLAIN_UNIT}`),
  "`--fence` and `--watchdog` with a command": closed(`${FENCE} --watchdog ${COMMAND}`),
  "`--fence` and `--watchdog` with units": closedAndOpen(`${FENCE} --watchdog ${MOUNT}`),
  "`--fence` and `--watchdog` with `--drbd` as in its guide": closed(`${FENCE} ${DRBD_GUIDE}`),
  "`--watchdog` with a command": closedAndOpen(`--watchdog ${COMMAND}`),
  "`--watchdog` with units": closedAndOpen(`--watchdog ${MOUNT} ${ADDRESS}`),
  "`--watchdog` with `--after-stop`, or with `--drbd`": closedAndOpen(
    `--watchdog ${COMMAND} --after-stop true`,
    DRBD,
  ),
  "`--watchdog` with `--unit ocf@NAME`": closedAndOpen(`--watchdog ${OCF}`),
  "`--watchdog` with `--drbd` as in its guide": closed(DRBD_GUIDE),
  "`--command` with `--failover-time 1500ms`": closedAndOpen(`${COMMAND} --failover-time 1500ms`),
  "`--command` with `--failover-time 10s`": closedAndOpen(`${COMMAND} --failover-time 10s`),
  "the same with `--virtual-ip`": closedAndOpen(`${COMMAND} --failover-time 10s ${ADDRESS}`),
};

/** What `init` plans for two masters and a witness with these options. */
export function planOfSetup(options: string): Promise<Plan> {
  const endWithKill = options.includes(PLAIN_UNIT);
  return planOf(`host1 host2 --witness host3 ${options}`, { endWithKill });
}
