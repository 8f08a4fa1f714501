/**
 * The rows about saved files, for which each master needs its own installation.
 * @module
 */
import { filesCluster, type FilesHost } from "../../support/daemons/files_cluster.ts";
import type { Row, Site } from "./row.ts";

/** Between rows, `a` leads. The operator works on `b`. */
type Hosts = Site & { a: FilesHost; b: FilesHost };

export async function openHosts(): Promise<Hosts> {
  const cluster = await filesCluster(() => `masterd.jobmanager.command: sleep 1000
masterd.jobmanager.files: data/, more/
high-availability.cluster-id: /advice
high-availability.zookeeper.client.session-timeout: 60 s`);
  const { a, b } = cluster;
  const type = (line: string) => b.home.run(...line.split(" ").slice(1));
  const hosts = { ...cluster, home: b.home.homeDir, type };
  await a.sh("mkdir data more; echo 1 | tee data/file more/file");
  await start(hosts);
  await a.until(({ state }) => state?.files?.count === 2);
  return hosts;
}

async function start({ a, b }: Hosts): Promise<void> {
  await a.start("leader");
  await b.start("standby");
}

export const FILES_ROWS: readonly Row<Hosts>[] = [
  {
    finding: "files-originals",
    isSlow: true,
    cause: async ({ b }) => {
      await b.stop();
      // Originals are the files of a host that has not seen a save yet.
      await b.sh(
        "rm -rf state run log; mkdir -p data more; echo original | tee data/file more/file",
      );
      await b.start("standby");
    },
    follow: [({ b }) => b.stop(), ({ a }) => a.stop(), "masterd state save", start],
  },
  {
    finding: "newer-files",
    cause: async ({ a }) => {
      await a.sh("truncate -s 17M data/too-large");
      await a.stop();
      await a.sh("rm -r data more");
    },
    follow: [({ b }) => b.stop(), "masterd state restore", start],
  },
  {
    finding: "files-unlisted",
    isSlow: true,
    cause: async ({ a, b }) => {
      for (const host of [a, b]) await host.sh("sed -i 's|, more/||' conf/flink-conf.yaml");
      await b.stop();
      await b.start("standby");
    },
    follow: ["masterd switchover"],
    afterwards: async ({ a }) => {
      await a.stop();
      await a.start("standby");
    },
  },
];
