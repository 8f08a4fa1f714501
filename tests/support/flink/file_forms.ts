/** Flink's configuration files as people write them, and what Flink 1.20 and 2.3 read from each. */
import { Buffer } from "node:buffer";
import { ConfigError } from "../../../src/base/config_error.ts";
import { loadFlink } from "../../../src/flink/installation.ts";

export interface FileForm {
  file: "config.yaml" | "flink-conf.yaml";
  /** The start of the file, with `ID` for the key of the cluster ID. */
  text: string;
  /** Flink's cluster ID; null if Flink rejects the file. */
  clusterId: string | null;
  /** masterd refuses a line although Flink starts. */
  isRefused?: boolean;
  encoding?: BufferEncoding;
}

const REFUSED = { isRefused: true };
const yaml = (text: string, clusterId: string | null, more = {}): FileForm => (
  { file: "config.yaml", text, clusterId, ...more }
);
const legacy = (text: string, clusterId: string, more = {}): FileForm => (
  { file: "flink-conf.yaml", text, clusterId, ...more }
);

export const FILE_FORMS: readonly FileForm[] = [
  legacy("ID: /prod", "/prod"),
  legacy('ID: "/prod"', '"/prod"'),
  legacy("ID: '/prod'", "'/prod'"),
  legacy("ID: /prod#eu", "/prod"),
  legacy("ID: /prod # eu", "/prod"),
  legacy("ID: 1.20", "1.20"),
  legacy("ID: 007", "007"),
  legacy("ID: null", "null"),
  legacy("ID: [a, b]", "[a, b]"),
  legacy("ID:   /prod\t\r", "/prod"),
  legacy("ID : /prod", "/prod"),
  legacy("\tID: /prod", "/prod"),
  legacy("ID: /one\nID: /two", "/two"),
  legacy("ID: /one\nID:", "/one"),
  legacy("ID: /one\n  /two", "/one"),
  legacy("ID:/prod", "/default"),
  legacy("ID:", "/default"),
  legacy("high-availability.zookeeper.path.namespace: /old", "/old"),
  legacy("high-availability:\n  cluster-id: /prod", "/default", REFUSED),
  legacy("ID:\t/prod", "/default", REFUSED),
  legacy("ID:\n  /prod", "/default", REFUSED),
  legacy('"ID": /prod', "/default", REFUSED),
  legacy("\ufeffID: /prod", "/default", REFUSED),
  legacy("ID:\u00a0/prod", "/default", REFUSED),
  legacy("ID: /prod\u00a0", "/prod\u00a0", REFUSED),
  legacy("ID: /pr\u200bod", "/pr\u200bod", REFUSED),
  legacy("ID: /prod\nenv.log.dir: '/var/log/flink'", "/prod", REFUSED),
  legacy('ID: /prod\nenv.log.level: "INFO"', "/prod"),
  yaml('ID: /prod\nenv.ssh.opts: ""\nyarn.provided.lib.dirs: [/a, /b]', "/prod"),
  yaml("ID: /prod#eu", "/prod#eu"),
  yaml('ID: "/prod" # eu', "/prod"),
  yaml("ID: 1.20", "1.2"),
  yaml("ID: '1.20'", "1.20"),
  yaml("ID: 007", "7"),
  yaml("ID: 0x1F", "31"),
  yaml("ID: 0o17", "15"),
  yaml("ID: +5", "5"),
  yaml("ID: 1_000", "1_000"),
  yaml("ID: 1e3", "1000.0"),
  yaml("ID: 12e45", "1.2E46"),
  yaml("ID: 20240101.5", "2.02401015E7"),
  yaml("ID: 0.0001", "1.0E-4"),
  yaml("ID: .NaN", ".nan"),
  yaml("ID: 12345678901234567890123", "12345678901234567890123"),
  yaml("ID: True", "true"),
  yaml("ID: yes", "yes"),
  yaml("ID: 2024-01-01", "2024-01-01"),
  yaml("ID: !!str 007", "007"),
  yaml("name: &name /prod\nID: *name", "/prod"),
  yaml("ID: >-\n  /prod", "/prod"),
  yaml("ID: /prod\t# eu", "/prod"),
  yaml("script: |\n  a\n  \tb\nID: /prod", "/prod"),
  yaml("\ufeffID: /prod\r", "/prod"),
  yaml("\ufeffID: /prod", "/prod", { encoding: "utf16le" }),
  yaml("high-availability:\n  cluster-id: /prod", "/prod"),
  yaml("high-availability: {cluster-id: 010}", "10"),
  yaml("ID: /one\nhigh-availability:\n  cluster-id: /two", "/two"),
  yaml("high-availability:\n  cluster-id: /two\nID: /one", "/one"),
  yaml("base: &base {cluster-id: /prod}\nhigh-availability:\n  <<: *base", "/default"),
  yaml("ID: |\n  /prod", "/prod\n", REFUSED),
  yaml('ID: " /prod"', " /prod", REFUSED),
  yaml('ID: ""', "", REFUSED),
  yaml("ID: [a, b]", "[a, b]", REFUSED),
  yaml("ID: {host}", null),
  yaml("ID: /one\nID: /two", null),
  yaml("rest:\n  port: 8081\nrest:\n  address: a", null),
  yaml("parallelism.default: 1\n'parallelism.default': 1", null),
  yaml("pipeline.name:", null),
  yaml("ID: ~", null),
  yaml("1: one", null),
  yaml("pipeline.name: a: b", null),
  yaml("pipeline.name: *none", null),
  yaml("pipeline.name: !own a", null),
  yaml("pipeline.name:\ta", null),
  yaml('pipeline.name: "a"\t# b', null),
  yaml("pipeline.name: a\n\t", null),
  yaml("pipeline.name: a\n---", null),
  yaml("# \x1b", null),
  yaml("# caf\xe9", null, { encoding: "latin1" }),
  yaml("ID: /prod", null, { encoding: "utf16le" }),
  yaml("masterd.notify: '/opt/my hook' --all", null),
];

/** Writes an installation with this form. */
export async function writeForm(
  { file, text, encoding }: FileForm,
  { homeDir, version }: { homeDir: string; version: string },
): Promise<void> {
  const lines = [
    text.replaceAll("ID", "high-availability.cluster-id"),
    "high-availability.type: zookeeper",
    "high-availability.zookeeper.quorum: localhost:2181",
    "high-availability.storageDir: file:///ha",
  ];
  for (const name of ["conf", "lib"]) await Deno.mkdir(`${homeDir}/${name}`, { recursive: true });
  await Deno.writeTextFile(`${homeDir}/lib/flink-dist-${version}.jar`, "");
  await Deno.writeTextFile(`${homeDir}/conf/masters`, "localhost:8081\n");
  await Deno.writeFile(`${homeDir}/conf/${file}`, Buffer.from(`${lines.join("\n")}\n`, encoding));
}

/** The node below which masterd looks for the cluster, or the first line that it refuses. */
export async function readByMasterd(homeDir: string): Promise<string | number | undefined> {
  const source = { homeDir, confDir: `${homeDir}/conf`, environment: {}, dynamicProperties: [] };
  try {
    const { refusals: [refusal], configuration } = await loadFlink(source);
    return refusal ? refusal.line : configuration.zookeeper.namespace;
  } catch (error) {
    if (error instanceof ConfigError) return error.problems[0]!.line;
    throw error;
  }
}

/** What `readByMasterd()` may return if Flink reads this ID. */
export function agrees(
  found: string | number | undefined,
  { clusterId, isRefused }: Pick<FileForm, "clusterId" | "isRefused">,
): boolean {
  return clusterId === null || isRefused
    ? typeof found === "number"
    : found === `/flink/${clusterId.replace(/^\/+/, "")}`;
}
