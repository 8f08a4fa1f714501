/**
 * Adds, announces and removes virtual IP addresses with the programs of the host; Deno has no netlink or raw sockets.
 * @module
 */
import { withLimit } from "../async/abortable.ts";
import { isIPv6 } from "../config/ip_address.ts";
import type { VirtualIp } from "../config/virtual_ip.ts";
import type { Argv } from "../process/command_options.ts";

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
 * A lifetime is relative, so a daemon that is frozen after calculating one would add the address for too long. This
 * script therefore reads the clock before it asks for the remaining centiseconds, and subtracts the time until the
 * answer. It prints the lifetime, or nothing if less than a second is left. $1 is the preferred lifetime, or empty.
 */
const ADD_SCRIPT = `
read -r asked _ </proc/uptime && echo && read -r left && read -r now _ </proc/uptime || exit
seconds=$(((left - \${now%.*}\${now#*.} + \${asked%.*}\${asked#*.}) / 100))
[ "$seconds" -ge 1 ] || exit 0
preferred=\${1:-$seconds} && shift
echo "$seconds"
exec ip address replace "$@" valid_lft "$seconds" preferred_lft "$preferred"
`;

/**
 * Adds or renews an address, so that the kernel removes it before the deadline, a time of `performance.now()`. Returns
 * its lifetime in milliseconds, or 0 if the deadline is too close and nothing was changed.
 */
export async function addAddress(ip: VirtualIp, deadline: () => number): Promise<number> {
  // IPv6: without `nodad`, the address is unusable for a second. With a preferred lifetime, the host would use it for
  // its own connections. Without `noprefixroute`, the route to the host's network could expire with it.
  const args = isIPv6(ip.address)
    ? ["0", ...words(ip), "nodad", "noprefixroute"]
    : ["", ...words(ip)];
  const seconds = await runScript(ADD_SCRIPT, args, {
    answer: () => {
      const leftMs = Math.max(0, deadline() - performance.now() - EXPIRY_SLACK_MS);
      return `${Math.floor(Math.min(leftMs, MAX_LIFETIME_S * 1000) / 10)}\n`;
    },
  });
  return Number(seconds) * 1000;
}

/** Removes an address if masterd has added it; rejects if it may still exist. */
export async function removeAddress(ip: VirtualIp): Promise<void> {
  for (let attempt = 1;; attempt++) {
    try {
      if (await addressOwner(ip) === "masterd") {
        await run(["ip", "address", "delete", ...words(ip)]);
      }
      return;
    } catch (error) {
      // The address may just have expired, or systemd has sent SIGTERM to all processes.
      if (attempt === REMOVE_ATTEMPTS) throw error;
    }
  }
}

/** Who has added the address to this host; undefined if no interface has it. */
export async function addressOwner(
  { address }: VirtualIp,
): Promise<"masterd" | "host" | undefined> {
  const text = await run(["ip", "-oneline", "address", "show", "to", address]);
  const lifetimes = [...text.matchAll(/valid_lft (\w+)/g)].map(([, word]) => parseInt(word!));
  if (lifetimes.length === 0) return undefined;
  return lifetimes.every((seconds) => seconds <= MAX_LIFETIME_S) ? "masterd" : "host";
}

/** Rejects if the host has the address for another purpose: masterd would take it away. */
export async function requireUnused(ip: VirtualIp): Promise<void> {
  if (await addressOwner(ip) !== "host") return;
  throw new Error(
    `This host already has ${ip.address}; remove it there, or write an unused address`,
  );
}

/** Rejects if the interface does not exist or has no link. */
export async function requireLink({ device }: VirtualIp): Promise<void> {
  const text = await run(["ip", "-oneline", "link", "show", "dev", device]);
  if (!text.includes("LOWER_UP")) throw new Error(`The link of ${device} is down`);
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
  await requireLink(ip);
  await requireUnused(ip);
}

/** Whether the programs that this process starts have CAP_NET_ADMIN and CAP_NET_RAW. */
export async function mayChangeAddresses(): Promise<boolean> {
  const both = 0x3000n;
  const [, mask] = (await run(["grep", "^CapEff:", "/proc/self/status"])).split(/\s+/);
  return (BigInt(`0x${mask}`) & both) === both;
}

function words({ address, prefixLength, device }: VirtualIp): string[] {
  return [`${address}/${prefixLength}`, "dev", device];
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
  // It dies with this process, so that it cannot add an address that was removed after a crash.
  const child = new Deno.Command("setpriv", {
    args: ["--pdeathsig", "KILL", "--", "sh", "-c", `${WITH_SBIN}\n${script}`, "sh", ...args],
    detached: true,
    stdin: answer ? "piped" : "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const act = `"${args.join(" ").trim()}"`;
  const { success, code, stdout, stderr } = await withLimit(async (signal) => {
    signal.throwIfAborted();
    if (answer) await reply(child, answer);
    return await child.output();
  }, { act, timeoutMs: RUN_LIMIT_MS, signal }).catch((error) => {
    kill(child);
    throw error;
  });
  const decoder = new TextDecoder();
  if (success) return decoder.decode(stdout).trim();
  throw new Error(decoder.decode(stderr).trim() || `${act} failed with exit code ${code}`);
}

async function reply(child: Deno.ChildProcess, answer: () => string): Promise<void> {
  const output = child.stdout.getReader();
  await output.read();
  output.releaseLock();
  const input = child.stdin.getWriter();
  // If the pipe is broken, the exit code tells why.
  await input.write(new TextEncoder().encode(answer())).then(() => input.close()).catch(() => {});
}

function kill(child: Deno.ChildProcess): void {
  try {
    child.kill("SIGKILL");
  } catch {
    return; // It has already exited.
  }
}
