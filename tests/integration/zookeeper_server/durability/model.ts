/** One write below the writer's own path, valid in its current state. */
export type Write =
  | { readonly kind: "create"; readonly name: string; readonly isEphemeral: boolean }
  | { readonly kind: "set"; readonly name: string; readonly value: number }
  | { readonly kind: "delete"; readonly name: string }
  /** Two nodes, in one transaction. */
  | { readonly kind: "setPair"; readonly value: number }
  /** A transaction whose last part fails. */
  | { readonly kind: "refused"; readonly value: number }
  | { readonly kind: "createSequential" };

/** The expected nodes below a writer's path. */
export interface ExpectedNodes {
  /** Node names with value, version and whether they are ephemeral, as text. */
  readonly nodes: ReadonlyMap<string, string>;
  /** Number of sequential nodes. */
  readonly sequential: number;
}

export const PAIR = ["left", "right"] as const;

/** The initial state of every writer. */
export const INITIAL: ExpectedNodes = {
  nodes: new Map(
    PAIR.map((name) => [name, describe({ value: 0, version: 0, isEphemeral: false })]),
  ),
  sequential: 0,
};

interface Content {
  readonly value: number;
  readonly version: number;
  readonly isEphemeral: boolean;
}

/** Formats a node for comparison. */
export function describe({ value, version, isEphemeral }: Content): string {
  return `${value} version ${version}${isEphemeral ? " ephemeral" : ""}`;
}

/** Returns the expected nodes after one more write. */
export function applied(expectedNodes: ExpectedNodes, write: Write): ExpectedNodes {
  switch (write.kind) {
    case "create": {
      const content = { value: 0, version: 0, isEphemeral: write.isEphemeral };
      return withNodes(expectedNodes, [[write.name, describe(content)]]);
    }
    case "set":
      return withNodes(expectedNodes, [[
        write.name,
        changed(expectedNodes, write.name, write.value),
      ]]);
    case "delete": {
      const nodes = new Map(expectedNodes.nodes);
      nodes.delete(write.name);
      return { ...expectedNodes, nodes };
    }
    case "setPair":
      return withNodes(
        expectedNodes,
        PAIR.map((name) => [name, changed(expectedNodes, name, write.value)]),
      );
    case "refused":
      return expectedNodes;
    case "createSequential":
      return { ...expectedNodes, sequential: expectedNodes.sequential + 1 };
  }
}

/**
 * How many pending writes have taken effect: a server processes the requests of one connection in
 * order, so it is a prefix of them; undefined if no number explains the nodes.
 */
export function effectiveCount(
  before: ExpectedNodes,
  open: readonly Write[],
  found: ExpectedNodes,
): number | undefined {
  let expectedNodes = before;
  for (let count = 0;; count++) {
    if (areEqual(expectedNodes, found)) return count;
    if (count === open.length) return undefined;
    expectedNodes = applied(expectedNodes, open[count]!);
  }
}

function withNodes(expectedNodes: ExpectedNodes, entries: [string, string][]): ExpectedNodes {
  return { ...expectedNodes, nodes: new Map([...expectedNodes.nodes, ...entries]) };
}

function changed({ nodes }: ExpectedNodes, name: string, value: number): string {
  const [, version, kind = ""] = /version (\d+)(.*)$/.exec(nodes.get(name)!)!;
  return describe({ value, version: Number(version) + 1, isEphemeral: kind !== "" });
}

function areEqual(one: ExpectedNodes, other: ExpectedNodes): boolean {
  return one.sequential === other.sequential && one.nodes.size === other.nodes.size &&
    [...one.nodes].every(([name, content]) => other.nodes.get(name) === content);
}
