import { type Entry, entryOfKey, NEED_TEXTS } from "../../../src/config/change_needs.ts";
import type { Key } from "../../../src/config/key.ts";

/** The sections of the reference. A key belongs to the section with the longest matching prefix. */
const SECTIONS: readonly (readonly [title: string, prefixes: readonly string[]])[] = [
  ["High availability and ZooKeeper", [
    "high-availability",
    "masterd.zookeeper.",
    "masterd.failsafe",
  ]],
  ["Commands of leaders and workers", [
    "masterd.jobmanager.",
    "masterd.taskmanager.",
    "masterd.command.",
    "masterd.forward.",
  ]],
  ["State", ["masterd.state."]],
  ["Storage", ["masterd.storage.", "s3.", "env.hadoop."]],
  ["Addresses and ports", ["jobmanager.", "rest.", "masterd.rest.", "masterd.http."]],
  ["Workers", ["taskmanager.", "heartbeat.", "cluster.registration."]],
  ["Tokens and secrets", [
    "masterd.token-file",
    "masterd.anonymous-read",
    "masterd.secrets-dir",
    "masterd.command.secrets",
  ]],
  ["HTTPS", ["security.ssl.", "masterd.rest.tls.", "masterd.internal.tls."]],
  ["Secured ZooKeeper and Kerberos", [
    "masterd.zookeeper.tls.",
    "masterd.zookeeper.sasl.",
    "zookeeper.sasl.",
    "high-availability.zookeeper.client.acl",
    "high-availability.zookeeper.client.authorization",
    "security.kerberos.",
  ]],
  ["Flink", ["masterd.flink."]],
  ["Operation", [
    "masterd.notify",
    "masterd.drift.",
    "masterd.drill.",
    "masterd.cluster.",
    "cluster.services.",
  ]],
  ["Logs, directories and SSH", ["env."]],
];

/** Describes all keys in Markdown. */
export function keyReference(keys: readonly Key<unknown>[]): string {
  return SECTIONS.flatMap(([title], section) => {
    const own = keys.filter(({ name }) => sectionOf(name) === section);
    return own.length === 0 ? [] : [`## ${title}\n\n${own.map(describeKey).join("\n")}`];
  }).join("\n\n");
}

function sectionOf(name: string): number {
  const lengths = SECTIONS.map(([, prefixes]) =>
    Math.max(0, ...prefixes.filter((prefix) => name.startsWith(prefix)).map(({ length }) => length))
  );
  const longest = Math.max(...lengths);
  if (longest === 0) throw new Error(`The key ${name} belongs to no section of key_reference.ts`);
  return lengths.indexOf(longest);
}

function describeKey(key: Key<unknown>): string {
  const { description, otherNames = [], oldNames = [], environment, fallbacks = [] } = key;
  const need = describeEntry(entryOfKey(key.name)!);
  return [
    `- \`${key.name}\`: ${description}`,
    ...(key.default === undefined ? [] : [`Default: ${code(key.default)}.`]),
    ...(fallbacks.length === 0 ? [] : [`If not set, ${codes(fallbacks, "or")} is used.`]),
    ...(environment === undefined ? [] : [`${code(environment)} takes precedence.`]),
    ...(key.isMap ? [`Entries can also be separate keys: ${code(`${key.name}.entry`)}.`] : []),
    ...(otherNames.length === 0 ? [] : [`Other name: ${codes(otherNames, "or")}.`]),
    ...(oldNames.length === 0 ? [] : [`Deprecated: ${codes(oldNames, "and")}.`]),
    ...(key.isSensitive ? ["The value is never displayed."] : []),
    // The page says once that this is the default.
    ...(need === NEED_TEXTS.restart ? [] : [`A change needs ${need}.`]),
  ].join(" ");
}

/** What a change needs, to follow the word "needs". A condition without a text holds for each real change. */
export function describeEntry(entry: Entry): string {
  if (typeof entry === "string") return NEED_TEXTS[entry];
  const [first] = entry.cases;
  if (first?.[1].text === "") return NEED_TEXTS[first[0]];
  const cases = entry.cases.map(([need, { text }]) => `${NEED_TEXTS[need]} if ${text}`);
  return [...cases, `otherwise ${NEED_TEXTS[entry.otherwise]}`].join("; ");
}

function code(text: string): string {
  return text === "" ? "empty" : `\`${text}\``;
}

/** Lists texts as code in a sentence. */
export function codes(texts: readonly string[], conjunction: "and" | "or"): string {
  const last = texts.length - 1;
  return [texts.slice(0, last).map(code).join(", "), code(texts[last]!)]
    .filter((part) => part !== "").join(` ${conjunction} `);
}
