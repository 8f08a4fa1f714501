/**
 * Runs a step with the user and the variables with which a ZooKeeper server of this host would start: those of its unit,
 * or else the owner of its data and the variables of this shell.
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import type { Environment } from "../../config/environment.ts";
import { loadZooCfg } from "../../config/syntax/conf_file.ts";
import { becomeUser } from "../../os/become_user.ts";
import { ignoreMissing } from "../../os/files.ts";
import { cString, libc } from "../../os/libc.ts";
import { ownProgram } from "../../os/own_program.ts";
import { findServerData } from "../../zookeeper_daemon/next_start.ts";
import { OperationError } from "../errors.ts";
import { parseAssignments } from "../units/environment_file.ts";
import { call } from "../units/systemd.ts";
import { findUnits, type Unit } from "../units/unit.ts";
import { StartReport, TRIAL_TIMEOUT_MS } from "./start_report.ts";
import type { StartStep } from "./start_steps.ts";
import { KEY_FILE } from "../../config/zoo_cfg/secure_settings.ts";
import { hasServerAccount } from "../units/server_account.ts";

interface Caller {
  /** Set for commands that only look. They use no sudo, and their shell need not be the one that starts servers. */
  readonly isPassive: boolean;
  /** Set if the process only reports the result. Root then becomes the server's user, which saves a start of masterd. */
  readonly isLastAct?: boolean;
  /** Flink's env.java.home, which takes precedence over JAVA_HOME. */
  readonly javaHome?: string;
  readonly signal: AbortSignal;
}

type Account = Pick<StartStep, "environment" | "isEnvironmentPartial" | "hidden"> & {
  uid?: number;
};

const VARIABLE =
  /^(?:PATH|(?:ZOOKEEPER|JAVA)_HOME|JVMFLAGS|ZK_HEAP|JAVA_TOOL_OPTIONS|JDK_JAVA_OPTIONS)$/;
const PROPERTIES = [
  "User",
  "Environment",
  "EnvironmentFiles",
  "ProtectHome",
  "PrivateTmp",
] as const;
const X_OK = 1;
const SYSTEMD_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Throws if this user cannot act as that of the server. A server that masterd does not run here passes `check`. */
export async function runAsServer(wanted: StartStep, caller: Caller): Promise<StartReport> {
  const unit = await findServerUnit(wanted);
  const { uid, ...account } = unit
    ? await accountOfUnit(unit, caller)
    : await accountOfScripts(wanted, caller);
  if (uid === undefined && wanted.act === "check") return {};
  const variables = Object.entries({
    ...account.environment,
    ...caller.javaHome && { JAVA_HOME: caller.javaHome },
  })
    .filter(([name, value]) => value && VARIABLE.test(name));
  const step = { ...wanted, ...account, environment: Object.fromEntries(variables) };
  const isRoot = Deno.uid() === 0;
  if (uid === undefined || uid === Deno.uid() || isRoot && step.act === "describe") {
    return await runHere(step, caller);
  }
  if (!isRoot && caller.isPassive) throw new OperationError(`it runs as another user (UID ${uid})`);
  if (unit && hasServerAccount(unit)) {
    step.files = {};
    for (const name of ["zoo.cfg", KEY_FILE]) {
      const path = join(step.confDir, name);
      step.files[name] = await Deno.readTextFile(path).catch(() => unit.systemd.run(["cat", path]));
    }
    step.skipsData = step.act === "check" && await hasOtherOwner(step, uid);
  }
  // The variables of root may contain secrets, and name directories that the user cannot enter.
  if (isRoot && caller.isLastAct) {
    await becomeUser(uid, { environment: { PATH: SYSTEMD_PATH }, signal: caller.signal });
    const program = ownProgram()[0]!;
    if (libc().access(cString(program), X_OK) !== 0) {
      throw new OperationError(`UID ${uid} cannot run ${program}`);
    }
    return await runHere(step, caller);
  }
  const reply = await call([
    ...isRoot ? [] : ["sudo", "-n"],
    ...[
      "setpriv",
      `--reuid=${uid}`,
      `--regid=${await call(["id", "-g", `${uid}`])}`,
      "--init-groups",
    ],
    ...["env", "-i", `PATH=${SYSTEMD_PATH}`, ...ownProgram(), "zookeeper-start", "step"],
  ], { input: JSON.stringify(step), timeoutMs: 2 * TRIAL_TIMEOUT_MS });
  return v.parse(StartReport, JSON.parse(reply));
}

async function runHere(step: StartStep, { signal }: Caller): Promise<StartReport> {
  return await (await import("./start_steps.ts")).runStartStep(step, signal);
}

export async function findServerUnit(
  server: Pick<StartStep, "homeDir" | "confDir" | "environment" | "peerId">,
): Promise<Unit | undefined> {
  return (await findUnits(server)).find(({ kind, instance }) =>
    kind === "zookeeper" && instance === `${server.peerId}`
  );
}

/** After a start by the scripts, the data changes its owner only when the unit starts. */
async function hasOtherOwner(step: StartStep, uid: number): Promise<boolean> {
  const data = await loadZooCfg(step.confDir, step).then((zooCfg) => findServerData(zooCfg, step))
    // The step itself reports what is wrong.
    .catch(() => undefined);
  return data !== undefined && data.uid !== uid;
}

async function accountOfScripts(step: StartStep, { isPassive }: Caller): Promise<Account> {
  return {
    uid: (await findServerData(await loadZooCfg(step.confDir, step), step))?.uid,
    environment: { PATH: Deno.env.get("PATH"), ...step.environment },
    isEnvironmentPartial: isPassive && step.act === "check",
  };
}

async function accountOfUnit(unit: Unit, { isPassive }: Caller): Promise<Account> {
  const properties = await unit.systemd.properties(unit.name, PROPERTIES.join());
  const get = (name: typeof PROPERTIES[number]) => properties[name] ?? "";
  const words = get("Environment").match(/"(?:\\.|[^"\\])*"|\S+/g) ?? [];
  let environment: Environment = {
    PATH: SYSTEMD_PATH,
    ...parseAssignments(words.map((word) => word.replace(/^"(\w+=)/, '$1"')).join("\n")),
  };
  let isEnvironmentPartial = false;
  for (const line of get("EnvironmentFiles").split("\n").filter(Boolean)) {
    const path = line.replace(/ \(ignore_errors=\w+\)$/, "");
    const text = await Deno.readTextFile(path).catch(ignoreMissing)
      .catch((error) => isPassive ? Promise.reject(error) : unit.systemd.run(["cat", path]))
      .catch(() => void (isEnvironmentPartial = true));
    environment = { ...environment, ...parseAssignments(text ?? "") };
  }
  return {
    uid: unit.systemd.scope === "user"
      ? Deno.uid()!
      : Number(await call(["id", "-u", get("User") || "root"])),
    environment,
    isEnvironmentPartial,
    hidden: [
      ...get("ProtectHome") === "yes" ? ["/home", "/root", "/run/user"] : [],
      ...get("PrivateTmp") === "yes" ? ["/tmp", "/var/tmp"] : [],
    ],
  };
}
