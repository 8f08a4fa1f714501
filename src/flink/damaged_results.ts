/**
 * Finds a result file that keeps every JobManager from leading. Flink does not write these files atomically, so a full
 * disk or a power failure can leave an empty one. Its error does not name the file.
 * @module
 */
import { join } from "node:path";
import { abandonAfter } from "../base/async/abortable.ts";
import { parseJson } from "../base/json_document.ts";
import { listDirectory } from "../os/files.ts";
import { type Application, resultDirectory } from "./application.ts";
import type { FlinkInstallation } from "./installation.ts";
import { localPath, storage } from "./settings.ts";

const TIMEOUT_MS = 5000;
const DIRTY_FILE = /^([0-9a-f]{32})_DIRTY\.json$/;

/** Undefined if there is none, or if the results are in remote storage. */
export function findDamagedResult(
  flink: FlinkInstallation,
  { application, signal }: { application?: Application; signal: AbortSignal },
): Promise<{ jobId: string; resultFile: string } | undefined> {
  const search = async () => {
    // The second store is that of Flink 2.3.
    for (const kind of ["job", "application"]) {
      const url = storeOf(kind, { flink, application });
      const directory = url && localPath(url, flink);
      for (const name of directory ? await listDirectory(directory) : []) {
        const [jobId, resultFile] = [DIRTY_FILE.exec(name)?.[1], join(directory!, name)];
        if (jobId && !parseJson(await Deno.readFile(resultFile))) return { jobId, resultFile };
      }
    }
  };
  return abandonAfter(search, { act: "Reading", timeoutMs: TIMEOUT_MS, signal })
    .catch(() => undefined);
}

function storeOf(
  kind: string,
  { flink, application }: { flink: FlinkInstallation; application?: Application },
): string | undefined {
  const ofApplication = application && resultDirectory(application, flink);
  if (ofApplication) return `${ofApplication}/${kind}`;
  const base = storage(flink).find(({ key }) => key.endsWith(".storageDir"))?.url;
  return flink.values.get(`${kind}-result-store.storage-path`) ??
    (base && `${base}/${kind}-result-store/${flink.configuration.highAvailability.clusterId}`);
}
