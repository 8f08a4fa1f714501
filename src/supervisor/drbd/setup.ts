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
  /** Whether this replica has writes that its peer lacks. If both have, that is a split brain. */
  hasOwnChanges: boolean;
}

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
    return { problems, isUnsafe: false, hasOwnChanges: false };
  }
  const scope = scopeProblem(resource, part);
  const unsafe = scope ? [scope] : settingProblems(resource, part);
  const enable = `systemctl enable --now ${quoted(drbdUnit(resource, "target"))}`;
  const others = scope ? [] : [
    minor === undefined && `is down; run drbdadm up ${resource}`,
    !/^enabled$/m.test(part("boot")) && `does not come up at boot; run ${enable}`,
  ];
  return {
    minor,
    problems: [...unsafe, ...others.filter((problem) => problem !== false)],
    isUnsafe: unsafe.length > 0,
    // The second identifier is that of the bitmap. Its last bit is a flag.
    hasOwnChanges: /^\w+:(?!0+[01]:)\w+:/.test(part("generations")),
  };
}

function scopeProblem(resource: string, part: (label: string) => string): string | undefined {
  if (!part("tools")) return "needs drbdadm; install drbd-utils";
  if (!part("version").startsWith("8.4.")) {
    return `uses DRBD ${part("version").split(" ")[0]}, but masterd.jobmanager.drbd needs 8.4`;
  }
  const volumes = part("file").match(/ new-minor /g)?.length ?? 0;
  if (volumes === 0) return `is missing or invalid; drbdadm dump ${resource} shows why`;
  if (volumes > 1) return "has several volumes; use one, with LVM on it if you need more";
}

function settingProblems(resource: string, part: (label: string) => string): string[] {
  const optionsOf = (text: string, pattern: RegExp): Options =>
    new Map(Array.from(text.matchAll(pattern), ([, name, value = "yes"]) => [name!, value]));
  const file = optionsOf(part("file"), / --([\w-]+)(?:=(\S+))?/g);
  const running = optionsOf(part("running"), /^\s*([\w-]+)(?:\s+([\w-]+))?\s*;/gm);
  const handler = `/bin/sh ${RUN_DIRECTORY}/${resource}/fence-peer`;
  const hasHandler = part("handler").replaceAll("\\", "").trim().endsWith(` -c ${handler}`);
  const missing = [
    ...missingLines(file),
    ...hasHandler ? [] : [`handlers { fence-peer "${handler}"; }`],
  ];
  // A replica without a disk shows no options for it.
  const unapplied = missingLines(running)
    .filter((line) => part("running").includes("meta-disk") || !line.startsWith("disk"));
  const adjust = `run drbdadm adjust ${resource}`;
  return [
    missing.length > 0 && `lacks these lines; add them, and ${adjust}: ${missing.join(" ")}`,
    missing.length === 0 && unapplied.length > 0 &&
    `runs without ${unapplied.join(" ")}; ${adjust}`,
    /\bprimary\b/.test(part("startup")) && "is promoted at boot; remove become-primary-on",
    file.get("discard-my-data") === "yes" && "can discard its data; remove discard-my-data",
  ].filter((problem) => problem !== false);
}

function missingLines(options: Options): string[] {
  return [
    ...REQUIRED.filter(([, name, value, unset = value]) => (options.get(name) ?? unset) !== value)
      .map(([section, name, value]) => `${section} { ${name} ${value}; }`),
    // Errors on both sides would leave two inconsistent replicas, and DRBD's comparison ignores which is newer.
    ...options.get("on-io-error") === "pass_on" ? ["disk { on-io-error detach; }"] : [],
  ];
}
