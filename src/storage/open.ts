import type { Logger } from "../log/logger.ts";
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
      return openS3Storage(location, options);
    }
    case "zookeeper":
      throw new TypeError("The storage in ZooKeeper needs a session: use ZooKeeperStorage");
    default: {
      const { openHdfsStorage } = await import("./hdfs/hdfs_storage.ts");
      return await openHdfsStorage(location, options);
    }
  }
}
