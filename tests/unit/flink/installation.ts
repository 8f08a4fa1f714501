import { dirname, join } from "node:path";
import type { Environment } from "../../../src/config/environment.ts";
import { type FlinkInstallation, loadFlink } from "../../../src/flink/installation.ts";
import { ApplicationHosts } from "../../../src/flink/job/hosts.ts";
import { localHost } from "../../../src/hosts/host.ts";
import { sshSettings } from "../../../src/hosts/ssh.ts";

/** This host as the only master. */
export function hostsOf(flink: FlinkInstallation): ApplicationHosts {
  return new ApplicationHosts(flink, {
    daemons: [{ kind: "jobmanager", host: localHost("localhost"), instance: 8081 }],
    ssh: sshSettings([], {}),
    output: { print() {}, printError() {}, progress() {} },
    signal: new AbortController().signal,
  });
}

/** A directory with the configuration of a Flink. `HOME` in the settings stands for its path. */
export async function flinkWith(
  settings: readonly string[],
  { version = "1.20.5", environment = {}, hasId = true }: {
    version?: string;
    environment?: Environment;
    hasId?: boolean;
  } = {},
) {
  const homeDir = await Deno.makeTempDir({ prefix: "masterd_flink_" });
  const write = async (name: string, ...lines: string[]) => {
    await Deno.mkdir(dirname(join(homeDir, name)), { recursive: true });
    await Deno.writeTextFile(join(homeDir, name), `${lines.join("\n")}\n`, { mode: 0o755 });
  };
  await write(`lib/flink-dist-${version}.jar`);
  await write("conf/masters", "localhost:8081", "localhost:8082");
  await write("conf/workers", "localhost");
  await write(
    "conf/config.yaml",
    "high-availability.type: zookeeper",
    "high-availability.zookeeper.quorum: localhost:2181",
    ...settings.map((line) => line.replaceAll("HOME", homeDir)),
    ...hasId && !settings.some((line) => line.includes("cluster-id"))
      ? ["high-availability.cluster-id: /default"]
      : [],
  );
  const confDir = join(homeDir, "conf");
  return {
    ...await loadFlink({ homeDir, confDir, environment, dynamicProperties: [] }),
    write,
    [Symbol.asyncDispose]: () => Deno.remove(homeDir, { recursive: true }),
  };
}
