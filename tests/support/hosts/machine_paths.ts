const REPOSITORY = new URL("../../..", import.meta.url).pathname.replace(/\/$/, "");

/** Paths of this machine that a host needs, besides the system, to run masterd from its sources. */
export const machinePaths: readonly string[] = [
  REPOSITORY,
  Deno.execPath(),
  ...["DENO_DIR", "JAVA_HOME", "ZOOKEEPER_HOME", "MASTERD_FLINK_HOME", "MASTERD_NEXT_FLINK_HOME"]
    .map((name) => Deno.env.get(name)),
].filter((path): path is string => path !== undefined && !path.startsWith("/usr/"));
