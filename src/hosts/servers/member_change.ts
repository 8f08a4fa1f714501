/**
 * Decides how running ZooKeeper servers get from the list with which they were started to that of zoo.cfg. It has no
 * effects.
 *
 * Each server reads its list only at its start, so both lists are in use for a while. That is safe if each quorum of
 * one list overlaps each quorum of the other: at most one voter may leave and one may join, and those two must never
 * run at the same time.
 * @module
 */
import { normalHost } from "../../net/locality.ts";

export interface Seat {
  readonly id: number;
  readonly host: string;
  readonly isObserver?: boolean;
}

/** A server that runs, and the list with which it was started. */
export interface RunningServer extends Seat {
  readonly view: readonly Seat[];
}

export type MemberChange =
  | { readonly kind: "none" }
  /** `reason` follows the word "because". */
  | { readonly kind: "unsafe"; readonly former: readonly Seat[]; readonly reason: string }
  | RollingChange;

export interface RollingChange {
  readonly kind: "rolling";
  readonly former: readonly Seat[];
  readonly leaving: readonly Seat[];
  readonly joining: readonly Seat[];
  /** The servers that stay, and run with the former list. */
  readonly outdated: readonly Seat[];
  /**
   * When the leaving servers stop.
   *
   * - `first`: Another host takes the same ID, so its server counts for both lists.
   * - `after-one`: The joining server has a new ID, and counts only for restarted servers. The leaving one keeps the
   *   quorum during the first restart.
   * - `last`: No voter joins, and the former list needs the leaving one.
   */
  readonly stops: "first" | "after-one" | "last";
  /** Whether too few servers run for a quorum while one of them restarts. */
  readonly costsQuorum: boolean;
}

export function planMemberChange(
  wanted: readonly Seat[],
  running: readonly RunningServer[],
): MemberChange {
  const behind = running.filter(({ view }) => !isSameList(view, wanted));
  const former = behind[0]?.view;
  if (former === undefined) return { kind: "none" };
  const joining = without(wanted, former);
  // If a successor is lost before all servers know it, the lists differ only in the host of the ID that moves again.
  const isLikeFormer = ({ view }: RunningServer): boolean =>
    isSameList(view, former) ||
    [view, former].every((list) =>
      idsOf(list) === idsOf(wanted) && isSameList(without(wanted, list), joining)
    );
  if (!behind.every(isLikeFormer)) {
    const reason = "the ZooKeeper servers have not completed an earlier change of conf/zoo.cfg. " +
      "Apply that one first";
    return { kind: "unsafe", former, reason };
  }
  const leaving = behind.flatMap(({ view }) => without(view, wanted))
    .filter((seat, index, all) => !has(all.slice(0, index), seat));
  const [gone, come] = [votersOf(without(former, wanted)), votersOf(joining)];
  if (gone.length > 1 || come.length > 1) {
    const reason = "the old and the new ZooKeeper servers could form two quorums. " +
      "Add, replace or remove one server at a time";
    return { kind: "unsafe", former, reason };
  }
  const isSuccession = joining.some(({ id }) => leaving.some((one) => one.id === id));
  const stops = isSuccession ? "first" : gone.length > 0 && come.length > 0 ? "after-one" : "last";
  const outdated = behind.filter((one) => has(wanted, one));
  const [before, after] = [votersOf(former).length, votersOf(wanted).length];
  const lacksLeaver = !isSuccession && gone.some((one) => !has(running, one));
  const hasBegun = outdated.length < wanted.length - joining.length;
  const costsQuorum = Math.min(before, after) < 3 ||
    (stops === "after-one"
      ? before === 4 || before === 3 && lacksLeaver && !hasBegun
      : before === 4 && lacksLeaver);
  return { kind: "rolling", former, leaving, joining, outdated, stops, costsQuorum };
}

export function isSameList(one: readonly Seat[], other: readonly Seat[]): boolean {
  return keyOf(one) === keyOf(other);
}

export function has(seats: readonly Seat[], seat: Seat): boolean {
  return seats.some((one) => keyOf([one]) === keyOf([seat]));
}

function without(seats: readonly Seat[], others: readonly Seat[]): Seat[] {
  return seats.filter((seat) => !has(others, seat));
}

function votersOf(seats: readonly Seat[]): Seat[] {
  return seats.filter(({ isObserver }) => !isObserver);
}

function idsOf(seats: readonly Seat[]): string {
  return seats.map(({ id }) => id).sort().join();
}

/** Other ports or another role need only a rolling restart. */
function keyOf(seats: readonly Seat[]): string {
  return seats.map(({ id, host }) => `${id} ${normalHost(host)}`).sort().join();
}
