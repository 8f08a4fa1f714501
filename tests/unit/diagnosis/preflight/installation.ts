import { loadMasters, loadWorkers } from "../../../../src/config/syntax/conf_file.ts";
import { readConfiguration } from "../../../../src/config/read_configuration.ts";
import { parseZooCfg } from "../../../../src/config/zoo_cfg/zoo_cfg.ts";
import type { Installation } from "../../../../src/diagnosis/preflight/installation.ts";
import { withConfDir } from "../../../support/conf_dir.ts";

/** Configuration files; the defaults describe a cluster on one host. */
export interface ConfFiles {
  conf?: string;
  masters?: string;
  workers?: string;
  zooCfg?: string;
}

/** Loads the files for the checks; the lines in `conf` start at line 5 of the file. */
export async function installationOf(files: ConfFiles): Promise<Installation> {
  const { conf = "", masters = "localhost:8081\n", workers = "localhost\n", zooCfg } = files;
  const main = `high-availability: zookeeper
high-availability.zookeeper.quorum: zk1:2181
high-availability.cluster-id: /one
high-availability.storageDir: /srv/state
${conf}`;
  return await withConfDir({ "flink-conf.yaml": main, masters, workers }, async (confDir) => {
    const source = { confDir, homeDir: confDir, environment: {}, dynamicProperties: [] };
    return {
      loaded: await readConfiguration(source),
      masters: await loadMasters(confDir),
      workers: await loadWorkers(confDir),
      zooCfg: zooCfg === undefined ? undefined : parseZooCfg(zooCfg, "conf/zoo.cfg"),
      homeDir: "/",
      mastersFile: "conf/masters",
    };
  });
}
