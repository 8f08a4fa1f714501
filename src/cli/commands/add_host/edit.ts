/** Prepares the edit of conf that adds a host, and makes all checks that precede it. It changes nothing. */
import type { AddedHost } from "../../../election/added_hosts.ts";
import { loadServerZooCfg } from "../../../config/loopback_default.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import {
  type AdditionRequest,
  filesOf,
  hostsIn,
  placeAddedHost,
  type Placement,
  refusal,
  serverOn,
} from "../../../hosts/addition/placement.ts";
import { requireReadableData } from "../../../hosts/apply/ensemble.ts";
import { clusterHosts, requireDeployable } from "../../../hosts/deploy/deploy.ts";
import { HostCalls } from "../../../hosts/host_calls.ts";
import { findHostName } from "../../../hosts/host_names.ts";
import { hostLine } from "../../../hosts/init/conf_texts.ts";
import { type Existing, readExisting } from "../../../hosts/init/existing.ts";
import type { GeneratedFile } from "../../../hosts/init/generated_files.ts";
import { fenceFallback } from "../../../hosts/init/implied_settings.ts";
import { hadOwnServers, includes } from "../../../hosts/init/placement.ts";
import { changed, type ListedHost } from "../../../hosts/init/request.ts";
import { isOfAll } from "./all_services.ts";
import type { Call } from "./call.ts";
import { checkAddition } from "./checks.ts";
import { readEnsembleHosts } from "./other_services.ts";
import { hasReplaced, isNewMachine, requireReplaceable } from "./replacement.ts";

export interface Edit {
  /** Those that change. There are none if the host keeps the name of the one that it replaces. */
  readonly files: readonly GeneratedFile[];
  readonly record: AddedHost;
  /** Whether the machine is not yet part of the cluster, under any name. */
  readonly isNewMachine: boolean;
  readonly addsMaster: boolean;
  readonly changesServers: boolean;
}

/** Undefined if an earlier run has made the edit. `unused`: with --all, this service has nothing to do with the hosts. */
export async function prepareEdit(call: Call): Promise<Edit | "unused" | undefined> {
  const { host, isWitness, context, configuration, operation } = call;
  const old = await readExisting(operation.installation);
  const isListed = includes(hostsIn(old), host);
  const former = await findFormer(old, call);
  if (call.replaces !== undefined && former === undefined) {
    if (isListed && (isOfAll(context) || await hasReplaced(call.replaces, call))) return undefined;
    if (isOfAll(context)) return "unused";
    throw refusal(`${call.replaces} is not a host of this cluster, according to conf`);
  }
  const ensemble = hadOwnServers(old)
    ? []
    : await readEnsembleHosts(configuration, operation.signal);
  const request = { host, isWitness, replaces: former?.host, ensemble };
  const placement = placeAddedHost(request, old);
  const hasSameName = former !== undefined && includes([former], host);
  const isNew = hasSameName
    ? await isNewMachine(former, call)
    : (await filesOf(placement, old)).length > 0;
  if (!isNew && isListed) return undefined;
  if (!isNew && isOfAll(context)) return "unused";
  if (!isNew) {
    throw refusal(
      "this service uses the ZooKeeper servers of another one. Run the command with --all in the directory of that one",
    );
  }
  if (former !== undefined) await requireReplaceable(former, { ...call, old });
  return await check(placement, { ...call, request, old, former });
}

async function check(
  placement: Placement,
  call: Call & { request: AdditionRequest; old: Existing; former?: ListedHost },
): Promise<Edit> {
  const { host, request, old, former, context, configuration, operation, lock } = call;
  const { installation } = operation;
  const draft = await filesOf(placement, old);
  const changesServers = draft.some(({ name }) => name === "zoo.cfg");
  if (changesServers && old.servers.length === 1) {
    const zooCfg = await loadServerZooCfg(installation);
    await requireReadableData(old.servers[0]!.id, { ...operation, ...installation, zooCfg });
  }
  // Otherwise apply makes these checks.
  if (lock === undefined) {
    const others = (await clusterHosts(configuration, installation))
      .filter(({ name, isLocal }) => !isLocal && !includes(former ? [former] : [], { host: name }));
    await requireDeployable(others, { ...operation, calls: new HostCalls(operation) });
  }
  const found = await checkAddition(draft, { ...operation, request, configuration, old, context });
  const hasSameName = former !== undefined && includes([former], host);
  const addsMaster = includes(placement.masters, host) &&
    (hasSameName || !includes(old.masters, host));
  const isVirtual = addsMaster && found?.virtualization !== "none";
  const implied = isVirtual
    ? fenceFallback(placement.settings, old.settings, { arePhysical: false, hasNewMaster: true })
    : [];
  return {
    files: await filesOf({ ...placement, settings: changed(placement.settings, implied) }, old),
    record: former === undefined ? {} : {
      replaces: hostLine({ ...former, priority: undefined }),
      serverId: serverOn(former.host, old)?.id,
    },
    isNewMachine: hasSameName || !includes(hostsIn(old), host),
    addsMaster,
    changesServers,
  };
}

/** The line of the host that is replaced. Each service may spell its name differently. */
async function findFormer(old: Existing, call: Call): Promise<ListedHost | undefined> {
  const { host, replaces, operation: { signal } } = call;
  if (replaces === undefined) return undefined;
  const all = hostsIn(old);
  const exact = all.find((one) => includes([one], { host: replaces }));
  if (exact !== undefined) return exact;
  // The new host may have taken over the address.
  const others = all.filter((one) => !includes([one], host));
  const names = others.map((one) => formatHost(one.host).toLowerCase());
  return others[names.indexOf(await findHostName(formatHost(replaces), names, signal) ?? "")];
}
