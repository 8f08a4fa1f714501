/** What a master reports about claims and fencing. */
import * as v from "valibot";
import {
  Amount,
  documented,
  Flag,
  orAbsent,
  Printable,
  True,
  validItems,
} from "../../base/schema.ts";
import { shortText } from "../../base/text/printable.ts";
import type { Proof } from "../../election/claims.ts";
import { WAITS } from "./rule.ts";
import { describeFencing } from "../../election/history.ts";

const MAX_PROBLEM = 500;
const MAX_DEVICES = 100;
const Problem = v.pipe(v.string(), v.transform((text) => shortText(text, MAX_PROBLEM)));

/** The claim, or the lease, because of which an elected master starts nothing. */
export type AwaitedClaim = v.InferOutput<typeof AwaitedClaim>;
export const AwaitedClaim = v.object({
  master: documented(Printable, "The former leader"),
  for: v.picklist([...WAITS, "agent", "lease"]),
  inMs: orAbsent(Amount, "The rest of fence-wait, of the lease, or of the time for a reset"),
  obstacle: orAbsent(Problem, "Why this master does not fence"),
  problem: orAbsent(Problem, "Why the last attempt of the agent, or the cleanup, has failed"),
});

const DeviceTest = v.object({
  host: Printable,
  problem: orAbsent(Problem),
  lossNeeds: orAbsent(
    v.picklist(["operator", "watchdog"]),
    "What replaces the proof of a device that was seen to be wrong",
  ),
});

export type FencingStatus = v.InferOutput<typeof FencingStatus>;
export const FencingStatus = v.object({
  agent: Printable,
  hasClaim: documented(Flag, "ZooKeeper has the claim of its current term"),
  devices: documented(
    validItems(DeviceTest, MAX_DEVICES),
    "The last test of each other host's device",
  ),
  untested: orAbsent(
    validItems(Printable, MAX_DEVICES),
    "The other hosts whose first test has not ended",
  ),
  hasFallback: orAbsent(
    True,
    "It has a watchdog, and relies on that of a host that it cannot fence",
  ),
  doubt: orAbsent(Problem, "Why it cannot prove that its host holds nothing"),
});

export type FenceEvent =
  & { host: string }
  & (
    /** `off` has succeeded, and the host is silent. `isShared`: it was the order of another leader. */
    | { kind: "off"; wasOn: boolean; isShared?: boolean }
    | { kind: "on" }
    /** One for each attempt. */
    | { kind: "off-failed"; problem: string }
    /** After the last attempt. */
    | { kind: "on-failed"; problem: string }
    /** The current term starts on this proof. */
    | { kind: "settled"; proof: Extract<Proof, "off" | "operator" | "watchdog"> }
  );

/** For reports. Undefined for the start after an `off`, which has an event of its own. */
export function describeFenceEvent(event: FenceEvent): string | undefined {
  const { host } = event;
  switch (event.kind) {
    case "off":
      return `${host} was fenced${event.isShared ? " by another leader" : ""}${
        event.wasOn ? "" : ", and stays off because it was off before"
      }`;
    case "on":
      return `${host} was switched on again after its fencing`;
    case "off-failed":
      return `${host} cannot be fenced`;
    case "on-failed":
      return `${host} cannot be switched on again after its fencing`;
    case "settled":
      return event.proof === "off" ? undefined : describeFencing(event);
  }
}
