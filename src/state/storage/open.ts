import type { Logger } from "../../base/log/logger.ts";
import { TlsError } from "../../net/tls/errors.ts";
import { readCredentials } from "../../net/tls/files.ts";
import { StorageError } from "./errors.ts";
import type { StorageLocation, StorageOptions } from "./options.ts";
import type { Storage } from "./storage.ts";

/**
 * Opens a storage without writing to it or connecting to a server.
 * @throws {StorageError} `misconfigured`
 */
export async function openStorage(
  location: StorageLocation,
  options: StorageOptions & { logger: Logger },
): Promise<Storage> {
  switch (location.scheme) {
    case "file": {
      const { FileStorage } = await import("./file_storage.ts");
      return new FileStorage(location.path, options);
    }
    case "s3": {
      const { openS3Storage } = await import("./s3/s3_storage.ts");
      checkTlsFiles(options);
      const storage = openS3Storage(location, options);
      await storage.checkCredentials();
      return storage;
    }
    case "zookeeper":
      throw new TypeError("The storage in ZooKeeper needs a session: use ZooKeeperStorage");
    default: {
      const { openHdfsStorage } = await import("./hdfs/hdfs_storage.ts");
      checkTlsFiles(options);
      return await openHdfsStorage(location, options);
    }
  }
}

function checkTlsFiles({ tls }: StorageOptions): void {
  try {
    if (tls !== undefined) readCredentials(tls);
  } catch (error) {
    if (!(error instanceof TlsError)) throw error;
    throw new StorageError("misconfigured", `Cannot use masterd.storage.tls.*: ${error.message}`);
  }
}
