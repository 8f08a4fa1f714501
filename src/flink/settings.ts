/** What masterd reads from the settings that only Flink knows, and what it adds to them. */
import { resolve } from "node:path";
import { KEYS } from "../config/keys.ts";
import { readSaslCredentials } from "../zookeeper/access/credentials.ts";
import type { FlinkKind } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";

/** A default of Flink that masterd replaces. */
export interface AddedSetting {
  kind: FlinkKind;
  key: string;
  value: string;
  reason: string;
  /** Absent if it applies to both. */
  mode?: FlinkMode;
}

export type FlinkMode = "session" | "application";

/** When the last checkpoint outlives a job that has not finished. */
export const RETENTION = {
  key: "execution.checkpointing.externalized-checkpoint-retention",
  always: "RETAIN_ON_CANCELLATION",
  onFailure: "DELETE_ON_CANCELLATION",
} as const;

const ADDED_SETTINGS: readonly AddedSetting[] = [{
  kind: "jobmanager",
  key: "heartbeat.interval",
  // Without a unit, which Flink 1.17 would reject. Only two refused heartbeats end a TaskManager early; one that is
  // slow or cut off still has heartbeat.timeout.
  value: "1000",
  reason: "jobs resume within seconds after the exit of a TaskManager",
}, {
  // After a pause of 13 s, its client may give up the connection. Only for a JobManager would this risk two leaders.
  kind: "taskmanager",
  key: "high-availability.zookeeper.client.tolerate-suspended-connections",
  value: "true",
  reason: "a TaskManager keeps its tasks while it reconnects to ZooKeeper",
}, {
  // Flink 2.3 cancels the job if the main method fails after a failover.
  kind: "jobmanager",
  mode: "application",
  key: RETENTION.key,
  value: RETENTION.always,
  reason: "an application that fails or is cancelled keeps its last checkpoint",
}, {
  kind: "jobmanager",
  mode: "session",
  key: RETENTION.key,
  value: RETENTION.onFailure,
  reason: "the job of an uploaded jar keeps its last checkpoint if it fails",
}];

export const CHECKPOINT_DIR_KEY = "execution.checkpointing.dir";

/** Each with its older names. */
const STORAGE_KEYS = [
  [KEYS.storageDir.name, ...KEYS.storageDir.oldNames ?? []],
  [CHECKPOINT_DIR_KEY, "state.checkpoints.dir", "state.backend.fs.checkpointdir"],
];

/** The settings that daemons get because the operator has not set them. */
export function addedSettings({ values }: FlinkInstallation, only?: FlinkMode): AddedSetting[] {
  return ADDED_SETTINGS.filter(({ key, mode = only }) =>
    !values.has(key) && mode === (only ?? mode)
  );
}

/** The directories from which a new leader recovers, as far as they are set. */
export function storage({ values }: FlinkInstallation): { key: string; url: string }[] {
  return STORAGE_KEYS.flatMap((names) => {
    const key = names.find((name) => values.get(name));
    return key ? [{ key, url: values.get(key)! }] : [];
  });
}

/** The storage that is in the file system of each host. */
export function localStorage(flink: FlinkInstallation): { key: string; path: string }[] {
  return storage(flink).flatMap(({ key, url }) => {
    const path = localPath(url, flink);
    return path === undefined ? [] : [{ key, path }];
  });
}

/** Undefined if the URL is not in the file system of each host. */
export function localPath(url: string, { values, homeDir }: FlinkInstallation): string | undefined {
  const hasOtherDefault = !(values.get("fs.default-scheme") ?? "file:").startsWith("file:");
  const [, scheme, path] = /^(?:([a-z][\w+.-]*):(?:\/\/[^/]*)?)?(.*)/i.exec(url)!;
  const isLocal = scheme === undefined ? !hasOtherDefault : scheme === "file";
  return isLocal ? resolve(homeDir, path!) : undefined;
}

/** A system property that the operator gives to the JVMs of this kind. */
export function javaProperty(
  name: string,
  { kind, flink: { values, environment } }: { kind: FlinkKind; flink: FlinkInstallation },
): string | undefined {
  const ofKeys = (scope: string, older?: string) =>
    `${values.get(`env.java.default-opts.${scope}`)} ${
      values.get(`env.java.opts.${scope}`) ?? older
    }`;
  const options = [
    ...[environment.JAVA_TOOL_OPTIONS, environment.JDK_JAVA_OPTIONS, environment.JVM_ARGS],
    environment.FLINK_ENV_JAVA_OPTS || ofKeys("all", values.get("env.java.opts")),
    environment[`FLINK_ENV_JAVA_OPTS_${kind === "jobmanager" ? "JM" : "TM"}`] || ofKeys(kind),
  ];
  const start = `-D${name}=`;
  return options.join(" ").replace(/["']/g, "").split(/\s+/)
    .findLast((word) => word.startsWith(start))?.slice(start.length);
}

/** By the rule of Flink's scripts. */
export function bindsToNuma({ values, environment }: FlinkInstallation): boolean {
  return (environment.FLINK_TM_COMPUTE_NUMA || values.get("taskmanager.compute.numa") ||
    "false") !== "false";
}

/** Flink 2 no longer reads the key for all ports. */
export function hasRestTls({ values, version: [major] }: FlinkInstallation): boolean {
  const forAll = major < 2 ? values.get("security.ssl.enabled") : undefined;
  return (values.get("security.ssl.rest.enabled") ?? forAll)?.toLowerCase() === "true";
}

/** Whether Java derives the Kerberos principal of each ZooKeeper server from its address. Reads the JAAS file. */
export function needsServerNames(
  flink: FlinkInstallation,
  kind: FlinkKind = "jobmanager",
): boolean {
  const { sasl } = flink.configuration.zookeeper;
  if (!sasl || javaProperty("zookeeper.server.principal", { kind, flink })) {
    return false;
  }
  try {
    return readSaslCredentials(sasl)?.mechanism === "GSSAPI";
  } catch {
    // Java may understand a file that masterd does not, and a direct connection works with any login.
    return true;
  }
}

/** Behind the relay, each server has the name localhost. Its TLS is needed in any case. */
export function usesRelay(flink: FlinkInstallation): boolean {
  return flink.configuration.zookeeper.tls !== undefined || !needsServerNames(flink);
}
