/** Which releases of Apache ZooKeeper are unsafe in an ensemble. */
import { listed } from "../../base/text/phrases.ts";
import { isOlder } from "../../base/version.ts";
import type { Finding } from "../rules/finding.ts";
import type { ClusterSnapshot, ServerSnapshot } from "../snapshot.ts";

/** The first release with the fixes of ZOOKEEPER-4394, 4712, 4785 and 4925. The 3.8 series has only some. */
export const SAFE_VERSION = "3.9.4";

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
  // Versions before 3.5 do not work at all, which is reported as an error.
  const unsafe = members.filter(({ version }) =>
    version && !isOlder(version, "3.5") && isOlder(version, SAFE_VERSION)
  );
  return [...Map.groupBy(unsafe, ({ version }) => version)].map(([version, all]) => {
    const names = all.flatMap(({ name }) => name ?? []);
    const place = names.length === 0 ? "" : ` at ${listed(names)}`;
    return {
      name: "zookeeper-loses-writes",
      severity: "ok",
      sentence: `ZooKeeper ${version}${place} can lose state and saved files when servers fail ` +
        "one after another",
      advice: "replace it with `masterd migrate-zookeeper` in the installation that runs it " +
        "(see docs/reference/zookeeper.md#version)",
    };
  });
}

/** The servers that report to be part of an ensemble, and are too old for that. */
export function outdatedServers(servers: readonly ServerSnapshot[] = []): Required<Member>[] {
  return servers.flatMap(({ name, state }) =>
    state.kind === "serving" && state.mode !== "standalone" && state.version &&
      isOlder(state.version, SAFE_VERSION)
      ? { name, version: state.version }
      : []
  );
}

/** The notes of all views: about ZooKeeper, and about what could not be checked or fetched. */
export function serverNotes(
  { servers, localServerNotes = [], omissions = [] }: ClusterSnapshot,
): string[] {
  const outdated = versionNotes(outdatedServers(servers));
  return [
    ...outdated.map(({ sentence, advice }) => `${sentence}; ${advice}`),
    ...localServerNotes,
    ...omissions,
  ];
}
