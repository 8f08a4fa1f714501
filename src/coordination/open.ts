import type { Configuration } from "../config/configuration.ts";
import type { HighAvailabilityServices, OpenOptions } from "./services.ts";

export type OpenServices = (options: OpenOptions) => Promise<HighAvailabilityServices>;

/**
 * Loads only the code of the configured mode. Throws if a factory module cannot be loaded, so that the daemon
 * fails before it binds a port.
 */
export async function loadHighAvailability(configuration: Configuration): Promise<OpenServices> {
  const { mode } = configuration.highAvailability;
  switch (mode.kind) {
    case "none": {
      const { openStandaloneServices } = await import("./standalone.ts");
      return () => Promise.resolve(openStandaloneServices(configuration));
    }
    case "zookeeper": {
      const { openZooKeeperServices } = await import("./zookeeper.ts");
      return (options) => Promise.resolve(openZooKeeperServices(configuration, options));
    }
    case "module": {
      const { loadModuleFactory } = await import("./module.ts");
      const create = await loadModuleFactory(mode.specifier);
      return ({ logger, signal }) => create(configuration, { logger, signal });
    }
  }
}

/** Opens the services of the configured mode. */
export async function openHighAvailabilityServices(
  configuration: Configuration,
  options: OpenOptions,
): Promise<HighAvailabilityServices> {
  const open = await loadHighAvailability(configuration);
  return await open(options);
}
