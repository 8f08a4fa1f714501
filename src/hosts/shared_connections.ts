/** Lets all calls of one command share a login to each host. Firewalls limit the rate of logins, as with `ufw limit ssh`. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
import { poll } from "../base/async/delay.ts";
import { monotonicNow } from "../base/clock.ts";
import { runTool } from "../os/run_tool.ts";
import { withoutComments } from "../supervisor/launch/shell.ts";
import { correctionsOf } from "./ssh_input.ts";
import keeperScript from "./shared_connections.sh" with { type: "text" };

/** How to reach a host. */
export interface Login {
  /** The options of ssh. */
  options: readonly string[];
  name: string;
}

interface Connection {
  /** Undefined if this host gets a login for each call. */
  socket?: string;
  /** The call that logs in, until it has ended. */
  opener?: Promise<unknown>;
  answeredAt: number;
  readonly corrections: readonly string[];
  /** Whether it leads through a jump host or a ProxyCommand. */
  readonly hasProxy: boolean;
}

/** Both functions get the options to add. */
interface Call {
  start: (options: readonly string[]) => Deno.ChildProcess;
  /** Only logs in, and returns also if that fails. */
  logIn: (options: readonly string[]) => Promise<void>;
  signal: AbortSignal;
}

/** What ssh says when it logs in once more instead, as beyond MaxSessions. */
export const SHARING_NOTE =
  /^(?:mux_client_\w+: |ControlSocket \S+ already exists|Control socket connect\(|Failed to connect to new control master)/;
export const CONNECT_TIMEOUT_S = 10;

/** No operator has these, so `ssh -G` shows with them whether all three are unset. */
const UNSET = ["controlmaster autoask", "controlpath /masterd-unset", "controlpersist 54321"];
/** Applies only if the keeper was killed, too. */
const IDLE_S = 900;
/** A host that dies within this time is like one that dies during a call. */
const FRESH_MS = 1000;
const PING_S = 3;
const STEP_TIMEOUT_MS = 10_000;
const CLOSE_TIMEOUT_MS = 60_000;

export class SharedConnections implements AsyncDisposable {
  /** Each call for a host prepares itself after the previous one. */
  readonly #turns = new Map<string, Promise<unknown>>();
  readonly #connections = new Map<string, Connection>();
  #keeper: Deno.ChildProcess | undefined;
  #directory: Promise<string | undefined> | undefined;
  #socketCount = 0;

  /** Rejects with the reason of the signal, or that of `start`. */
  spawn(
    login: Login,
    { start, logIn, signal }: Call,
  ): Promise<Deno.ChildProcess> {
    const key = keyOf(login);
    const turn = Promise.resolve(this.#turns.get(key)).then(async () => {
      const connection = this.#connections.get(key) ?? await this.#plan(login, signal);
      this.#connections.set(key, connection);
      const sharing = await this.#prepare(connection, signal);
      const options = connection.hasProxy ? await openFirst(connection, sharing, logIn) : sharing;
      signal.throwIfAborted();
      const isOpener = !connection.hasProxy && connection.socket !== undefined &&
        !existsSync(connection.socket);
      const child = start(options);
      const ended = child.status.then(({ code, signal }) => {
        if (code !== 255 && !signal) connection.answeredAt = monotonicNow();
      });
      if (isOpener) connection.opener = ended;
      return child;
    });
    this.#turns.set(key, turn.catch(() => {}));
    return turn;
  }

  /** The options that must precede those of the operator. They are known once the host has been called. */
  correctionsFor(login: Login): readonly string[] {
    return this.#connections.get(keyOf(login))?.corrections ?? [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const keeper = this.#keeper;
    if (keeper === undefined) return;
    await abandonAfter(() => keeper.stdin.close().then(() => keeper.status), {
      act: "Closing the connections",
      timeoutMs: CLOSE_TIMEOUT_MS,
    }).catch(() => {/* It continues by itself. */});
  }

  /** Options of the command line would override the files of the operator, whose own settings must win. */
  async #plan({ options, name }: Login, signal: AbortSignal): Promise<Connection> {
    const directory = await abortable(this.#directory ??= this.#open(options), signal);
    const defaults = directory === undefined ? [] : ["-F", `${directory}/defaults`];
    const argv = ["ssh", "-G", ...options, ...defaults, name];
    const result = await runTool(argv, { timeoutMs: STEP_TIMEOUT_MS, signal }).catch(() =>
      undefined
    );
    signal.throwIfAborted();
    const lines = result?.stdout.split("\n") ?? [];
    // With -v, the process of the connection would keep the pipe of the first call open.
    const isShared = UNSET.every((line) => lines.includes(line)) &&
      !lines.some((line) => line.startsWith("loglevel DEBUG"));
    return {
      socket: isShared ? await this.#nextSocket() : undefined,
      answeredAt: -Infinity,
      corrections: correctionsOf(lines),
      hasProxy: lines.some((line) => /^proxy(?:jump|command) /.test(line)),
    };
  }

  async #prepare(connection: Connection, signal: AbortSignal): Promise<string[]> {
    const { socket, opener } = connection;
    if (socket === undefined) return [];
    let isOpening = opener !== undefined && !existsSync(socket);
    if (isOpening) {
      void opener!.then(() => isOpening = false);
      const waiting = { timeoutMs: STEP_TIMEOUT_MS, intervalMs: 10, signal };
      await poll(() => Promise.resolve(!isOpening || existsSync(socket)), Boolean, waiting);
      if (existsSync(socket)) connection.answeredAt = monotonicNow();
    }
    const isDoubted = existsSync(socket) && monotonicNow() - connection.answeredAt > FRESH_MS;
    const answer = isDoubted ? await ping(socket, signal) : undefined;
    if (answer === "alive") connection.answeredAt = monotonicNow();
    // Other calls may still use the old connection. The keeper closes it.
    else if (answer) connection.socket = await this.#nextSocket();
    return [
      "ControlMaster=auto",
      `ControlPath=${connection.socket}`,
      `ControlPersist=${IDLE_S}`,
      ...answer === "silent" ? [`ConnectTimeout=${CONNECT_TIMEOUT_S - PING_S}`] : [],
    ].flatMap((option) => ["-o", option]);
  }

  async #nextSocket(): Promise<string> {
    const number = this.#socketCount++;
    return `${await this.#directory}/${number}`;
  }

  /** Undefined if there is no place for sockets. */
  async #open(options: readonly string[]): Promise<string | undefined> {
    const includes = configFiles(options).map((path) => `Include "${path}"`);
    try {
      // deno-lint-ignore masterd/run-tool -- it runs as long as the command
      const keeper = this.#keeper = new Deno.Command("bash", {
        args: [
          "--norc",
          "-pc",
          withoutComments(keeperScript),
          "masterd-ssh",
          ...includes,
          ...UNSET,
        ],
        stdin: "piped",
        stdout: "piped",
        stderr: "null",
      }).spawn();
      const limit = { act: "Creating a directory", timeoutMs: STEP_TIMEOUT_MS };
      return (await abandonAfter(() => new Response(keeper.stdout).text(), limit)).trim() ||
        undefined;
    } catch {
      return undefined;
    }
  }
}

function keyOf({ options, name }: Login): string {
  return [...options, name].join("\0");
}

/**
 * With ControlPersist, ssh discards the errors of its proxy. So a call through one only uses a connection that is open,
 * and otherwise logs in by itself, which shows them. Returns the options for that call.
 */
async function openFirst(
  connection: Connection,
  sharing: readonly string[],
  logIn: Call["logIn"],
): Promise<readonly string[]> {
  if (connection.socket === undefined || existsSync(connection.socket)) return sharing;
  const since = monotonicNow();
  await logIn(sharing);
  if (existsSync(connection.socket)) {
    connection.answeredAt = monotonicNow();
    return sharing;
  }
  // A silent host must not take the whole timeout twice.
  return monotonicNow() - since < 1000 * (CONNECT_TIMEOUT_S - PING_S)
    ? []
    : ["-o", `ConnectTimeout=${PING_S}`];
}

/** The files that ssh reads with these options. */
function configFiles(options: readonly string[]): string[] {
  const index = options.findLastIndex((word) => /^-[46AaCgKknqTtvXxYy]*F/.test(word));
  if (index === -1) return ["~/.ssh/config", "/etc/ssh/ssh_config"];
  const file = options[index]!.replace(/^-.*?F/, "") || (options[index + 1] ?? "");
  return file === "none" ? [] : [resolve(file)];
}

/** A call over the connection to a dead host would wait three times as long as a login. This one never logs in. */
async function ping(socket: string, signal: AbortSignal): Promise<"alive" | "closed" | "silent"> {
  // The process of the connection gets the descriptors of the call, and would keep a pipe open.
  const call = ["ssh", "-F", "/dev/null", "-o", "ProxyCommand=false", "-S", socket, "host", "true"];
  const argv = ["sh", "-c", 'exec "$@" >/dev/null 2>&1', "sh", ...call];
  return await runTool(argv, { timeoutMs: 1000 * PING_S, signal })
    .then(({ code }) => code === 255 ? "closed" : "alive", () => "silent");
}
