import { aborted } from "../base/async/abortable.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { EmbeddedZooCfg } from "../config/zoo_cfg/embedded_server.ts";
import { formatHostPort } from "../config/values/host_port.ts";
import type { Logger } from "../base/log/logger.ts";
import {
  DEFAULT_SETTINGS,
  ListenError,
  type ServerSettings,
  ZooKeeperServer,
} from "../zookeeper/server/mod.ts";
import { announce } from "../os/lifetime.ts";
import type { ServiceManager } from "../os/systemd/service_manager.ts";
import { StartError } from "../base/start_error.ts";
import { VERSION } from "../base/version.ts";
import { loginAcceptor } from "./security.ts";

/** The version for clients; starts with the version of ZooKeeper whose behavior the server has. */
const ZOOKEEPER_VERSION = `3.8.0-masterd-${VERSION}`;

// Clients such as go-zk reject a reply to `srvr` without a date after the version. This date is constant,
// because builds are reproducible.
const BUILT_ON = "1970-01-01 00:00 UTC";

export interface ZooKeeperServerOptions {
  readonly zooCfg: EmbeddedZooCfg;
  /** The data directory, which the caller has assigned to this server. */
  readonly directory: string;
  readonly krb5Conf?: string;
  readonly logger: Logger;
  readonly ready?: (line: string) => Promise<void>;
  readonly serviceManager?: ServiceManager;
}

/** Runs the embedded ZooKeeper server until the signal aborts. Sessions of clients survive a restart. */
export async function runZooKeeperServer(
  options: ZooKeeperServerOptions,
  signal: AbortSignal,
): Promise<void> {
  const { zooCfg, logger, serviceManager } = options;
  if (zooCfg.keysWithoutEffect.length > 0) {
    logger.info("settings without effect here", { keys: zooCfg.keysWithoutEffect.join(",") });
  }
  const server = await openZooKeeperServer(options, signal);
  const { host = "*" } = zooCfg.listen ?? zooCfg.secureListen!;
  const address = formatHostPort({ host, port: server.port });
  logger.info("serving", {
    address,
    ...zooCfg.secureListen && { tlsPort: zooCfg.secureListen.port },
    version: ZOOKEEPER_VERSION,
  });
  await runTogether([
    (signal) => server.run(signal),
    (signal) => announce(options.ready, address, signal),
    (signal) => report(serviceManager, server, signal),
  ], signal);
}

async function report(
  manager: ServiceManager | undefined,
  server: ZooKeeperServer,
  signal: AbortSignal,
): Promise<void> {
  if (manager === undefined) return await aborted(signal);
  await manager.ready();
  await runTogether([
    (signal) => manager.watchdog(signal),
    (signal) => manager.reportStatus(() => server.statusLine, signal),
  ], signal);
}

/**
 * Recovers the data and listens on the address in zoo.cfg.
 * @throws {StartError} if the port is taken.
 */
export async function openZooKeeperServer(
  { zooCfg, directory, krb5Conf, logger }: ZooKeeperServerOptions,
  signal: AbortSignal,
): Promise<ZooKeeperServer> {
  try {
    const storage = { snapshotsKept: zooCfg.snapshotsKept };
    const acceptLogin = zooCfg.sasl && loginAcceptor(zooCfg.sasl, { krb5Conf, signal });
    return await ZooKeeperServer.open(
      { settings: { ...settingsOf(zooCfg), acceptLogin }, directory, storage, logger },
      signal,
    );
  } catch (error) {
    if (error instanceof ListenError) throw new StartError(error.message, { cause: error.cause });
    throw error;
  }
}

function settingsOf({ allowedWords, ...zooCfg }: EmbeddedZooCfg): ServerSettings {
  const given = Object.entries(zooCfg).filter(([, value]) => value !== undefined);
  return {
    ...zooCfg,
    ...DEFAULT_SETTINGS,
    ...Object.fromEntries(given),
    version: `${ZOOKEEPER_VERSION}, built on ${BUILT_ON}`,
    ...allowedWords && { allowedWords: withSrvr(allowedWords) },
  };
}

// `srvr` is always allowed, because start scripts and `masterd quorum-status` send it; ZooKeeper allows
// it by default.
function withSrvr(words: readonly string[]): ReadonlySet<string> {
  return new Set([...words, "srvr"]);
}
