import { abandonAfter } from "../../base/async/abortable.ts";
import { inParallel } from "../../base/async/in_parallel.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import type { Host } from "../host.ts";
import { forEachLine, runShell, type ShellOptions, spawnShell, stopShell } from "../ssh.ts";
import connectScript from "./connect.sh" with { type: "text" };
import listenScript from "./listen.sh" with { type: "text" };

/** A connection that the cluster will need. */
export interface Route {
  readonly from: Host;
  /** Absent for an existing ZooKeeper server. */
  readonly to?: Host;
  readonly name: string;
  /** What `from` resolves the name to. One that works is enough. */
  readonly addresses: readonly string[];
  /** 0: any free port. */
  readonly port: number;
  /** Whether the port is that of the program, which only its clients need. */
  readonly isService?: boolean;
  readonly isPortGuessed?: boolean;
  /** Whether the test must not listen on the port. */
  readonly isPassive?: boolean;
}

export interface Connection extends Route {
  /** `refused`: by a firewall, or because nothing listens. `unknown`: the test has failed. */
  readonly result: "open" | "blocked" | "refused" | "unknown";
  /** The version that an existing ZooKeeper server has reported. */
  readonly version?: string;
}

/** Stands for any free port: it is in the range from which Linux takes those. */
const SAMPLE_PORT = 47_613;
const CONNECT_LIMIT_S = 8;
const CLOSE_LIMIT_MS = 10_000;

/** Tries each route. Hosts listen meanwhile, because a firewall that rejects a connection looks like a closed port. */
export async function tryRoutes(
  routes: readonly Route[],
  { limitSeconds = CONNECT_LIMIT_S, ...options }: ShellOptions & { limitSeconds?: number },
): Promise<Connection[]> {
  await using listeners = new AsyncDisposableStack();
  const open = new Map<Host | undefined, readonly number[]>();
  const { parallel } = options.ssh;
  await inParallel([...Map.groupBy(routes, ({ to }) => to)], parallel, async ([to, own]) => {
    const ports = new Set(own.filter(({ isPassive }) => !isPassive).map(portOf));
    if (to && ports.size > 0) open.set(to, await listen(to, ports, { ...options, listeners }));
  });
  const replies = new Map<Route, string[]>();
  await inParallel([...Map.groupBy(routes, ({ from }) => from)], parallel, async ([from, own]) => {
    const targets = own.flatMap((route, id) => {
      const request = [`${portOf(route)}`, route.to || route.isPassive ? "" : "srvr"];
      return route.addresses.flatMap((address) => [`${id}`, address, ...request]);
    });
    const { output } = await runShell(
      from,
      withArguments(connectScript, [`${limitSeconds}`, ...targets]),
      options,
    );
    for (const [id, route] of own.entries()) {
      replies.set(route, output.filter((line) => line.startsWith(`masterd-port ${id} `)));
    }
  });
  return routes.map((route) => {
    const reply = replies.get(route)!.join("\n");
    const isListening = open.get(route.to)?.includes(portOf(route));
    const version = /Zookeeper version: (\d+(?:\.\d+)+)/.exec(reply)?.[1];
    return { ...route, result: resultOf(reply, { isListening }), version };
  });
}

function resultOf(reply: string, { isListening }: { isListening?: boolean }): Connection["result"] {
  if (reply === "") return "unknown";
  if (reply.includes(" connected")) return "open";
  return reply.includes("Connection refused") && !isListening ? "refused" : "blocked";
}

/** Returns the ports that are open until `listeners` is disposed. */
async function listen(
  host: Host,
  ports: ReadonlySet<number>,
  { ssh, listeners, signal }: ShellOptions & { listeners: AsyncDisposableStack },
): Promise<number[]> {
  const script = withArguments(listenScript, [...ports].map(String));
  const child = await spawnShell(host, script, { ssh, stdin: "piped", signal });
  const ready = Promise.withResolvers<number[]>();
  const closed = new AbortController();
  const onLine = (line: string): void => {
    if (line.startsWith("masterd-listening ")) ready.resolve(line.split(" ").slice(1).map(Number));
  };
  const reading = Promise.allSettled(
    [child.stdout, child.stderr].map((stream) => forEachLine(stream, onLine, closed.signal)),
  ).then(() => ready.resolve([]));
  // The daemons need these ports next.
  listeners.defer(async () => {
    await abandonAfter(() => child.stdin.close().then(() => child.status), {
      act: "Closing the ports",
      timeoutMs: CLOSE_LIMIT_MS,
    })
      .catch(() => stopShell(child));
    closed.abort();
    await reading;
  });
  const limit = { act: "Opening the ports", timeoutMs: ssh.timeoutMs, signal };
  return await abandonAfter(() => ready.promise, limit).catch(() => []);
}

function portOf({ port }: Route): number {
  return port || SAMPLE_PORT;
}

function withArguments(script: string, words: readonly string[]): string {
  return `set -- ${words.map(quoted).join(" ")}\n${withoutComments(script)}`;
}
