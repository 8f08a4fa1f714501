/** What the test waits for and tries between its steps. */
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { FailoverStatus } from "../../../src/api/cluster_document.ts";
import { type Cluster, within } from "./cluster.ts";
import { isLeader } from "./observers.ts";
import { switchOver, versionOnDisk } from "./operations.ts";
import { serverMode } from "./server_mode.ts";
import { BARS, canServe, FAULTS, has, HOST_FAULTS, hostsUp, type Situation } from "./situation.ts";

/** Waits until a leader serves the client, if that is possible and safe. */
export async function expectService(cluster: Cluster): Promise<void> {
  if (!canServe(cluster) || has(cluster, ["program_stop"]) || !await awaitQuorum(cluster)) return;
  const { serviceMs } = cluster.limits;
  const since = Date.now();
  const isServed = async (): Promise<boolean> => {
    const { host = 0, at = 0 } = cluster.record.last("answer") ?? {};
    return cluster.isServedSince(since) && Date.now() - at < 1000 &&
      !has(cluster, BARS, host) &&
      (has(cluster, ["slow_link"], host) || await isLeader(host));
  };
  await cluster.expect(
    "service",
    0,
    async () =>
      await within(
        serviceMs,
        async () => await isServed() || await protectsMount(cluster, since),
      ) ||
      ((await skipDamping(cluster) || await resetFailsafe(cluster)) &&
        await within(serviceMs, isServed)),
  );
}

/** Whether a leader stays, or is awaited, because it cannot unmount. Unless its command is ready, the status must say so. */
export async function protectsMount(
  cluster: Situation & Pick<Cluster, "record">,
  since: number,
): Promise<boolean> {
  const { record } = cluster;
  const host = record.last("mounts")?.hosts.at(-1);
  if (host === undefined || !has(cluster, ["failing_hook"], host)) return false;
  if (has(cluster, ["failing_check"], host) && await isLeader(host)) return true;
  const isReported = (text: string): boolean =>
    record.between("status", since, Infinity).some(({ severity, sentence }) =>
      severity === "critical" && sentence.includes(text)
    );
  return isReported(`the cleanup on host${host}:8081 has not succeeded`) ||
    has(cluster, ["failing_command", "unplug_clients", "late_mount"], host) &&
      isReported(`host${host}:8081 keeps leadership`);
}

/** If status has no finding although it had time to notice the last step, a switchover must work. */
export async function tryPromise(cluster: Cluster, changedAt: number): Promise<void> {
  const { record, limits, setup } = cluster;
  if (cluster.conditions.length === 0) await cluster.clearWarnings();
  const leader = record.last("answer")?.host ?? 0;
  const seemsWell = (): boolean =>
    record.all("status").findLast(({ host }) => host === leader)?.severity === "ok";
  const standbys = setup.masters.filter((host) => host !== leader && !has(cluster, BARS, host));
  if (standbys.length === 0 || !canServe(cluster)) return;
  if (!has(cluster, FAULTS)) await within(limits.failoverMs, seemsWell);
  if (await within(changedAt + limits.noticeMs - Date.now(), () => !seemsWell())) return;
  if (!await cluster.run("./masterd status --json")) return;
  if (/"severity": ?"(warning|critical)"/.test(record.last("operation")!.output)) return;
  const suspect = standbys.find((host) => cluster.conditions.some((each) => each.host === host));
  const target = suspect ?? standbys.find((host) => host > leader) ?? standbys[0]!;
  // Nothing shows how a congested link will behave, that a hook or the command will fail, or that a hook or a unit lacks its volume.
  const isPromised = !has(cluster, ["slow_link"]) && !has(cluster, ["failing_hook"], leader) &&
    !has(cluster, ["failing_command"], target) && !hasUnreadFile(cluster) &&
    !((setup.hasHooks || setup.hasUnits) && has(cluster, ["late_mount"], target));
  await switchOver(cluster, target, { isPromised });
}

/** The subject of the wait that follows the kill of a leader. */
export const PROMISED_FAILOVER = "the failover that status has promised";

/** The host of the leader, if status promises a failover although it had time to notice the last step. */
export async function leaderWithPromise(
  cluster: Cluster,
  changedAt: number,
): Promise<number | undefined> {
  const { record, limits, setup } = cluster;
  await sleep(Math.max(0, changedAt + limits.noticeMs - Date.now()));
  let failover: FailoverStatus | undefined;
  let leader = 0;
  await within(limits.noticeMs, async () => {
    await cluster.run("./masterd status --json 2>/dev/null");
    const { output } = record.last("operation")!;
    const report = output.startsWith("{") ? JSON.parse(output.split("\n")[0]!) : {};
    failover = report.failover;
    leader = Number(report.leader?.host?.replace("host", ""));
    return failover?.state !== "unknown";
  }, 1000);
  if (failover?.state !== "ready") return undefined;
  // As in tryPromise(). Nothing shows either that the next process of a master would hang on its binary.
  const isHidden = (host: number): boolean =>
    has(cluster, ["failing_command", "stall_binary"], host) ||
    (setup.hasHooks || setup.hasUnits === true) && has(cluster, ["late_mount"], host);
  const others = setup.masters.filter((host) => host !== leader);
  return has(cluster, ["slow_link"]) || others.some(isHidden) ? undefined : leader;
}

/** Unlike expectService(), this helps the cluster in no way, and does not ask whether it can serve. */
export async function expectFailover(cluster: Cluster, former: number): Promise<void> {
  const since = Date.now();
  await cluster.expect(
    PROMISED_FAILOVER,
    cluster.limits.serviceMs,
    () => cluster.isServedSince(since) && cluster.record.last("answer")!.host !== former,
  );
}

/** Whether all masters have a file that the running unit has not read. Status must report any other difference. */
function hasUnreadFile(cluster: Cluster): boolean {
  const { setup, record } = cluster;
  const [version, ...others] = new Set(setup.masters.map((host) => versionOnDisk(cluster, host)));
  return setup.hasUnits === true && others.length === 0 &&
    !record.last("answer")!.version.endsWith(`.${version}`);
}

/** Returns false if ZooKeeper keeps a slow or stalled leader, with which masterd promises nothing. */
async function awaitQuorum(cluster: Cluster): Promise<boolean> {
  const hosts = hostsUp(cluster);
  if (has(cluster, ["slow_link", "stall_disk", "stall_binary"])) {
    return (await Promise.all(hosts.map(serverMode))).includes("leader");
  }
  await cluster.awaitServer(hosts);
  return true;
}

/** Switches over if damping holds a leader whose command runs, but whose host check fails. */
async function skipDamping(cluster: Cluster): Promise<boolean> {
  const { hasCommand, masters } = cluster.setup;
  const failing = masters.filter((host) => has(cluster, ["failing_check"], host));
  const target = masters.find((host) => !has(cluster, [...HOST_FAULTS, ...BARS], host))!;
  return hasCommand && (await Promise.all(failing.map(isLeader))).includes(true) &&
    await cluster.run("./masterd status --json | grep -o repeated-moves") &&
    await switchOver(cluster, target);
}

/** Follows the advice of status if failsafe mode has members, and none is up with the disk that it had then. */
async function resetFailsafe(cluster: Cluster): Promise<boolean> {
  await cluster.run("/usr/share/zookeeper/bin/zkCli.sh get /flink/cluster_one/masterd/failsafe");
  const { output } = cluster.record.last("operation")!;
  const identities = hostsUp(cluster).flatMap((host) => identitiesOf(cluster, host));
  if (!output.includes('"members":[{') || identities.some((each) => output.includes(each))) {
    return false;
  }
  if (
    !await cluster.run("./masterd status 2>&1 >/dev/null | grep 'masterd reset-failsafe --force'")
  ) return false;
  await cluster.insist("./masterd reset-failsafe --force");
  return true;
}

/** As in src/os/host_identity.ts. */
function identitiesOf({ machines }: Cluster, host: number): string[] {
  return [...Deno.readDirSync(machines.path(host, "disk/state"))]
    .filter(({ name }) => /^masterd-host-.*\.id$/.test(name))
    .map(({ name }) => `${name.slice(0, -3)}.${machines.read(host, `disk/state/${name}`)?.trim()}`)
    .map((text) => createHash("sha256").update(text).digest("hex").slice(0, 32));
}
