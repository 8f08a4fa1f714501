/**
 * What a master knows from ZooKeeper, for clients without its key. These are facts, not a verdict, so that such a client
 * applies the same rules as any other. Both sides use the schema: a field that it lacks never leaves the master.
 * @module
 */
import * as v from "valibot";
import { Counter, Finite, orNull, Printable, tryParse } from "../../base/schema.ts";
import { printable } from "../../base/text/printable.ts";
import { hostIdOf } from "../../election/failsafe/record.ts";
import { PastLeadership } from "../../election/history.ts";
import { Maintenance } from "../../election/maintenance.ts";
import { MODES } from "../ensemble/server_state.ts";
import {
  aheadOfServers,
  type ClusterSnapshot,
  type ElectionFacts,
  type Registration,
  type ServerSnapshot,
} from "../snapshot.ts";

export type ZooKeeperReport = Pick<ClusterSnapshot, "election" | "servers">;

const Text = v.pipe(v.string(), v.transform(printable));
const MaybeText = v.optional(Text);
const MaybeFlag = v.optional(v.boolean());
const Epoch = v.union([v.bigint(), Counter]);
const PAUSE = { since: Text, by: Text, reason: orNull(Text) };

const FACTS = {
  leader: v.optional(v.object({
    leaderSessionId: Text,
    address: Text,
    details: v.optional(v.object({
      host: Printable,
      webuiPort: Finite,
      rpcPort: Finite,
      serviceAddress: MaybeText,
      epoch: Epoch,
      version: Text,
    })),
  })),
  damage: MaybeText,
  queue: v.optional(v.array(v.object({
    participant: Text,
    path: Text,
    epoch: Epoch,
    session: MaybeText,
    isMaster: v.boolean(),
    isPublished: v.boolean(),
    isForeign: MaybeFlag,
  }))),
  registrations: v.optional(v.array(v.object({
    participant: Text,
    session: Text,
    version: orNull(Text),
    pid: orNull(Finite),
    startedAt: orNull(Text),
    memberId: MaybeText,
    bootId: MaybeText,
  }))),
  history: v.optional(v.array(PastLeadership)),
  pause: v.optional(v.object(PAUSE)),
  programStop: v.optional(v.object({ ...PAUSE, unit: MaybeText })),
  claims: v.optional(v.array(v.object({ participant: Text, unreleased: MaybeText }))),
  isRetired: MaybeFlag,
  maintenance: v.optional(v.array(Maintenance)),
  removals: v.optional(v.array(Maintenance)),
  refusals: v.optional(v.array(v.object({ act: Text, path: Text }))),
} satisfies Record<keyof ElectionFacts, v.GenericSchema>;

const ServerState = v.variant("kind", [
  v.object({
    kind: v.literal("serving"),
    mode: v.picklist(MODES),
    zxid: v.optional(v.pipe(v.string(), v.regex(/^0x[0-9a-f]{1,16}$/))),
    version: MaybeText,
    expiring: MaybeText,
  }),
  v.object({
    kind: v.literal("not-serving"),
    wait: v.optional(v.variant("kind", [
      v.object({ kind: v.picklist(["empty", "alone"]) }),
      v.object({ kind: v.literal("unused"), directory: Text }),
    ])),
  }),
  v.object({
    kind: v.picklist(["unreachable", "at-limit", "unknown", "not-asked"]),
    reason: Text,
    isSilent: MaybeFlag,
    isRefused: MaybeFlag,
  }),
]);

const Report = v.object({
  clusterId: Printable,
  election: v.variant("kind", [
    v.object({ kind: v.literal("seen"), ...FACTS }),
    // A master remembers the facts from before, which a client with the key would not know.
    v.object({ kind: v.literal("unreachable"), cause: Text }),
  ]),
  servers: v.array(
    v.object({ name: Text, state: ServerState, isWitness: MaybeFlag, isExternal: MaybeFlag }),
  ),
});

/** The report as a JSON value; null until the master has asked the servers. */
export function encodeReport(snapshot: ClusterSnapshot | undefined): unknown {
  const registrations = withoutIdentities(snapshot?.election.registrations ?? []);
  const report = tryParse(Report, {
    ...snapshot,
    election: { ...snapshot?.election, registrations },
    servers: snapshot && reportedServers(snapshot),
  });
  return JSON.parse(
    JSON.stringify(report ?? null, (_, value) => typeof value === "bigint" ? String(value) : value),
  );
}

/** Undefined if the report is invalid, or about another cluster. */
export function parseReport(value: unknown, clusterId: string): ZooKeeperReport | undefined {
  const report = tryParse(Report, value);
  return report?.clusterId === tryParse(Printable, clusterId) ? report : undefined;
}

/** A client asks the masters later, so it gets the last transactions of the servers only if they show a loss already. */
function reportedServers(snapshot: ClusterSnapshot): readonly ServerSnapshot[] | undefined {
  if (aheadOfServers(snapshot).length > 0) return snapshot.servers;
  return snapshot.servers?.map((server) =>
    server.state.kind === "serving"
      ? { ...server, state: { ...server.state, zxid: undefined } }
      : server
  );
}

/** The IDs can be keys of failsafe mode. The rules only compare them, so numbers take their place. */
function withoutIdentities(registrations: readonly Registration[]): Registration[] {
  const hosts = registrations.map(hostIdOf);
  const boots = registrations.map(({ bootId }) => bootId);
  return registrations.map((one) => ({
    ...one,
    memberId: hostIdOf(one) && `${hosts.indexOf(hostIdOf(one))}/`,
    bootId: one.bootId && String(boots.indexOf(one.bootId)),
  }));
}
