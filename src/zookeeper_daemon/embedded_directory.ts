import { join } from "node:path";
import { ConfigError } from "../base/config_error.ts";
import { fileError } from "../base/file_error.ts";
import { listDirectory } from "../os/files.ts";

/** The subdirectory of the dataDir in zoo.cfg for the embedded server. */
const EMBEDDED = "masterd-zookeeper";
/** The subdirectory that Apache ZooKeeper uses. */
const APACHE = "version-2";
const KEY = "masterd.zookeeper.server";

/** The data directory of the embedded server; throws if the dataDir contains data of Apache ZooKeeper. */
export async function embeddedDirectory(dataDir: string): Promise<string> {
  const files = await namesIn(join(dataDir, APACHE));
  if (files.some((name) => /^(?:log|snapshot)\./.test(name))) {
    throw refusal(
      `${dataDir} contains data of Apache ZooKeeper (${APACHE}), which the embedded server cannot ` +
        `read: set ${KEY}: apache, or name another dataDir in zoo.cfg`,
    );
  }
  const directory = join(dataDir, EMBEDDED);
  await namesIn(directory); // reports missing access before the start
  return directory;
}

/** Throws if the dataDir contains data of the embedded server, which Apache ZooKeeper would ignore. */
export async function refuseEmbeddedData(dataDir: string): Promise<void> {
  if ((await namesIn(join(dataDir, EMBEDDED))).length === 0) return;
  throw refusal(
    `${dataDir} contains data of masterd's embedded server (${EMBEDDED}), which Apache ZooKeeper ` +
      `cannot read: set ${KEY}: embedded, or name another dataDir in zoo.cfg`,
  );
}

function namesIn(directory: string): Promise<string[]> {
  return listDirectory(directory).catch((cause) => {
    throw fileError(`Cannot read ${directory}`, { cause, path: directory });
  });
}

function refusal(fact: string): ConfigError {
  return new ConfigError([{ message: `Cannot start ZooKeeper: ${fact}` }]);
}
