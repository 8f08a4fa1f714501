/** Which releases of Apache ZooKeeper are unsafe in an ensemble. */
import { listed } from "../../base/text/phrases.ts";
import type { Finding } from "../rules/finding.ts";
import type { ServerSnapshot } from "../snapshot.ts";

/** ZOOKEEPER-4785 and ZOOKEEPER-4925. Each range ends before the release with the fix. */
const LOSING_WRITES = [["3.5", "3.8.4"], ["3.9", "3.9.2"], ["3.9.3", "3.9.4"]] as const;

export function isOlder(version: string, other: string): boolean {
  return version.localeCompare(other, "en", { numeric: true }) < 0;
}

/** A server of an ensemble. A single server never catches up with another one, so it is safe. */
export interface Member {
  readonly name?: string;
  readonly version?: string;
}

/**
 * Names the members that can lose acknowledged writes. It is only a note, because the cluster works, and because
 * scripts that check the exit code of doctor would otherwise fail on every cluster with Debian's package.
 */
export function versionNotes(members: readonly Member[]): Finding[] {
  const unsafe = members.filter(({ version }) =>
    version && LOSING_WRITES.some(([from, to]) => !isOlder(version, from) && isOlder(version, to))
  );
  return [...Map.groupBy(unsafe, ({ version }) => version)].map(([version, all]) => {
    const names = all.flatMap(({ name }) => name ?? []);
    const place = names.length === 0 ? "" : ` at ${listed(names)}`;
    return {
      name: "zookeeper-loses-writes",
      severity: "ok",
      sentence: `ZooKeeper ${version}${place} can lose state and saved files when servers fail ` +
        "one after another",
      advice: 'upgrade it as described under "Version" in docs/zookeeper-servers.md',
    };
  });
}

/** The lines of doctor about the servers that report to be part of an ensemble. */
export function versionLines(servers: readonly ServerSnapshot[] = []): string[] {
  const members = servers.flatMap(({ name, state }) =>
    state.kind === "serving" && state.mode !== "standalone" ? { name, version: state.version } : []
  );
  return versionNotes(members).map(({ sentence, advice }) => `note: ${sentence}; ${advice}`);
}
