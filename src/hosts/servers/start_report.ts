/** What the callers of start_steps.ts need. They load that file only if they run as the user of the server. */
import * as v from "valibot";

/** The limit for the start of a trial server. */
export const TRIAL_TIMEOUT_MS = 90_000;

/** Hosts exchange this, so its fields must keep their meaning. */
export type StartReport = v.InferOutput<typeof StartReport>;
export const StartReport = v.object({
  /** What would have started before this step. */
  origin: v.optional(v.picklist(["shipped", "host", "home", "embedded"])),
  description: v.optional(v.string()),
  /** What the trial server has reported. */
  version: v.optional(v.string()),
  problem: v.optional(v.string()),
  /** The version of the host's package, if that is what a server of an ensemble would start. */
  hostVersion: v.optional(v.string()),
});
