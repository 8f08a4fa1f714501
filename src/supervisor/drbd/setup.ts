/** Checks the settings of the resource on one host, for setup and for a running master. */

import { quoted } from "../../base/text/shell_word.ts";
import { withoutComments } from "../launch/shell.ts";
import type { Run } from "../units/systemctl.ts";
import script from "./setup.sh" with { type: "text" };

export interface Setup {
  /** Absent while the resource is down. */
  minor?: string;
  /** Each continues a sentence that begins with the resource, and says what to do. */
  problems: string[];
  /** Whether one of them could lose data, and not only delay the service. */
  isUnsafe: boolean;
  /** The resource runs, but drbdadm fails, and with it each call of the handler. */
  hasInvalidFile?: boolean;
  /** Its unit is enabled, and has failed to bring it up. */
  hasFailedStart?: boolean;
  hasBackingDevice?: boolean;
}

type Part = (label: string) => string;
type Options = ReadonlyMap<string, string>;

export const RUN_DIRECTORY = "/run/masterd-drbd";
/** It becomes a part of paths, of commands and of the name of a unit. */
export const RESOURCE_NAME = /^(?!all$)\w[\w.-]{0,63}$/;

/** The section, the option, its required value, and DRBD's default if that differs. */
const REQUIRED: readonly (readonly [string, string, string, string?])[] = [
  ["net", "protocol", "C"],
  ["net", "allow-two-primaries", "no"],
  ["net", "after-sb-0pri", "disconnect"],
  ["net", "after-sb-1pri", "disconnect"],
  ["net", "after-sb-2pri", "disconnect"],
  ["net", "rr-conflict", "disconnect"],
  ["net", "always-asbp", "no"],
  ["disk", "fencing", "resource-and-stonith", "dont-care"],
];

/** The unit of drbd-utils that brings a resource up. */
export function drbdUnit(resource: string, type: "service" | "target"): string {
  return `drbd@${resource.replaceAll("-", "\\x2d")}.${type}`;
}

export async function readSetup(
  resource: string,
  { run, signal }: { run: Run; signal: AbortSignal },
): Promise<Setup> {
  const args = ["masterd-drbd", resource, drbdUnit(resource, "target")];
  return judgeSetup(resource, await run(["sh", "-c", withoutComments(script), ...args], signal));
}

/** `text` is the output of setup.sh. */
export function judgeSetup(resource: string, text: string): Setup {
  const part = (label: string): string =>
    Array.from(text.matchAll(new RegExp(`^${label} (.*)`, "gm")), ([, line]) => line).join("\n");
  const minor = /^\s*device\b.*\bminor (\d+);/m.exec(part("running"))?.[1];
  if (part("tools") && !part("version")) {
    const problems = [`is down; run modprobe drbd, and drbdadm up ${resource}`];
    return { problems, isUnsafe: false };
  }
  const hasInvalidFile = minor !== undefined && part("invalid") !== "";
  const scope = scopeProblem(resource, part, hasInvalidFile);
  const unsafe = scope ? [scope] : settingProblems(resource, part, hasInvalidFile);
  const [target, service] = part("boot").split("\n").map((state) => state === "enabled");
  const disabled = target
    ? part("group") === "disabled" && "drbd-configured.target"
    : quoted(drbdUnit(resource, "target"));
  const hasFailedStart = target && part("service").includes("ActiveState=failed") &&
    !part("service").includes("ExecMainStatus=0");
  const hasBackingDevice = part("backing") !== "";
  const others = scope ? [] : [
    hasInvalidFile &&
    `would stay down after a reboot, because drbdadm rejects a file (${
      part("invalid").replace(/\s+/g, " ").slice(0, 300)
    }); correct it until drbdadm dump succeeds`,
    minor === undefined &&
    (hasFailedStart && !hasBackingDevice
      ? `is down until its backing device appears; drbdadm sh-ll-dev ${resource} names that`
      : `is down; run drbdadm up ${resource}`),
    !service && disabled && `does not come up at boot; run systemctl enable --now ${disabled}`,
  ];
  return {
    minor,
    problems: [...unsafe, ...others.filter((problem) => typeof problem === "string")],
    isUnsafe: unsafe.length > 0,
    ...hasInvalidFile && { hasInvalidFile },
    ...hasFailedStart && { hasFailedStart, hasBackingDevice },
  };
}

function scopeProblem(resource: string, part: Part, hasInvalidFile: boolean): string | undefined {
  if (!part("tools")) return "needs drbdadm; install drbd-utils";
  if (!part("version").startsWith("8.4.")) {
    return `uses DRBD ${part("version").split(" ")[0]}, but masterd.jobmanager.drbd needs 8.4`;
  }
  const volumes = hasInvalidFile
    ? part("running").match(/^\s*device\b/gm)
    : part("file").match(/ new-minor /g);
  if (volumes === null) return `is missing or invalid; drbdadm dump ${resource} shows why`;
  if (volumes.length > 1) return "has several volumes; use one, with LVM on it if you need more";
}

function settingProblems(resource: string, part: Part, hasInvalidFile: boolean): string[] {
  const optionsOf = (text: string, pattern: RegExp): Options =>
    new Map(Array.from(text.matchAll(pattern), ([, name, value = "yes"]) => [name!, value]));
  const file = optionsOf(part("file"), / --([\w-]+)(?:=(\S+))?/g);
  const running = optionsOf(part("running"), /^\s*([\w-]+)(?:\s+([\w-]+))?\s*;/gm);
  const handler = `/bin/sh ${RUN_DIRECTORY}/${resource}/fence-peer`;
  const hasHandler = part("handler").replaceAll("\\", "").trim().endsWith(` -c ${handler}`);
  const missing = hasInvalidFile ? [] : [
    ...missingSections(file),
    ...hasHandler ? [] : [`handlers { fence-peer "${handler}"; }`],
  ];
  // A replica without a disk shows no options for it.
  const unapplied = missingSections(running)
    .filter((line) => part("running").includes("meta-disk") || !line.startsWith("disk"));
  const adjust = `run drbdadm adjust ${resource}`;
  return [
    // DRBD rejects a section or an option that occurs twice.
    missing.length > 0 &&
    "lacks these settings; delete other values of them, put each into the existing section " +
      `(add only a missing one), and ${adjust}: ${missing.join(" ")}`,
    missing.length === 0 && unapplied.length > 0 &&
    `runs without ${unapplied.join(" ")}; ${adjust}`,
    /\bprimary\b/.test(part("startup")) && "is promoted at boot; remove become-primary-on",
    file.get("discard-my-data") === "yes" && "can discard its data; remove discard-my-data",
  ].filter((problem) => problem !== false);
}

function missingSections(options: Options): string[] {
  const missing = [
    ...REQUIRED.filter(([, name, value, unset = value]) => (options.get(name) ?? unset) !== value),
    // Errors on both sides would leave two inconsistent replicas, and DRBD's comparison ignores which is newer.
    ...options.get("on-io-error") === "pass_on" ? [["disk", "on-io-error", "detach"]] : [],
  ];
  return [...Map.groupBy(missing, ([section]) => section)].map(([section, settings]) =>
    `${section} { ${settings.map(([, name, value]) => `${name} ${value};`).join(" ")} }`
  );
}
