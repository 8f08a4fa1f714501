import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { isGroup } from "../../../src/cli/command.ts";
import { COMMANDS, LISTED_COMMANDS } from "../../../src/cli/commands.ts";
import { lookUpKey } from "../../../src/config/key_lookup.ts";
import { ALL_KEYS } from "../../../src/config/keys.ts";
import { readPages, ROOT } from "./pages.ts";

const MAKEFILE = await Deno.readTextFile(new URL("Makefile", ROOT));
/** masterd where a shell expects a program, or the script of a command; then its arguments. */
const CALL =
  /(?:(?:^|[$<]\(|[$&|] |(?<!dist)\/)masterd(?:\.sh)? +(?=[a-z])|\bbin\/(?=[a-z-]+-(?:cluster|quorum|restart)\.sh))(.*?)(?= -- | [#|&] |&&|[);]|$)/g;
const KEY =
  /(?<![\w./-])(?:masterd|high-availability|env|rest|jobmanager|taskmanager|heartbeat|cluster|security|s3)\.[a-z][\w.*-]*/g;
/** Names that only look like keys of masterd: files, Presto's keys, and a setting of zoo.cfg. */
const FOREIGN =
  /\.(sh|ts|new|credentials|keystore|p12|rules|yml|conf|1)$|^s3\.sse\.|^masterd\.secure$/;

/** The lines of code blocks, and the code in the text. Blocks of the kind `text` are output. */
function codeOf(page: string): string[] {
  return [...page.matchAll(/```(\w*)\n(.*?)```|`([^`]+)`/gs)].filter(([, kind]) => kind !== "text")
    .flatMap(([, , block, span]) =>
      block?.replaceAll("\\\n", "").split("\n") ?? span!.replace(/\s+/g, " ")
    );
}

function unknownInCall(call: string): string[] {
  const words = call.replace(/"[^"]*"?|'[^']*'?/g, "").split(/[\s[\]]+/);
  const name = words[0]!.replace(/\.sh$|,$/, "");
  const declaration = COMMANDS[name];
  if (declaration === undefined) return [`masterd ${name}`];
  if (isGroup(declaration) && words.length === 1) return [];
  const command = isGroup(declaration) ? declaration.commands[words[1]!] : declaration;
  if (command === undefined) return [`masterd ${name} ${words[1]}`];
  const known = Object.entries(command.options).flatMap(([long, { short, aliases = [] }]) => [
    ...[long, ...aliases].map((option) => `--${option}`),
    `-${short}`,
  ]);
  return words.flatMap((word) => /^--?[a-zA-Z][\w-]*/.exec(word) ?? [])
    .filter((option) => option !== "--help" && !known.includes(option))
    .map((option) => `masterd ${name} ${option}`);
}

function isKey(name: string): boolean {
  if (FOREIGN.test(name)) return true;
  // `masterd.rest.tls.*` and `masterd.jobmanager.` stand for several keys.
  const prefix = /^(.*?)(\*.*|(?<=\.))$/.exec(name)?.[1];
  if (prefix !== undefined) return ALL_KEYS.some((key) => key.name.startsWith(prefix));
  return lookUpKey(name).kind !== "unknown";
}

/** The commands, options, keys, scripts and targets of make that a page names, but that do not exist. */
function unknownNames(page: string): string[] {
  return codeOf(page).flatMap((code) => [
    ...[...code.matchAll(CALL)].flatMap(([, call]) => unknownInCall(call!)),
    ...(code.match(KEY) ?? []).filter((name) => !isKey(name)),
    ...(code.match(/(?<![\w/])(?:bin|tools|tests)\/[\w/-]+\.(?:sh|ts)\b/g) ?? [])
      .filter((path) => !existsSync(new URL(path, ROOT))),
    ...(/^(?:\$ )?make((?: [a-z][a-z-]*)+)/.exec(code)?.[1]?.trim().split(" ") ?? [])
      .filter((target) => !MAKEFILE.includes(`\n${target}:`)).map((target) => `make ${target}`),
  ]);
}

Deno.test("every command, option, key and script in the manual exists", async () => {
  const unknown = [...await readPages()].flatMap(([path, page]) =>
    unknownNames(page).map((name) => `${path}: ${name}`)
  );
  assert.deepEqual(unknown, []);
});

Deno.test("docs/reference/commands.md lists every command", async () => {
  const code = codeOf((await readPages()).get("docs/reference/commands.md")!);
  assert.deepEqual(Object.keys(LISTED_COMMANDS).filter((name) => !code.includes(name)), []);
});

Deno.test("unknownNames() finds each kind of mistake", () => {
  const page = [
    "`masterd statsu`, `masterd state\nlist`, `masterd.jobmanager.comand`, `masterd.nothing.*`",
    "```sh",
    "./masterd init host1 --command 'app --port 1' \\",
    "  --redy 1",
    'curl "$(./masterd leader --servcie)" --fail',
    "bin/start-cluster.sh --wiat; bin/missing.sh",
    "make dist pakages",
    "```",
  ].join("\n");
  assert.deepEqual(unknownNames(page), [
    "masterd statsu",
    "masterd state list",
    "masterd.jobmanager.comand",
    "masterd.nothing.*",
    "masterd init --redy",
    "masterd leader --servcie",
    "masterd start-cluster --wiat",
    "bin/missing.sh",
    "make pakages",
  ]);
});
