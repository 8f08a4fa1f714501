import type { ClusterStatus } from "../../../diagnosis/cluster_status.ts";
import { UsageError } from "../../errors.ts";
import type { Options } from "../../options.ts";
import type { ProgressLine } from "../../screen.ts";

/** Shows the first problem, and how many others there are. */
export function showWaiting(
  { obstacles: [first, ...more] }: Pick<ClusterStatus, "obstacles">,
  line: ProgressLine,
): void {
  if (first === undefined) return;
  line.show(`waiting: ${first.sentence}`, more.length === 0 ? "" : ` (and ${more.length} more)`);
}

/** The time of `--wait`. */
export function waitOf(options: Options): number | undefined {
  const waitMs = options.durationMs("wait");
  if (options.flag("watch") && (waitMs !== undefined || options.flag("roles"))) {
    throw new UsageError("--watch cannot be combined with --wait or --roles");
  }
  return waitMs;
}
