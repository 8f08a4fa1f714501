import type { Problem } from "../../base/config_error.ts";
import type { Key } from "../../config/key.ts";
import { KEYS } from "../../config/keys.ts";
import { drbdOf } from "../../config/sections/leader_command.ts";
import { isIPv4, isIPv6 } from "../../net/ip_address.ts";
import { hostKey, isLoopback, isWildcard } from "../../net/locality.ts";
import { missingCapabilities, placeAddresses } from "../../supervisor/virtual_ip/addresses.ts";
import { findSettingProblem } from "../../supervisor/virtual_ip/kernel_settings.ts";
import {
  AddressTakenError,
  isPlaced,
  type Place,
  placeProblem,
} from "../../supervisor/virtual_ip/placement.ts";
import type { LocalHostTest } from "./hosts.ts";
import { type Findings, type Installation, problemAt } from "./installation.ts";

/** Checks the settings with which clients reach the leader's program. */
export async function checkService(
  installation: Installation,
  isLocal: LocalHostTest,
  { acceptsTakenAddress = false, skipsCapabilities = false } = {},
): Promise<Findings> {
  const at = (key: Key<unknown>, messages: Iterable<string>): Problem[] =>
    [...messages].map((message) => problemAt(installation.loaded, key, { message }));
  const ips = await checkVirtualIps(installation, {
    isLocal,
    acceptsTakenAddress,
    skipsCapabilities,
  });
  return {
    problems: [
      ...at(KEYS.serviceAddress, addressProblems(installation)),
      ...at(KEYS.taskmanagerForward, forwardProblems(installation, isLocal)),
      ...at(KEYS.virtualIp, ips.problems),
      ...at(KEYS.jobmanagerDrbd, drbdProblems(installation)),
    ],
    warnings: [
      ...at(KEYS.serviceAddress, addressWarnings(installation)),
      ...at(KEYS.virtualIp, ips.warnings),
    ],
  };
}

function masterHosts({ loaded: { configuration }, masters }: Installation): string[] {
  const isStandalone = configuration.highAvailability.mode.kind === "none";
  return isStandalone ? [configuration.jobmanager.rpcAddress] : masters.map(({ host }) => host);
}

/** One master is left after the removal of a lost host. */
function* drbdProblems({ loaded, masters }: Installation): Generator<string> {
  if (drbdOf(loaded.configuration.jobmanager.command) === undefined || masters.length <= 2) return;
  yield `supports two masters, but there are ${masters.length}; make the third host a witness (--witness of init or add-host)`;
}

function* addressProblems(installation: Installation): Generator<string> {
  const { address } = installation.loaded.configuration.service;
  if (address === undefined) return;
  const hosts = masterHosts(installation);
  const numeric = hosts.find((host) => isIPv4(host) || isIPv6(host));
  if (numeric !== undefined && /.\{host\}|\{host\}./.test(address.host)) {
    yield `{host} cannot be part of a name, because the master ${numeric} is an IP address; write ${address.port}`;
  }
  if (isLoopback(address.host) && new Set(hosts.map(hostKey)).size > 1) {
    yield `other hosts cannot reach the leader at ${address.host}; write ${address.port}`;
  }
}

function* addressWarnings({ loaded: { configuration } }: Installation): Generator<string> {
  const { service: { address }, jobmanager: { command } } = configuration;
  if (address === undefined || command === undefined || command.ready !== undefined) return;
  yield `is published before the command accepts connections; set ${KEYS.jobmanagerReady.name}: ${address.port}`;
}

function* forwardProblems(installation: Installation, isLocal: LocalHostTest): Generator<string> {
  const { loaded: { configuration: { service: { address, forward }, rest } }, masters, workers } =
    installation;
  if (forward === undefined) return;
  if (address === undefined) {
    yield `there is no address to forward to; set ${KEYS.serviceAddress.name} to the port of the leader's program`;
  }
  const hasWorker = (master: string) =>
    workers.some(({ host }) => hostKey(host) === hostKey(master));
  const shared = forward.port === address?.port
    ? masterHosts(installation).find(hasWorker)
    : masters.find(({ host, webuiPort = rest.port }) =>
      webuiPort === forward.port && hasWorker(host)
    )?.host;
  if (shared !== undefined) {
    yield `the master on ${shared} or its program needs port ${forward.port}, and a worker runs there, too; write another port`;
  }
  const canListen = isWildcard(forward.host) || isLocal(forward.host);
  if (!canListen && workers.some(({ host }) => isLocal(host))) {
    yield `${forward.host} is not an address of this host; write 127.0.0.1:${forward.port}`;
  }
}

async function checkVirtualIps(
  installation: Installation,
  { isLocal, acceptsTakenAddress, skipsCapabilities }: {
    isLocal: LocalHostTest;
    acceptsTakenAddress: boolean;
    skipsCapabilities: boolean;
  },
): Promise<{ problems: Iterable<string>; warnings: string[] }> {
  const { virtualIps = [] } = installation.loaded.configuration.service;
  const hosts = masterHosts(installation);
  const nodes = [...installation.masters, ...installation.workers].map(({ host }) => hostKey(host));
  const problems = new Set(
    virtualIps.filter(({ address }) => nodes.includes(hostKey(address)))
      .map(({ address }) =>
        `${address} is the address of a master or worker; write an unused address`
      ),
  );
  if (virtualIps.length === 0 || !hosts.some(isLocal)) return { problems, warnings: [] };
  const places: Place[] = await placeAddresses(virtualIps).catch((error: Error) => [error]);
  for (const place of places) {
    const problem = placeProblem(place);
    if (problem && !(acceptsTakenAddress && place instanceof AddressTakenError)) {
      problems.add(problem);
    }
  }
  // Only a warning, because the daemon may run as another user than this check.
  const missing = problems.size > 0 || skipsCapabilities ? [] : missingCapabilities();
  const warning =
    `this user lacks ${
      missing.join(" and ")
    }, which masters need to add and announce the address; ` +
    "run `masterd install-units`, or start masters as root";
  const setting = findSettingProblem(places.filter(isPlaced));
  return {
    problems,
    warnings: [...missing.length > 0 ? [warning] : [], ...setting ? [setting] : []],
  };
}
