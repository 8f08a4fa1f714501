/** Turns a plan into files. It changes only the lines of what has changed, so the operator's edits and comments stay. */
import { ConfigError } from "../../base/config_error.ts";
import { isValidText, NOT_UTF8 } from "../../base/text/text_file.ts";
import { KEYS } from "../../config/keys.ts";
import { type ConfEntry, parseFlinkConf } from "../../config/syntax/flink_conf.ts";
import { parseHostLines } from "../../config/syntax/host_lines.ts";
import { parseYamlList } from "../../config/syntax/yaml_inline.ts";
import { formatAddress } from "../../config/values/host_port.ts";
import { SECURE_SETTING } from "../../config/zoo_cfg/secure_settings.ts";
import { OperationError } from "../errors.ts";
import { secureZooCfg } from "../secure/secure_files.ts";
import { type Existing, MAIN_FILE, settingsOf, zooProperties } from "./existing.ts";
import { editedText, type GeneratedFile } from "./generated_files.ts";
import type { Hosts } from "./placement.ts";
import type { Plan } from "./plan.ts";
import {
  changed,
  type Changes,
  currentName,
  isOn,
  type ListedHost,
  type Settings,
  WEB_PORT,
} from "./request.ts";

export const WITNESSES_NOTE = "# One host per line that runs only its ZooKeeper server of zoo.cfg.";
const MASTERS_NOTE = "# One master per line: host:port of its status page.";
const WORKERS_NOTE = "# One worker per line: its host.";
const ZOO_NOTE =
  "# The ZooKeeper servers that masterd starts. Server N stores its data in state/zookeeper-N.";
const ALL_ADDRESSES_NOTE =
  "# Debian maps the name of a host to 127.0.1.1, where the other servers cannot reach it.\n";

/** A setting, and its lines in a file. They count from 1. */
type Place = { key: string; line: number; lastLine: number };

export async function confFiles(
  plan: Hosts & Pick<Plan, "settings" | "zooSettings"> & { hasOwnServers?: boolean },
  old: Existing,
  { isSecure, serverTiming }: { isSecure: boolean; serverTiming?: unknown },
): Promise<GeneratedFile[]> {
  const fileOf = (name: string, edit: (text?: string) => string): GeneratedFile => {
    const before = old.texts.get(name);
    const text = editedText(before, edit);
    return { name, text, before, isKept: text === before };
  };
  const list = (name: string, note: string, hosts: readonly ListedHost[] = []): GeneratedFile =>
    fileOf(name, (text = `${note}\n`) => withHosts(text, hosts));
  const settings = isSecure ? closedSettings(plan, old) : plan.settings;
  const start = old.texts.get(MAIN_FILE) ?? mainNotes({ copiesServers: Boolean(serverTiming) });
  const main = await withSettings(start, differences(old.settings, settings));
  const hasWitnesses = plan.witnesses.length > 0 || old.texts.has("witnesses");
  return [
    // `text` lacks the first line if that has a valid checksum.
    fileOf(MAIN_FILE, (text = start) => main.slice(start.length - text.length)),
    list("masters", MASTERS_NOTE, plan.masters),
    list(old.workersFile, WORKERS_NOTE, plan.workers),
    ...hasWitnesses ? [list("witnesses", WITNESSES_NOTE, plan.witnesses)] : [],
    fileOf("zoo.cfg", (text = `${ZOO_NOTE}\n`) => {
      const edited = withZooSettings(text, differences(old.zooSettings, plan.zooSettings));
      const isDone = edited === text && old.zooSettings.get(SECURE_SETTING) === "true";
      return isSecure && plan.hasOwnServers && !isDone ? secureZooCfg(edited) : edited;
    }),
  ];
}

/** Changes only these settings. */
export async function mainFileWith({ texts }: Existing, changes: Changes): Promise<GeneratedFile> {
  const before = texts.get(MAIN_FILE);
  if (before === undefined) throw new OperationError(`There is no edited ${MAIN_FILE}.`);
  const edited = await withSettings(before, changes);
  const text = editedText(before, (body = before) => edited.slice(before.length - body.length));
  return { name: MAIN_FILE, text, before, isKept: false };
}

/** A cluster that was closed before keeps its ports as they are: its running workers would not reach the next leader. */
export function closedSettings({ settings }: Pick<Plan, "settings">, old: Existing): Settings {
  const encrypts = !isOn(old.settings, KEYS.zookeeperSecure) && !settings.has(KEYS.httpSecure.name);
  return changed(settings, [
    [KEYS.zookeeperSecure.name, "true"],
    ...encrypts ? [[KEYS.httpSecure.name, "true"] as const] : [],
  ]);
}

function mainNotes({ copiesServers }: { copiesServers: boolean }): string {
  return [
    "# docs/reference/configuration.md describes all keys. `masterd check-config` prints their values.",
    "# The session timeout and the tick time must match the ZooKeeper servers.",
    "# A lost host is replaced after about one session timeout.",
    ...copiesServers
      ? ["# zoo.cfg repeats the ticks of the servers, which another service runs."]
      : [],
  ].join("\n") + "\n";
}

export function differences(old: Settings, settings: Settings): Changes {
  return [...new Set([...old.keys(), ...settings.keys()])]
    .filter((key) => old.get(key) !== settings.get(key))
    .map((key) => [key, settings.get(key)]);
}

/** Throws if the file has a form of YAML in which the change would affect other keys. */
async function withSettings(text: string, changes: Changes): Promise<string> {
  const before = await parseFlinkConf(text, MAIN_FILE);
  // The bytes of such a value would be lost. The checks miss those that only Flink reads.
  const undecoded = before.entries.find(({ key, value }) =>
    !isValidText(value) && !changes.some(([name]) => name === currentName(key))
  );
  if (undecoded && changes.length > 0) {
    const { line, key } = undecoded;
    throw new ConfigError([{ file: MAIN_FILE, line, key, message: NOT_UTF8 }]);
  }
  const edited = withYamlValues(text, before.entries, changes);
  const after = await parseFlinkConf(edited, MAIN_FILE);
  const lines = changes.flatMap(([key, value]) =>
    value === undefined ? [] : `${key}: ${yamlValue(value)}`
  );
  const written = settingsOf((await parseFlinkConf(lines.join("\n"), MAIN_FILE)).entries);
  const expected = changed(
    settingsOf(before.entries),
    changes.map(([key]) => [key, written.get(key)]),
  );
  if (differences(expected, settingsOf(after.entries)).length === 0) return edited;
  throw new OperationError(
    `Nothing was written, because the form of ${MAIN_FILE} prevents a safe change of ${
      changes.map(([key]) => key).join(", ")
    }. Write these keys with their full names on lines of their own, and repeat the command.`,
  );
}

function withYamlValues(
  text: string,
  entries: readonly ConfEntry[],
  changes: Changes,
): string {
  const lines = text.split("\n");
  const indentOf = (line: string): number => line.search(/\S/);
  const places = entries.map(({ key, line }, index) => {
    // A value can continue up to the next key, on lines that are indented or belong to a list.
    const below = lines.slice(line, (entries[index + 1]?.line ?? Infinity) - 1);
    const indent = indentOf(lines[line - 1]!);
    const count = 1 +
      below.findLastIndex((one) =>
        !/^\s*#/.test(one) && (indentOf(one) > indent || /^\s*(?:- |\])/.test(one))
      );
    return { key: currentName(key), line, lastLine: line + count };
  });
  return withLines(text, { places, changes }, (key, value, old = `${key}:`) => {
    const [, name = `${key}:`] = /^(.*?:)(?:\s|$)/.exec(old) ?? [];
    return `${name} ${yamlValue(value)}${/\s+#[^"']*$/.exec(old)?.[0] ?? ""}`;
  });
}

function withZooSettings(text: string, changes: Changes): string {
  return withLines(text, { places: zooProperties(text), changes }, (key, value, old) => {
    const note = key === "quorumListenOnAllIPs" && old === undefined ? ALL_ADDRESSES_NOTE : "";
    return `${note}${old?.match(/^\s*[^\s=:]+/)?.[0] ?? key}=${value}`;
  });
}

/** Replaces the first setting of each changed key, removes its others, and appends new keys. */
function withLines(
  text: string,
  { places, changes }: { places: readonly Place[]; changes: Changes },
  format: (key: string, value: string, oldLine?: string) => string,
): string {
  if (changes.length === 0) return text;
  const lines: (string | undefined)[] = linesOf(text);
  for (const [key, value] of changes) {
    const own = places.filter((place) => place.key === key);
    const index = own[0] ? own[0].line - 1 : lines.length;
    const old = lines[index];
    for (const { line, lastLine } of own) lines.fill(undefined, line - 1, lastLine);
    if (value !== undefined) lines[index] = format(key, value, old);
  }
  return textOf(lines);
}

/** The hosts take the places of the old ones, and an unchanged host keeps its line. */
function withHosts(text: string, hosts: readonly ListedHost[]): string {
  const old = parseHostLines(text, "", { suggestedPort: WEB_PORT });
  const format = (host: ListedHost): string => hostLine(host, host.port);
  if (old.map(format).join() === hosts.map(format).join()) return text;
  const lines: (string | undefined)[] = linesOf(text);
  const oldLines = new Map(old.map((host) => [format(host), lines[host.line - 1]]));
  const entries = hosts.map((host) => oldLines.get(format(host)) ?? format(host));
  const isKept = (text = "") => hosts.some((host) => oldLines.get(format(host)) === text);
  for (const { line } of old) {
    const [before = "", entry] = [lines[line - 1], entries.shift()];
    const comment = isKept(before) ? undefined : /\s*#.*/.exec(before)?.[0];
    // The comment of a host that leaves stays with its successor, or gets a line of its own.
    lines[line - 1] = comment === undefined
      ? entry
      : entry === undefined || isKept(entry)
      ? [comment.trim(), entry ?? []].flat().join("\n")
      : entry + comment;
  }
  return textOf([...lines, ...entries]);
}

export function hostLine({ host, user, sshPort, priority }: ListedHost, port?: number): string {
  const option = (sshPort === undefined ? "" : ` ssh-port=${sshPort}`) +
    (priority === undefined ? "" : ` priority=${priority}`);
  return `${user === undefined ? "" : `${user}@`}${formatAddress({ host, port })}${option}`;
}

function yamlValue(value: string): string {
  const items = value.endsWith("]") ? parseYamlList(value) : undefined;
  const isPlain = /^[\w/][\w/.,:=@ -]*$/.test(value) && !/:( |$)| $|^null$/i.test(value);
  return isPlain ? value : JSON.stringify(items ?? value);
}

function linesOf(text: string): string[] {
  return text.replace(/\n$/, "").split("\n");
}

function textOf(lines: readonly (string | undefined)[]): string {
  return lines.map((line) => line === undefined ? "" : `${line}\n`).join("");
}
