/**
 * Finds out who listens on the port of the health check, such as a copy of the program that was started on a standby.
 * It never connects, which would start the service of a socket unit. `diagnosis/rules/port_rules.ts` judges the result.
 * @module
 */
import type { CheckPort } from "../api/status.ts";
import { abandonAfter } from "../base/async/abortable.ts";
import { delay, untilTickMs } from "../base/async/delay.ts";
import { type JobmanagerCommand, programOf } from "../config/sections/leader_command.ts";
import { boundTo, listenersOf, listListeners } from "../net/listeners.ts";
import { resolve } from "../net/name_lookup.ts";
import { bootId } from "../os/boot_id.ts";
import { readKernelLink } from "../os/libc.ts";
import { listeningInodes } from "../os/netlink.ts";
import { runTool } from "../os/run_tool.ts";
import { portOf } from "../supervisor/health/network_probe.ts";
import { withoutComments } from "../supervisor/launch/shell.ts";
import script from "./socket_owner.sh" with { type: "text" };

export interface PortWatchOptions {
  /** As last loaded. */
  command: () => JobmanagerCommand | undefined;
  virtualIps: readonly string[];
  /** Of this master's program. In between, the port may belong to anybody. */
  phase: () => "absent" | "ready" | "between";
}

type Target = ReturnType<typeof portOf> & { isHttp: boolean };
type Owner = { name: string; isOwn: boolean };

const INTERVAL_MS = 10_000;

export class PortWatch {
  readonly #options: PortWatchOptions;
  readonly #network = `${bootId() ?? Deno.hostname()} ${readKernelLink("/proc/self/ns/net")}`;
  /** The owner is looked up once, when the same sockets are seen again. It is null if none of them counts. */
  #seen: { key: string; owner?: Owner | null } | undefined;

  constructor(options: PortWatchOptions) {
    this.#options = options;
  }

  get report(): CheckPort | undefined {
    const target = this.#target;
    if (target === undefined) return undefined;
    const { key, owner } = this.#seen ?? {};
    const phase = this.#options.phase();
    // After a switchover on one host, the sockets of the last round are gone.
    const isHeld = phase === "absent" && owner && key === this.#keyOf(target);
    return {
      port: target.port,
      network: this.#network,
      ...(!target.isHttp || phase === "ready" && owner?.isOwn) && { isOfProgram: true },
      ...isHeld && { stranger: owner.name },
    };
  }

  async run(signal: AbortSignal): Promise<void> {
    while (true) {
      await delay(untilTickMs(INTERVAL_MS), { signal });
      // The next round repeats a search that fails on a busy host.
      await this.check(signal).catch(() => {});
    }
  }

  async check(signal: AbortSignal): Promise<void> {
    const target = this.#target;
    const key = target && this.#keyOf(target);
    if (target === undefined || key === undefined) this.#seen = undefined;
    else if (key !== this.#seen?.key) this.#seen = { key };
    else if (this.#seen.owner === undefined) {
      const limit = { act: "Looking for the owner of a port", timeoutMs: INTERVAL_MS, signal };
      this.#seen.owner = await abandonAfter((signal) => this.#findOwner(target, signal), limit);
    }
  }

  get #target(): Target | undefined {
    const command = this.#options.command();
    const { ready, standby } = command ?? {};
    // With hooks only, the program may run on all hosts.
    if (!ready || ready.kind === "command" || standby === "hot" || !programOf(command)) {
      return undefined;
    }
    return { ...portOf(ready), isHttp: ready.kind === "http" };
  }

  /** Identifies the sockets on the port; undefined if there are none, or their owner does not matter. */
  #keyOf({ host, port, isHttp }: Target): string | undefined {
    const phase = this.#options.phase();
    if (phase === "between" || phase === "ready" && !isHttp) return undefined;
    const inodes = inodesOn(port);
    return inodes.length > 0 ? [phase, host, ...inodes].join() : undefined;
  }

  async #findOwner(
    { host, port, virtualIps = [] }: Target,
    signal: AbortSignal,
  ): Promise<Owner | null> {
    const all = listListeners(port);
    const [listener] = [...await resolve(host), ...virtualIps].flatMap((address) =>
      (this.#options.virtualIps.includes(address) ? boundTo : listenersOf)(address, all)
    );
    if (listener === undefined) return null;
    const { units = [] } = this.#options.command() ?? {};
    const args = [
      "-c",
      withoutComments(script),
      "masterd-port",
      listener.inode,
      `${Deno.pid}`,
      ...units,
    ];
    const { stdout } = await runTool(["sh", ...args], { timeoutMs: INTERVAL_MS, signal });
    const [, pid, kind, name] = /^(\d+) (own|other) (.*)/.exec(stdout) ?? [];
    // systemd holds it for a socket unit, and those have findings of their own.
    if (pid === "1" && units.length > 0 && this.#options.phase() === "absent") return null;
    return {
      name: pid ? `${name} (PID ${pid})` : "a process that the master may not inspect",
      isOwn: kind === "own",
    };
  }
}

function inodesOn(port: number): readonly (number | string)[] {
  try {
    return listeningInodes(port);
  } catch {
    return listListeners(port).map(({ inode }) => inode);
  }
}
