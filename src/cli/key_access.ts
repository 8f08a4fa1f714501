/**
 * Tells a user who lacks the key of a secure ZooKeeper so. Commands would otherwise report an outage.
 * @module
 */
import { EXIT_DENIED } from "../base/exit_codes.ts";
import type { Configuration } from "../config/configuration.ts";
import { loadMasters } from "../config/syntax/conf_file.ts";
import { formatHostPort } from "../config/values/host_port.ts";
import { OperationError } from "../hosts/errors.ts";
import { loadCredentials } from "../net/tls/files.ts";
import { sharedKeyOf } from "../zookeeper/access/settings.ts";
import type { CommandContext } from "./command_context.ts";

/** These need no session, or must work after the loss of the key. Daemons check their files themselves. */
const WORK_WITHOUT_KEY = [
  ...["jobmanager", "taskmanager", "zookeeper", "zookeeper-start", "script-env", "hosts"],
  ...["logs", "notify", "reload", "secure", "stop-cluster", "stop-zookeeper-quorum"],
];

/** Throws if the command needs the key, and this user cannot use it. */
export async function requireKey(
  configuration: Configuration,
  { command = "", options, flink }: CommandContext,
): Promise<void> {
  const asksOneMaster = command === "events" && options.operands.length > 0;
  const asksMasters = command === "status" && flink === undefined;
  // Another host calls these as a user who may have only sudo.
  const onlyWritesUnits = command.endsWith("-units") && options.flag("local") &&
    !options.flag("restart");
  if (WORK_WITHOUT_KEY.includes(command) || asksOneMaster || asksMasters || onlyWritesUnits) return;
  const error = await findKeyError(configuration);
  if (error) throw error;
}

/** Undefined if this user can use the key, or the cluster has none. */
export async function findKeyError(
  configuration: Configuration,
): Promise<OperationError | undefined> {
  const { tls } = configuration.zookeeper;
  if (!sharedKeyOf(tls)) return undefined;
  try {
    loadCredentials(tls!);
  } catch (cause) {
    const isDenied = await Deno.readFile(tls!.keyFile!)
      .then(() => false, (error) => error instanceof Deno.errors.PermissionDenied);
    const remedy = isDenied
      ? "Run it as root, or as the owner of that file"
      : "Copy that file from another host of the cluster";
    return new OperationError(
      `This command needs the key of ZooKeeper: ${(cause as Error).message}. ${remedy}. ` +
        `The cluster may be healthy: ${await statusPage(configuration)} and its paths ` +
        "/api/v1/cluster and /metrics answer without the key.",
      { cause, exitCode: EXIT_DENIED },
    );
  }
}

async function statusPage({ confDir, rest, http }: Configuration): Promise<string> {
  const [master] = await loadMasters(confDir).catch(() => []);
  const address = formatHostPort({
    host: master?.host ?? "MASTER",
    port: master?.webuiPort ?? rest.port,
  });
  return `the status page ${http.restTls ? "https" : "http"}://${address}/`;
}
