/** Measures how old the last save of an SQLite database is while a program writes to it. */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { filesCluster } from "../../tests/support/daemons/files_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { median } from "../statistics.ts";

const BANK = fileURLToPath(
  new URL("../../tests/integration/daemon/bank_program.ts", import.meta.url),
);
const SAMPLES = 350;
/** No divisor of the interval of the saves, or of the period of the bursts. */
const SAMPLE_EVERY_MS = 170;

/** Takes a minute for each journal mode and load. */
export async function printSqliteAges(): Promise<void> {
  for (const mode of ["wal", "delete"]) {
    for (const load of ["steady", "bursts"]) {
      const agesMs = await measureAges(mode, load);
      console.log(
        `SQLite, ${mode}, ${load}: age of the save: ` +
          `median ${median(agesMs)} ms, maximum ${Math.max(...agesMs)} ms`,
      );
    }
  }
}

async function measureAges(mode: string, load: string): Promise<number[]> {
  // On a fast disk, the bursts outgrow the default storage.
  await using cluster = await filesCluster(
    () => `masterd.jobmanager.command: ${Deno.execPath()} run --no-config --allow-all ${BANK} ${mode} ${load}
masterd.jobmanager.files: data/
masterd.jobmanager.files-interval: 1 s
masterd.storage.zookeeper.max-size: 128 mb`,
  );
  const { a: host } = cluster;
  await host.start("leader");
  await until(() => Deno.stat(`${host.home.homeDir}/opened`), Boolean);
  const agesMs: number[] = [];
  while (agesMs.length < SAMPLES) {
    await sleep(SAMPLE_EVERY_MS);
    agesMs.push((await host.until(({ state }) => state?.files?.count)).state!.files!.saveAgeMs);
  }
  return agesMs;
}
