/** Compact storage of data, and estimates of the memory that nodes and ACLs use. @module */
import type { Acl } from "../../wire/records.ts";
import { NO_OWNER } from "./ephemeral_owner.ts";

// Rounded up. Measured on V8 14 (64 bit) with hundreds of thousands of nodes of each kind: a node with a short
// name and without data uses 236 to 265 bytes, and 48 more after changes; data in an array of its own 190 bytes
// besides its length; the set of a session's ephemeral nodes, or the map of a node's children, about 200; an ACL
// that only one node has 500 bytes with one entry, and 245 more for each further entry.
/** The additional memory of a node that has children. */
export const CHILDREN_BYTES = 200;
const NODE_BYTES = 350;
const ARRAY_BYTES = 200;
const OWNED_BYTES = 200;
const ACL_BYTES = 150;
const ACL_ENTRY_BYTES = 200;
// A string has one byte per character, or two if any character needs two.
const CHARACTER_BYTES = 2;

/** The approximate memory of a node without its data, children and ACL. */
export function nodeBytes({ name, owner }: { name: string; owner: bigint }): number {
  return NODE_BYTES + name.length * CHARACTER_BYTES + (owner === NO_OWNER ? 0 : OWNED_BYTES);
}

/** The approximate memory of data of this length. */
export function dataBytes(length: number): number {
  return length + (isPacked(length) ? 0 : ARRAY_BYTES);
}

/** The approximate memory of an ACL, which all nodes with the same ACL share. */
export function aclBytes(acl: readonly Acl[]): number {
  return acl.reduce((bytes, { id: { scheme, id } }) => {
    return bytes + ACL_ENTRY_BYTES + (scheme.length + id.length) * CHARACTER_BYTES;
  }, ACL_BYTES);
}

/**
 * A node's data as it is stored: short data as a string with one character per byte, because an array
 * would use about 200 bytes more, for each of a million nodes.
 */
export type NodeData = Uint8Array | string | null;

const MAX_PACKED_BYTES = 256;
const EMPTY = new Uint8Array(0);

export function packData(data: Uint8Array | null): NodeData {
  if (data === null || !isPacked(data.length)) return data;
  return String.fromCharCode(...data);
}

/** The original data; the caller must not change it. */
export function unpackData(data: NodeData): Uint8Array | null {
  if (typeof data !== "string") return data;
  if (data === "") return EMPTY;
  const bytes = new Uint8Array(data.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = data.charCodeAt(at);
  return bytes;
}

function isPacked(length: number): boolean {
  return length <= MAX_PACKED_BYTES;
}
