/** Compares two versions of conf, and looks up in the table what each difference needs. */
import { isDeepStrictEqual } from "node:util";
import {
  type Entry,
  entryOfKey,
  type Facts,
  LIST_NEEDS,
  masterLines,
  type Need,
  needOf,
  OTHER_ZOO_CFG_NEED,
  type Setup,
  ZOO_CFG_NEEDS,
} from "../config/change_needs.ts";
import { ALL_KEYS } from "../config/keys.ts";
import { addressesOfHost } from "../config/local_host.ts";
import { parseJavaProperties } from "../config/zoo_cfg/java_properties.ts";
import { normalHost } from "../net/locality.ts";
import { type DaemonRole, planChanges, valueOf } from "./changes.ts";
import { parsedSettings } from "./drift/service_settings.ts";

export interface Change {
  /** A key, a list such as `conf/masters`, or a setting such as `conf/zoo.cfg (dataDir)`. */
  readonly name: string;
  readonly needs: Need;
  /** The value in use, if it tells where the data is. */
  readonly former?: string;
}

export interface CompareOptions {
  /** Leaves out the keys that such a daemon does not use. */
  readonly role: DaemonRole;
  readonly homeDir: string;
  /** The names of the hosts on which a master is known to run with `before`. */
  readonly masterHosts: readonly string[];
  /** The web port of that master, if it is known. Another one on its host may be stopped. */
  readonly masterPort?: number;
}

export const ZOO_CFG = "conf/zoo.cfg";
const LOOKUP_LIMIT_MS = 2000;

export function isOfZooCfg({ name }: { name: string }): boolean {
  return name.startsWith(ZOO_CFG);
}

/** The changes of keys and of the lists of hosts. A value that is only written differently is none. */
export async function compareSetups(
  before: Setup,
  after: Setup,
  { role, homeDir, ...running }: CompareOptions,
): Promise<Change[]> {
  const { applied, needsRestart } = planChanges(before.given, after.given, role);
  const keys = [...applied, ...needsRestart].filter((name) => {
    const key = ALL_KEYS.filter((key) => key.name === name);
    const [old, next] = [before, after].map(({ given }) => parsedSettings(given, key, homeDir));
    // The entry of a map has no parser of its own.
    return key.length === 0 || !isDeepStrictEqual(old, next);
  });
  const placeOf = (name: string) => ALL_KEYS.findIndex((key) => key.name === name);
  keys.sort((one, other) => placeOf(one) - placeOf(other));
  const lists = role === "master" ? changedLists(before, after) : [];
  if (keys.length + lists.length === 0) return [];
  const facts = await gatherFacts(before, after, running);
  const ofKey = (name: string): Change => {
    const needs = needOf(entryOfKey(name)!, facts);
    if (needs === "move") return { name, needs, former: `${valueOf(before.given, name) ?? ""}` };
    // Some keys wait for the restart that another one needs.
    return { name, needs: needs === "reload" && !applied.includes(name) ? "restart" : needs };
  };
  return [
    ...keys.map(ofKey),
    ...lists.map((name) => ({ name: `conf/${name}`, needs: needOf(LIST_NEEDS[name], facts) })),
  ];
}

/** The changes of zoo.cfg. Comments and the order of lines do not count. */
export async function compareZooCfgs(before: Setup, after: Setup): Promise<Change[]> {
  const [old, next] = [before, after].map(({ zooCfg }) =>
    zooCfg && new Map(parseJavaProperties(zooCfg.text).map(({ key, value }) => [key, value]))
  );
  if (old === undefined || next === undefined) return [];
  const keys = [...new Set([...next.keys(), ...old.keys()])]
    .filter((key) => old.get(key) !== next.get(key));
  if (keys.length === 0) return [];
  const facts = await gatherFacts(before, after, { masterHosts: [] });
  return keys.map((key) => {
    const pattern = key.replace(/\.\d+$/, ".N");
    const entry: Entry = Object.hasOwn(ZOO_CFG_NEEDS, pattern)
      ? ZOO_CFG_NEEDS[pattern]!
      : OTHER_ZOO_CFG_NEED;
    return { name: `${ZOO_CFG} (${key})`, needs: needOf(entry, facts) };
  });
}

function changedLists(before: Setup, after: Setup): (keyof typeof LIST_NEEDS)[] {
  const contentOf = (setup: Setup, name: keyof typeof LIST_NEEDS) =>
    setup[name]?.map(({ line: _, ...entry }, index) =>
      name === "masters" ? { ...entry, webuiPort: masterLines(setup)[index]!.name } : entry
    );
  return (["masters", "workers", "witnesses"] as const).filter((name) => {
    const [old, next] = [contentOf(before, name), contentOf(after, name)];
    return old !== undefined && next !== undefined && !isDeepStrictEqual(old, next);
  });
}

/** Asks the name server only about lists that have changed. */
async function gatherFacts(
  before: Setup,
  after: Setup,
  { masterHosts, masterPort }: Pick<CompareOptions, "masterHosts" | "masterPort">,
): Promise<Facts> {
  const listsOf = ({ configuration, masters = [], zooCfg }: Setup) =>
    [configuration.zookeeper.servers, masters, zooCfg?.servers ?? []]
      .map((list: readonly { host: string }[]) =>
        new Set(list.map(({ host }) => normalHost(host)))
      );
  const [old, next] = [listsOf(before), listsOf(after)];
  const doubtful = old.flatMap((names, index) =>
    names.isSubsetOf(next[index]!) ? [] : [...names.union(next[index]!)]
  );
  const isMasterMoved = !isDeepStrictEqual(masterLines(before), masterLines(after));
  const names = new Set([...doubtful, ...isMasterMoved ? [...old[1]!, ...masterHosts] : []]);
  const addresses = new Map(
    await Promise.all(
      [...names].map(async (name) =>
        [normalHost(name), await addressesOfHost(name, LOOKUP_LIMIT_MS)] as const
      ),
    ),
  );
  const addressesOf = (name: string) =>
    new Set([normalHost(name), ...addresses.get(normalHost(name)) ?? []]);
  const isSameHost = (one: string, other: string) =>
    !addressesOf(one).isDisjointFrom(addressesOf(other));
  const runsMaster = ({ host, port }: { host: string; port: number }) =>
    port === (masterPort ?? port) && masterHosts.some((name) => isSameHost(name, host));
  return { before, after, isSameHost, runsMaster };
}
