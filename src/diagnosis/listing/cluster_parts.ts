/** The program that a cluster belongs to. */
export type ClusterKind = "masterd" | "flink";

const JOB_ID = /^[0-9a-f]{32}$/;
const COMPONENT = "(?:dispatcher|resource_manager|rest_server)";

/**
 * Nodes of masterd, and of Flink up to 1.13, 1.14, and since 1.15. At least one child must match the
 * pattern, because a name alone proves nothing: a cluster may have the ID `jobs`.
 */
const PARTS: ReadonlyMap<string, RegExp> = new Map([
  ["masterd", /^(?:masters|state|switchover)$/],
  ["leader", new RegExp(`^(?:latch|${COMPONENT}(?:_lock)?)$`)],
  ["leaderlatch", new RegExp(`^${COMPONENT}_lock$`)],
  ["jobs", JOB_ID],
  ["jobgraphs", JOB_ID],
  ["execution-plans", JOB_ID],
  ["checkpoints", JOB_ID],
  ["checkpoint-counter", JOB_ID],
  ["running_job_registry", JOB_ID],
]);

/** Selects children that may be parts of a cluster; `isPart()` then checks their own children. */
export function possibleParts(children: readonly string[]): string[] {
  return children.filter((name) => PARTS.has(name));
}

/** Whether a child with this name and these children is a part of a cluster. */
export function isPart(name: string, children: readonly string[]): boolean {
  return children.some((child) => PARTS.get(name)?.test(child));
}

/** The program that creates these parts; undefined if there are none. */
export function kindOf(parts: ReadonlySet<string>): ClusterKind | undefined {
  if (parts.has("masterd")) return "masterd";
  return parts.size > 0 ? "flink" : undefined;
}
