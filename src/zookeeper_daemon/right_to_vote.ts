/**
 * Whether a server may take part in elections, and the files that say so. A majority of empty servers would elect an
 * empty database, and overwrite that of the others.
 * @module
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createDirectory } from "../base/file_error.ts";
import { exists } from "../os/files.ts";
import { replaceFile } from "./data_directory.ts";
import { APACHE, hasApacheData } from "./embedded_directory.ts";
import { readLastSettings } from "./last_start.ts";
import { EMPTY_SNAPSHOT, findUnusedData, hasData, type PlacedServer } from "./stored_data.ts";

/** Why a server waits instead of voting. */
export type Wait =
  | { readonly kind: "empty" }
  /** It is empty, but its host has other data. */
  | { readonly kind: "unused"; readonly directory: string }
  /** It wrote its data as a single server, so equal transaction IDs of the others can mean other transactions. */
  | { readonly kind: "alone" };

/** With this, ZooKeeper 3.6 and later follow a leader without data, but do not vote until they have copied it. */
export const NO_EMPTY_VOTE = "-Dzookeeper.db.autocreate=false";
/** A secure unit creates this in its copy of the configuration, because its server cannot write the record of directories. */
export const FIRST_START = "first-start";

/** ZooKeeper's exception from `NO_EMPTY_VOTE`. It looks for it beside the logs, and deletes it. */
const INITIALIZE = "initialize";
const ALONE = "masterd-alone";

/** Undefined if the server may start. */
export async function findWait(server: PlacedServer): Promise<Wait | undefined> {
  const { zooCfg, dataDir, dataLogDir = dataDir } = server;
  if (await hasData(server)) return exists(join(dataDir, ALONE)) ? { kind: "alone" } : undefined;
  const isDeclared = zooCfg.servers.length > 1
    ? exists(join(dataLogDir, INITIALIZE))
    : await hasApacheData(dataDir);
  if (isDeclared) return undefined;
  const directory = await findUnusedData(server);
  return directory === undefined ? { kind: "empty" } : { kind: "unused", directory };
}

/** Must precede the rewriting of the generated configuration, which shows whether the server last ran alone. */
export async function updateMarks(server: PlacedServer): Promise<void> {
  const { zooCfg, dataDir, dataLogDir = dataDir } = server;
  const isStored = await hasData(server);
  // ZooKeeper 3.5 does not know this file, which would outlive the data.
  if (isStored) await rm(join(dataLogDir, INITIALIZE), { force: true });
  if (!isStored || zooCfg.servers.length < 2) {
    return await rm(join(dataDir, ALONE), { force: true });
  }
  const last = await readLastSettings(dataDir);
  // A reconfiguration moves the servers into another file.
  const ranAlone = last.has("dataDir") && !last.has("dynamicConfigFile") &&
    [...last.keys()].filter((key) => key.startsWith("server.")).length < 2;
  if (ranAlone) await replaceFile(join(dataDir, ALONE), "");
}

/** Lets the server vote with what it has. */
export async function allowVote(server: PlacedServer): Promise<void> {
  const { zooCfg, dataDir, dataLogDir = dataDir } = server;
  await rm(join(dataDir, ALONE), { force: true });
  if (zooCfg.servers.length < 2 || await hasData(server)) return;
  await resetEmptyServer(server);
  await replaceFile(join(dataLogDir, INITIALIZE), "");
}

/**
 * Removes the vote that an earlier declaration has left. Without its epochs, ZooKeeper would store -1 for them, and
 * would then refuse each start with an empty database that it may trust.
 */
export async function resetEmptyServer(server: PlacedServer): Promise<void> {
  if (await hasData(server)) return;
  const directory = join(server.dataDir, APACHE);
  await createDirectory(directory);
  await rm(join(directory, EMPTY_SNAPSHOT), { force: true });
  for (const name of ["currentEpoch", "acceptedEpoch"]) {
    await replaceFile(join(directory, name), "0");
  }
}
