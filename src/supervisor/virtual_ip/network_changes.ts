/**
 * The kernel's events for interfaces and addresses.
 * @module
 */
import { decodeAttributes, type Notification, subscribe } from "../../os/netlink.ts";
import { ADDRESS_HEADER_BYTES, IFA, IFLA, LINK_HEADER_BYTES, RTM } from "./addresses.ts";
import { type Link, MAX_LIFETIME_S } from "./placement.ts";

export interface NetworkChange {
  /** Whether switches and neighbors may have to learn the way to this interface again, as after a bond's failover. */
  disturbs(link: Link): boolean;
}

const RTMGRP = { link: 1, ipv4Address: 0x10, ipv6Address: 0x100 };
const BPF = {
  setA: 0x00,
  setX: 0x01,
  copyAToX: 0x07,
  loadByte: 0x30,
  loadWord: 0x20,
  loadWordAfterX: 0x40,
  ifEqual: 0x15,
  ifGreater: 0x25,
  ifAnyBit: 0x45,
  keepBytes: 0x06,
};
/** Loading from here gives the offset of attribute X, searching from offset A, or 0. */
const SKF_AD_NLATTR = 0xfffff00c;

/**
 * Drops the event for each renewal of a virtual address, which would wake the daemon and cause the next renewal.
 * A row is an operation, its operand, and the rows to skip if a condition is true or false. Loads are big-endian.
 */
const WITHOUT_RENEWALS: ArrayBuffer = Uint32Array.from([
  [BPF.loadByte, 4], // The type of the message.
  [BPF.ifEqual, RTM.newAddress, 0, 9],
  [BPF.setA, 16 + ADDRESS_HEADER_BYTES],
  [BPF.setX, IFA.cacheInfo],
  [BPF.loadWord, SKF_AD_NLATTR],
  [BPF.ifEqual, 0, 5, 0],
  [BPF.copyAToX],
  [BPF.loadWordAfterX, 8], // The lifetime.
  [BPF.ifAnyBit, 0xffffff, 2, 0],
  [BPF.ifGreater, MAX_LIFETIME_S << 24, 1, 0],
  [BPF.keepBytes, 0],
  [BPF.keepBytes, 0xffffffff],
].flatMap((
  [code, operand = 0, ifTrue = 0, ifFalse = 0],
) => [code! | ifTrue << 16 | ifFalse << 24, operand])).buffer;

/** Calls the listener when `placeAddresses` may have another result. Rejects with the signal's reason. */
export function watchChanges(
  listener: (change: NetworkChange) => void,
  signal: AbortSignal,
): Promise<void> {
  const groups = RTMGRP.link | RTMGRP.ipv4Address | RTMGRP.ipv6Address;
  return subscribe((notifications) => {
    const changed = notifications?.flatMap(changedLinks);
    listener({
      disturbs: ({ index, parent }) =>
        changed?.some((one) => one === index || one === parent) ?? true,
    });
  }, { groups, filter: WITHOUT_RENEWALS, signal });
}

/** The change of a port is also one of its bridge or bond. */
function changedLinks({ type, body }: Notification): number[] {
  if (type !== RTM.newLink) return [];
  const master = new Map(decodeAttributes(body.subarray(LINK_HEADER_BYTES))).get(IFLA.master);
  return [body.readUInt32LE(4), ...master ? [master.readUInt32LE()] : []];
}
