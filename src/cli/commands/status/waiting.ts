import type { ClusterStatus } from "../../../diagnosis/cluster_status.ts";
import type { ProgressLine } from "../../screen.ts";

/** Shows the first problem, and how many others there are. */
export function showWaiting(
  { obstacles: [first, ...more] }: Pick<ClusterStatus, "obstacles">,
  line: ProgressLine,
): void {
  if (first === undefined) return;
  line.show(`waiting: ${first.sentence}`, more.length === 0 ? "" : ` (and ${more.length} more)`);
}
