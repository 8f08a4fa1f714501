/**
 * Adds, announces and removes virtual IP addresses with the programs of the host; Deno has no netlink or raw sockets.
 * @module
 */
import { withLimit } from "../../base/async/abortable.ts";
import { isIPv6 } from "../../config/values/ip_address.ts";
import { normalHost } from "../../config/values/locality.ts";
import type { VirtualIp } from "../../config/values/virtual_ip.ts";
import { monotonicNow } from "../../os/clock.ts";
import type { Argv } from "../command_options.ts";
import { withoutComments } from "../launch/shell.ts";
import lifetimeScript from "./lifetime.sh" with { type: "text" };
import batchScript from "./ip_batch.sh" with { type: "text" };
import { signalChild } from "../../os/processes.ts";

/**
 * How long an address can outlast its lifetime. After any change of an address, the kernel does not look for expired
 * ones for a second, and it rounds its timer up by as much as a quarter of a second.
 */
export const EXPIRY_SLACK_MS = 1300;
/** The part of a lease that an address cannot use, because lifetimes are whole seconds. */
export const UNUSABLE_LEASE_MS: number = EXPIRY_SLACK_MS + 1000;
/** Longer kernel timers are less exact. An address with a longer lifetime was not added by masterd. */
export const MAX_LIFETIME_S = 10;

const RUN_LIMIT_MS = 5000;
const REMOVE_ATTEMPTS = 3;
/** Users other than root often lack these directories in their PATH. */
const WITH_SBIN = "PATH=$PATH:/usr/sbin:/sbin";

/**
 * Adds or renews addresses, so that the kernel removes them before the deadline, a time of `monotonicNow()`. Returns
 * their lifetime in milliseconds, or 0 if the deadline is too close and nothing was changed.
 */
export async function addAddresses(
  ips: readonly VirtualIp[],
  deadline: () => number,
): Promise<number> {
  // IPv6: without `nodad`, the address is unusable for a second. With a preferred lifetime, the host would use it for
  // its own connections. Without `noprefixroute`, the route to the host's network could expire with it.
  const commands = ips.map((ip) => {
    const flags = isIPv6(ip.address) ? "nodad noprefixroute preferred_lft 0" : "preferred_lft";
    return `address replace ${words(ip)} ${flags}`;
  });
  const seconds = await runScript(lifetimeScript + batchScript, commands, {
    answer: () => {
      const leftMs = Math.max(0, deadline() - monotonicNow() - EXPIRY_SLACK_MS);
      return `${Math.floor(Math.min(leftMs, MAX_LIFETIME_S * 1000) / 10)}\n`;
    },
  });
  return Number(seconds) * 1000;
}

/** Removes those of the addresses that masterd has added; rejects if one may still exist. */
export async function removeAddresses(ips: readonly VirtualIp[]): Promise<void> {
  for (let attempt = 1;; attempt++) {
    try {
      const shown = await runIp(ips.map(({ address }) => `address show to ${address}`));
      const own = ips.filter((ip) => ownerOf(ip, shown) === "masterd");
      await runIp(own.map((ip) => `address delete ${words(ip)}`));
      return;
    } catch (error) {
      // An address may just have expired, or systemd has sent SIGTERM to all processes.
      if (attempt === REMOVE_ATTEMPTS) throw error;
    }
  }
}

/** Rejects if an interface has no link, or if the host has an address for another purpose: it would lose it. */
export async function requireAvailable(ips: readonly VirtualIp[]): Promise<void> {
  const shown = await runIp(
    ips.flatMap(({ address, device }) => [`link show dev ${device}`, `address show to ${address}`]),
  );
  const taken = ips.find((ip) => ownerOf(ip, shown) === "host");
  if (taken !== undefined) {
    throw new Error(
      `This host already has ${taken.address}; remove it there, or write an unused address`,
    );
  }
  for (const [, device, flags] of shown.matchAll(/^\d+: ([^\s:@]+)\S* <(\S*)>/gm)) {
    if (!flags!.includes("LOWER_UP")) throw new Error(`The link of ${device} is down`);
  }
}

/** Who has added an address, according to the output of `ip address show`; undefined if no interface has it. */
function ownerOf({ address }: VirtualIp, shown: string): "masterd" | "host" | undefined {
  const lifetimes = [...shown.matchAll(/ inet6? ([^\s/]+).* valid_lft (\w+)/g)]
    .filter(([, found]) => normalHost(found!) === normalHost(address))
    .map(([, , lifetime]) => lifetime === "forever" ? Infinity : parseInt(lifetime!));
  if (lifetimes.length === 0) return undefined;
  return Math.max(...lifetimes) <= MAX_LIFETIME_S ? "masterd" : "host";
}

/** Updates the neighbor caches of other hosts, which the kernel does not do. */
export async function announceAddress(
  { address, device }: VirtualIp,
  signal: AbortSignal,
): Promise<void> {
  const argv: Argv = isIPv6(address)
    ? ["ndptool", "-t", "na", "-U", "-i", device, "-T", address, "send"]
    : ["arping", "-U", "-c", "1", "-I", device, address];
  await run(argv, signal);
}

/** Rejects if a program or the link for this address is missing, or if the address is in use. */
export async function requireUsable(ip: VirtualIp): Promise<void> {
  const announcer = isIPv6(ip.address) ? ["ndptool", "libndp-tools"] : ["arping", "iputils-arping"];
  const script = 'command -v "$1" || { echo "$1 is missing; install the package $2" >&2; exit 1; }';
  for (const names of [["ip", "iproute2"], announcer]) await runScript(script, names);
  await requireAvailable([ip]);
}

/** Whether the programs that this process starts have CAP_NET_ADMIN and CAP_NET_RAW. */
export async function mayChangeAddresses(): Promise<boolean> {
  const both = 0x3000n;
  const [, mask] = (await run(["grep", "^CapEff:", "/proc/self/status"])).split(/\s+/);
  return (BigInt(`0x${mask}`) & both) === both;
}

function words({ address, prefixLength, device }: VirtualIp): string {
  return `${address}/${prefixLength} dev ${device}`;
}

async function runIp(commands: readonly string[]): Promise<string> {
  return commands.length === 0 ? "" : await runScript(batchScript, commands);
}

function run(argv: Argv, signal?: AbortSignal): Promise<string> {
  return runScript('exec "$@"', argv, { signal });
}

/** Returns the output of a script. If there is an `answer`, the script gets it after its first line. */
async function runScript(
  script: string,
  args: readonly string[],
  { answer, signal }: { answer?: () => string; signal?: AbortSignal } = {},
): Promise<string> {
  const program = `${WITH_SBIN}\n${withoutComments(script)}`;
  // It dies with this process, so that it cannot add an address that was removed after a crash.
  const child = new Deno.Command("setpriv", {
    args: ["--pdeathsig", "KILL", "--", "sh", "-c", program, "sh", ...args],
    detached: true,
    stdin: answer ? "piped" : "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const act = `"${args.join(" ")}"`;
  const { success, code, stdout, stderr } = await withLimit(async (signal) => {
    signal.throwIfAborted();
    if (answer) await reply(child, answer);
    return await child.output();
  }, { act, timeoutMs: RUN_LIMIT_MS, signal }).catch((error) => {
    signalChild(child, "SIGKILL");
    throw error;
  });
  const decoder = new TextDecoder();
  if (success) return decoder.decode(stdout).trim();
  throw new Error(decoder.decode(stderr).split("\n")[0] || `${act} failed with exit code ${code}`);
}

async function reply(child: Deno.ChildProcess, answer: () => string): Promise<void> {
  const output = child.stdout.getReader();
  await output.read();
  output.releaseLock();
  const input = child.stdin.getWriter();
  // If the pipe is broken, the exit code tells why.
  await input.write(new TextEncoder().encode(answer())).then(() => input.close()).catch(() => {});
}
