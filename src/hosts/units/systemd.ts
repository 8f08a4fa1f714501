import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { EXIT_TIMEOUT } from "../../base/exit_codes.ts";
import type { Environment } from "../../config/environment.ts";
import { type Scope, unitDirectory } from "../../os/systemd/boot.ts";
import { readProperties, type UnitProperties } from "../../os/systemd/show.ts";
import { runTool } from "../../os/run_tool.ts";
import { describeError } from "../../base/log/logger.ts";
import { OperationError } from "../errors.ts";

/** That of RHEL 8. It ignores the newer settings of the units, without which they are still safe. */
const MIN_VERSION = 239;
const CALL_TIMEOUT_MS = 60_000;
const KILL_AFTER_MS = 5000;

interface CallOptions {
  input?: string;
  timeoutMs?: number;
}

/** The service manager of this host, or that of this user. */
export class Systemd {
  readonly directory: string;
  readonly #systemctl: readonly string[];

  constructor(readonly scope: Scope, environment: Environment) {
    this.directory = unitDirectory(scope, environment);
    // Logins by su and sudo do not set the variable.
    this.#systemctl = scope === "system"
      ? ["systemctl"]
      : ["env", `XDG_RUNTIME_DIR=/run/user/${Deno.uid()}`, "systemctl", "--user"];
  }

  /** The manager of the host if this user is root or can use sudo without a password, otherwise that of the user. */
  static async choose(
    environment: Environment,
    { isUser }: { isUser: boolean },
  ): Promise<{ systemd: Systemd; sudoError?: string }> {
    const version = existsSync("/run/systemd/system") &&
      /\d+/.exec(await call(["env", "SYSTEMD_COLORS=0", "systemctl", "--version"]))?.[0];
    if (Number(version) < MIN_VERSION) {
      throw new OperationError(
        `Units need systemd ${MIN_VERSION} or newer, but this host runs ${
          version ? `systemd ${version}` : "without systemd"
        }. masterd start-cluster starts the daemons without units.`,
      );
    }
    // -k ignores a cached password, which neither the other hosts nor the next login have.
    const sudoError = isUser || Deno.uid() === 0
      ? undefined
      : await call(["sudo", "-n", "-k", "true"]).then(() => undefined, describeError);
    return {
      systemd: new Systemd(isUser || sudoError ? "user" : "system", environment),
      sudoError,
    };
  }

  /** Runs a program with the rights to change units. */
  run(argv: readonly string[], options?: CallOptions): Promise<string> {
    const needsSudo = this.scope === "system" && Deno.uid() !== 0;
    return call([...needsSudo ? ["sudo", "-n"] : [], ...argv], options);
  }

  async control(args: readonly string[], options?: CallOptions): Promise<void> {
    await this.run([...this.#systemctl, ...args], options);
  }

  /** `names` are separated by commas. */
  async properties(unit: string, names: string): Promise<UnitProperties> {
    const systemctl = (args: readonly string[]): Promise<string> =>
      wholeOutputOf([...this.#systemctl, ...args]);
    const [found] = await readProperties([unit], { names, systemctl }).catch((cause) => {
      throw new OperationError(cause.message, { cause });
    });
    return found!;
  }

  /** For a property with a single value. Commands need `properties()`. */
  property(unit: string, name: string): Promise<string> {
    return this.query(["show", "--value", "--property", name, unit]);
  }

  /** Runs a command of systemctl that needs no rights. */
  query(args: readonly string[]): Promise<string> {
    return call([...this.#systemctl, ...args]);
  }

  /** The last lines of a unit's log; empty if this user may not read them. */
  journal(unit: string): Promise<string> {
    const option = this.scope === "system" ? "--unit" : "--user-unit";
    return this.run(["journalctl", "--quiet", "--output=cat", "--lines=20", option, unit])
      .catch(() => "");
  }

  /** Replaces a file, by default in the directory of the units, so that a power failure leaves the old or the new one. */
  async write(name: string, text: string, { mode = "644" } = {}): Promise<void> {
    // sudo keeps the umask of its caller, who must be able to read the directory later.
    const script =
      'umask 022 && mkdir -p "${0%/*}" && umask 077 && cat >"$0.$$" && chmod "$1" "$0.$$" && ' +
      'sync "$0.$$" && mv "$0.$$" "$0"';
    const argv = ["sh", "-c", script, resolve(this.directory, name), mode];
    await this.run(argv, { input: text });
  }

  /** Without lingering, the manager of a user runs only while that user is logged in. */
  async enableLingering(user: string): Promise<void> {
    const script = '[ -e "/var/lib/systemd/linger/$0" ] || ' +
      'loginctl --no-ask-password enable-linger "$0" || exit; ' +
      'for _ in $(seq 100); do "$@" 2>/dev/null && exit; sleep 0.2; done; "$@"';
    await call(["sh", "-c", script, user, ...this.#systemctl, "show-environment"])
      .catch((cause) => {
        throw new OperationError(
          `Units of the user ${user} cannot start at boot (${cause.message}). ` +
            `Run as root: loginctl enable-linger ${user}. On Debian, that needs libpam-systemd.`,
          { cause },
        );
      });
  }
}

/** Returns the output of a program, or throws its errors. */
export async function call(argv: readonly string[], options?: CallOptions): Promise<string> {
  return (await wholeOutputOf(argv, options)).trim();
}

/** Keeps the empty lines that stand for empty values. */
async function wholeOutputOf(
  argv: readonly string[],
  { input, timeoutMs = CALL_TIMEOUT_MS }: CallOptions = {},
): Promise<string> {
  const seconds = timeoutMs / 1000;
  // `timeout` begins with SIGTERM, which sudo passes on to its program.
  const { code, stdout, stderr } = await runTool(
    ["timeout", "--foreground", `--kill-after=${KILL_AFTER_MS / 1000}`, `${seconds}`, ...argv],
    { act: argv.join(" "), input, timeoutMs: timeoutMs + 2 * KILL_AFTER_MS },
  ).catch((cause) => {
    throw new OperationError(cause.message, { cause });
  });
  if (code === 0) return stdout;
  const cause = code === EXIT_TIMEOUT ? `not done within ${seconds} seconds` : `exit code ${code}`;
  throw new OperationError(stderr.trim().replaceAll("\n", " ") || `${argv.join(" ")}: ${cause}`);
}
