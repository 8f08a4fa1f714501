/** Compares the file systems that the masters' kernels have, in case a disk has escaped all protections. */

import type { LaterMount } from "../../api/status.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import { answering, type AnsweringMaster, type ClusterSnapshot } from "../snapshot.ts";
import { isSameName } from "../text.ts";
import { type Rule, rule, some } from "./finding.ts";

interface Holder {
  master: AnsweringMaster;
  mount: LaterMount;
}

export const MOUNTED_TWICE: Rule = rule({
  name: "mounted-twice",
  severity: "critical",
  isTolerated: true,
  isTransient: true,
  isLong: true,
  includesMaintenance: true,
  when: (snapshot) => some(doubleMounts(snapshot)),
  sentence: (all) =>
    `Several hosts have mounted one file system, which can destroy it: ${
      all.map(describe).join("; ")
    }`,
  advice: () =>
    "On each of those hosts that does not lead, stop its users and run `umount --all-targets DEVICE` now. " +
    "Then check the file system, and list its mount among the program units, or unmount it in the after-stop hook. " +
    "If these are copies of a disk, give each one its own UUID",
});

/** The holders of each file system that several hosts have. */
function doubleMounts(snapshot: ClusterSnapshot): Holder[][] {
  const holders = answering(snapshot).flatMap((master) =>
    (master.status.laterMounts ?? []).map((mount) => ({ master, mount }))
  );
  return [...Map.groupBy(holders, ({ mount }) => mount.uuid).values()]
    .map((same) => same.filter((one) => same.some((other) => collide(one, other))))
    .filter((same) => same.length > 0);
}

function collide(one: Holder, other: Holder): boolean {
  return !(one.mount.isReadOnly && other.mount.isReadOnly) && !areOnOneHost(one, other) &&
    !areCopies(one.mount, other.mount) && ![one, other].some(isReported);
}

/** One host can have several names, and can mount a disk beside its snapshot. */
function areOnOneHost({ master: one }: Holder, { master: other }: Holder): boolean {
  return isSameName(one.host, other.host) ||
    one.status.laterMounts!.some(({ instance }) =>
      other.status.laterMounts!.some((mount) => mount.instance === instance)
    );
}

/** A snapshot has the UUID of its origin. IDs of different kinds prove nothing: a host can export its logical volume. */
function areCopies({ volume: one }: LaterMount, { volume: other }: LaterMount): boolean {
  return one !== other && one?.split("-")[0] === other?.split("-")[0];
}

/** Whether `unit-on-standby` or `command-not-stopped` already tells the operator to release this disk. */
function isReported({ master: { status }, mount }: Holder): boolean {
  const { heldDisks = [], units = [], command } = status;
  return heldDisks.some(({ unit, device }) =>
    device === mount.device &&
    (command?.unfinished !== undefined ||
      units.some(({ name, state }) => name === unit && state === "stray"))
  );
}

function describe(holders: readonly Holder[]): string {
  const places = holders.map(({ master: { host }, mount: { device, path } }) =>
    `${host} (${device} ${path === undefined ? "without a visible path" : `at ${path}`})`
  );
  return `UUID ${holders[0]!.mount.uuid} on ${listedInFull([...new Set(places)].sort())}`;
}
