import { EXIT_NO_PROGRAM, EXIT_SSH_FAILED, EXIT_TIMEOUT } from "../base/exit_codes.ts";
import { quoted } from "../base/text/shell_word.ts";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
import type { Environment } from "../config/environment.ts";
import { numberVariable, OperationError } from "./errors.ts";
import type { Host } from "./host.ts";
import {
  CONNECT_TIMEOUT_S,
  type Login,
  type SharedConnections,
  SHARING_NOTE,
} from "./shared_connections.ts";
import { withoutHarmfulFlags } from "./ssh_input.ts";
import { signalChild, trySignal } from "../os/processes.ts";
import { LONGEST_UNIT_WAIT_MS } from "../base/clock.ts";

export interface SshSettings {
  /** `env.ssh.opts`. */
  readonly options: readonly string[];
  /** The limit for one call of a host. */
  readonly timeoutMs: number;
  /** Replaces it for the stop of a master that runs units. systemd limits that, and SSH notices a lost host. */
  readonly masterStopMs?: number;
  /** The number of hosts that are called at the same time. */
  readonly parallel: number;
  /** Called when ssh itself fails, as opposed to a script. */
  readonly onFailure?: () => void;
  /** Without it, each call logs in. */
  readonly shared?: SharedConnections;
}

type LoginSettings = Pick<SshSettings, "options" | "shared">;

/** Why a call of a host failed. */
export interface HostFailure {
  readonly exitCode: number;
  /** One line for the summary. */
  readonly reason: string;
  /** Whether SSH failed or timed out. The script may have run all the same. */
  readonly isUnreachable?: boolean;
}

/** The lines that a script printed. Those of remote hosts contain no control characters. */
export interface ShellResult {
  readonly output: readonly string[];
  readonly errors: readonly string[];
  readonly failure?: HostFailure;
}

export interface ShellOptions {
  ssh: SshSettings;
  /** Receives each line when it arrives. */
  onLine?: (line: string, stream: "output" | "errors") => void;
  signal: AbortSignal;
}

const SSH_DEFAULTS = [
  `ConnectTimeout=${CONNECT_TIMEOUT_S}`,
  "ServerAliveInterval=10",
  "ServerAliveCountMax=3",
];
/** Stands for success, because a login profile that exits or replaces the shell can return 0 without running the script. */
const EXIT_SCRIPT_DONE = 199;
const KILL_DELAY_MS = 5000;
const LOGIN_TIMEOUT_MS = 60_000;
/** Processes in the background, such as that of ssh's ControlPersist, keep the pipes open after the call has ended. */
const DRAIN_TIMEOUT_MS = 3000;
/** Output of a stream beyond this number of characters is dropped. */
const MAX_OUTPUT = 1024 * 1024;
const MAX_DETAIL = 2000;

/** What ssh adds to the error of a jump host. */
const AFTER_JUMP_ERROR = /^(?:kex_exchange_identification: |Connection closed by UNKNOWN )/;
/** It follows the reason, unless a LogLevel hides that. */
const FORWARDING_FAILED = "stdio forwarding failed";

/** ssh exits with 255 for every error. Its messages are in English in every locale. */
const SSH_CAUSES: readonly (readonly [message: RegExp, cause: string])[] = [
  [/Could not resolve hostname/, "unknown host"],
  [/REMOTE HOST IDENTIFICATION HAS CHANGED/, "changed host key"],
  [/Host key verification failed/, "unknown host key"],
  [/Permission denied/, "no key that it accepts"],
  [/timed out/, "connection timed out"],
  [/not responding/, "connection lost"],
  [/No route to host|unreachable|Connection refused/, "unreachable"],
];

export function sshSettings(
  options: readonly string[],
  environment: Environment,
  { shutdownTimeoutMs = 0, shutdownWaitsForUnits = false } = {},
): SshSettings {
  // One call can stop a worker and a master.
  const defaultSeconds = Math.max(600, Math.ceil(3 * shutdownTimeoutMs / 1000));
  return {
    options,
    timeoutMs: 1000 * (numberVariable(environment, "MASTERD_SSH_TIMEOUT") ?? defaultSeconds),
    ...shutdownWaitsForUnits && !environment.MASTERD_SSH_TIMEOUT &&
      { masterStopMs: LONGEST_UNIT_WAIT_MS },
    parallel: numberVariable(environment, "MASTERD_SSH_PARALLEL", { unit: "hosts", max: 9999 }) ??
      16,
  };
}

/**
 * Runs a Bash script on a host, on a remote one in a login shell, because Java may be only on its PATH. Rejects with
 * the reason of the signal after the call has ended; a remote script may continue then.
 */
export async function runShell(
  host: Host,
  script: string,
  { ssh, onLine, signal }: ShellOptions,
): Promise<ShellResult> {
  signal.throwIfAborted();
  const done = EXIT_SCRIPT_DONE;
  const marked = `( ${script} ); exit $(($? == 0 ? ${done} : $? == ${done} ? 1 : $?))`;
  const child = await spawnShell(host, marked, { ssh, isLogin: true, signal });
  const lines = { output: [] as string[], errors: [] as string[] };
  const drained = new AbortController();
  const collect = (stream: "output" | "errors") => (text: string) => {
    const line = host.isLocal ? text : printableLine(text);
    if (stream === "errors" && SHARING_NOTE.test(line)) return;
    lines[stream].push(line);
    onLine?.(line, stream);
  };
  const reading = Promise.allSettled([
    forEachLine(child.stdout, collect("output"), drained.signal),
    forEachLine(child.stderr, collect("errors"), drained.signal),
  ]);
  const limit = { act: `Calling ${host.name}`, timeoutMs: ssh.timeoutMs, signal };
  const status = await abandonAfter(() => child.status, limit).catch(() => stopShell(child));
  const timer = setTimeout(() => drained.abort(), DRAIN_TIMEOUT_MS);
  await reading;
  clearTimeout(timer);
  if (status?.code === done) return lines;
  signal.throwIfAborted();
  return {
    ...lines,
    failure: describeFailure(host, { code: status?.code, ...lines, ssh }),
  };
}

/** Runs a Bash script with an input. For the script, a broken connection looks like the end of that input. */
export async function pipeToShell(
  host: Host,
  script: string,
  { input, ssh, signal }: ShellOptions & { input: ReadableStream<Uint8Array> },
): Promise<HostFailure | undefined> {
  const child = await spawnShell(host, script, { ssh, stdin: "piped", signal });
  // The exit code and the errors of the script explain a broken pipe.
  const copy = () => Promise.all([child.output(), input.pipeTo(child.stdin).catch(() => {})]);
  const limit = { act: "Copying", timeoutMs: ssh.timeoutMs, signal };
  const [result] = await abandonAfter(copy, limit).catch(() => stopShell(child)) ?? [];
  signal.throwIfAborted();
  if (result?.success) return undefined;
  const [output = [], errors = []] = [result?.stdout, result?.stderr].map((bytes) =>
    new TextDecoder().decode(bytes).split("\n")
  );
  return describeFailure(host, { code: result?.code, output, errors, ssh });
}

/** Starts a Bash script on a host, with pipes for its output. The caller limits its time with `stopShell()`. */
export async function spawnShell(
  host: Host,
  script: string,
  { ssh, isLogin = false, stdin = "null", signal }: {
    ssh: Pick<SshSettings, "options" | "onFailure" | "shared">;
    isLogin?: boolean;
    stdin?: "null" | "piped";
    signal: AbortSignal;
  },
): Promise<Deno.ChildProcess> {
  const spawn = (program: string, args: string[]): Deno.ChildProcess =>
    // deno-lint-ignore masterd/run-tool -- callers talk to the shell while it runs
    new Deno.Command(program, { args, stdin, stdout: "piped", stderr: "piped" }).spawn();
  const start = (added: readonly string[]): Deno.ChildProcess =>
    spawn("ssh", [...sshArguments(host, ssh, added), "--", remoteCommand(script, { isLogin })]);
  const logIn = async (added: readonly string[]): Promise<void> => {
    const child = spawn("ssh", [...sshArguments(host, ssh, added), "--", "true"]);
    if (stdin === "piped") await child.stdin.close();
    const limit = { act: `Calling ${host.name}`, timeoutMs: LOGIN_TIMEOUT_MS, signal };
    await abandonAfter(() => child.output(), limit).catch(() => stopShell(child));
  };
  try {
    // `timeout 0` has no limit, but creates a process group and passes signals to all of it. Daemons leave the group.
    if (host.isLocal) return spawn("timeout", ["-k", "4", "0", "bash", "-c", script]);
    return await ssh.shared?.spawn(loginOf(host, ssh), { start, logIn, signal }) ?? start([]);
  } catch (cause) {
    signal.throwIfAborted();
    if (!host.isLocal) ssh.onFailure?.();
    const reason = !host.isLocal && cause instanceof Deno.errors.NotFound
      ? "ssh is not installed (apt-get install openssh-client)"
      : (cause as Error).message;
    throw new OperationError(`Cannot call ${host.name}: ${reason}.`, {
      exitCode: EXIT_NO_PROGRAM,
      cause,
    });
  }
}

/**
 * The line for the user's shell on another host. Even within quotes, tcsh accepts no line break and expands `!`, and
 * fish changes `\\`. A second Bash runs the script, without the options, aliases and functions of the profile. It
 * passes exported functions and BASH_ENV on for the operator's programs, so each Bash that it starts needs -p, too.
 */
export function remoteCommand(script: string, { isLogin }: { isLogin: boolean }): string {
  const escaped = script.replace(
    /[\n!\\']/g,
    (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
  const bash = "env -u SHELLOPTS -u BASHOPTS -u POSIXLY_CORRECT /bin/bash --norc -pc";
  return `/bin/bash ${isLogin ? "-lc" : "-c"} ${quoted(`exec /usr/bin/${bash} $'${escaped}'`)}`;
}

/** Ends a call with SIGTERM, and with SIGKILL if that does not help. */
export async function stopShell(child: Deno.ChildProcess): Promise<undefined> {
  // The `timeout` of the Rust coreutils passes no signal to its group. ssh has no group of its own.
  if (signalChild(child, "SIGTERM")) trySignal(-child.pid, "SIGTERM");
  const timer = setTimeout(() => signalChild(child, "SIGKILL"), KILL_DELAY_MS);
  await child.status;
  clearTimeout(timer);
}

/** ssh uses the first value of an option: the line of the host overrides `env.ssh.opts`, which overrides the defaults. */
function sshArguments(host: Host, ssh: LoginSettings, added: readonly string[]): string[] {
  return [
    ...["-o", "BatchMode=yes"],
    ...loginArguments(host, ssh),
    ...added,
    ...SSH_DEFAULTS.flatMap((option) => ["-o", option]),
    host.name,
  ];
}

/** The options that an operator needs, too, to reach a host. */
export function loginArguments(host: Host, ssh: LoginSettings): string[] {
  const login = loginOf(host, ssh);
  return [...ssh.shared?.correctionsFor(login) ?? [], ...login.options];
}

function loginOf({ name, user, sshPort }: Host, ssh: LoginSettings): Login {
  const options = [
    ...(user === undefined ? [] : ["-l", user]),
    ...(sshPort === undefined ? [] : ["-p", `${sshPort}`]),
    ...withoutHarmfulFlags(ssh.options),
  ];
  return { name, options };
}

/** Explains a failed call. `code` is undefined after a timeout. */
export function describeFailure(
  host: Host,
  { code, output = [], errors, ssh }: {
    code: number | undefined;
    output?: readonly string[];
    errors: readonly string[];
    ssh: Pick<SshSettings, "timeoutMs" | "onFailure">;
  },
): HostFailure {
  const detail = errors.find((line) => line.includes("No space left on device")) ??
    errors.find((line) => /^\[ERROR\] |^Error starting /.test(line)) ??
    lastWords({ code, output, errors });
  const failure = (exitCode: number, cause: string, isUnreachable = false) => ({
    exitCode,
    reason: detail ? `${cause}: ${printableLine(detail.replace(/^\[ERROR\] /, ""))}` : cause,
    isUnreachable,
  });
  if (code === undefined) {
    return failure(EXIT_TIMEOUT, `not done within ${ssh.timeoutMs / 1000} seconds`, !host.isLocal);
  }
  if (code === 0) {
    return failure(1, "its login profile ends the shell before the scripts are called");
  }
  if (code !== EXIT_SSH_FAILED || host.isLocal) return failure(code, `exit code ${code}`);
  ssh.onFailure?.();
  const known = SSH_CAUSES.find(([message]) => errors.some((line) => message.test(line)));
  // A call over a shared connection does not say why that has ended.
  return failure(code, known?.[1] ?? (detail ? "ssh failed" : "connection lost"), true);
}

/** A forced command, as that of a cloud image for root, answers on the standard output, also below a banner. */
export function lastWords(
  { code, output, errors }: Record<"output" | "errors", readonly string[]> & { code?: number },
): string {
  const last = (lines: readonly string[]): string | undefined =>
    lines.findLast((line) => /[^\s\0]/.test(line) && !SHARING_NOTE.test(line))?.slice(
      0,
      MAX_DETAIL,
    );
  const [said, complaint] = [last(output), last(errors)];
  if (code === undefined || code === EXIT_SSH_FAILED) {
    const causes = errors.filter((line) => !AFTER_JUMP_ERROR.test(line));
    return last(causes.filter((line) => !line.startsWith(FORWARDING_FAILED))) ?? last(causes) ??
      complaint ?? "";
  }
  const isOwnCode = code === 1 || code === 2 || code >= 64 && code <= 78 ||
    code >= 124 && code <= 127;
  return isOwnCode ? complaint ?? said ?? "" : [said, complaint].filter(Boolean).join("; ");
}

/** Replaces control characters, with which a remote shell or banner could manipulate the terminal. */
export function printableLine(line: string): string {
  return line.replaceAll("\0", "").replace(/\r$/, "").replace(/(?!\t)\p{Cc}/gu, "?");
}

/** Passes on the lines of a stream, also an unfinished last one, until it ends or the signal aborts. */
export async function forEachLine(
  stream: ReadableStream<Uint8Array>,
  onLine: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const reader = stream.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  try {
    for (let length = 0;;) {
      const { done, value } = await abortable(reader.read(), signal);
      if (done) return;
      if (length > MAX_OUTPUT) continue;
      length += value.length;
      const lines = (rest + decoder.decode(value, { stream: true })).split("\n");
      rest = lines.pop()!;
      for (const line of lines) onLine(line);
    }
  } catch (error) {
    await reader.cancel();
    if (!signal.aborted) throw error;
  } finally {
    if (rest !== "") onLine(rest);
  }
}
