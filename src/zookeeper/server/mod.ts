/** A standalone ZooKeeper server: one process on one host, without a quorum or observers. */
export { ListenError } from "./listeners.ts";
export { ZooKeeperServer } from "./server.ts";
export { DEFAULT_SETTINGS, type ServerOptions, type ServerSettings } from "./settings.ts";
