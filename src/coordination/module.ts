import { LatestValue } from "../base/async/latest_value.ts";
import { ConfigError } from "../base/config_error.ts";
import type { Configuration } from "../config/configuration.ts";
import type { LeaderInformation, Leadership } from "../election/leadership.ts";
import { asError, type Logger } from "../base/log/logger.ts";
import { builtProgram } from "../os/own_program.ts";
import type { ConnectionState, HighAvailabilityServices } from "./services.ts";

/** The function that a factory module exports, instead of a Java factory class. */
export type ServicesFactory = (
  configuration: Configuration,
  options: { logger: Logger; signal: AbortSignal },
) => ModuleServices | Promise<ModuleServices>;

export type CreateServices = (
  configuration: Configuration,
  options: { logger: Logger; signal: AbortSignal },
) => Promise<HighAvailabilityServices>;

/** The leadership of a factory module, which may have no deadline. */
export type ModuleLeadership =
  & Omit<Leadership, "handover" | "deadline" | "onRenewal">
  & Partial<Pick<Leadership, "deadline" | "onRenewal">>;

/** The services that a factory module must provide; `adapt()` adds the others. */
export interface ModuleServices {
  campaign(options: { participant: string; signal: AbortSignal }): Promise<ModuleLeadership>;
  followLeader(options: { signal: AbortSignal }): AsyncIterable<LeaderInformation | undefined>;
  [Symbol.asyncDispose]?(): Promise<void>;
}

const FACTORY_NAME = "createHighAvailabilityServices";

/** Loads a factory module from a URL; returns a function that creates its services. */
export async function loadModuleFactory(
  specifier: string,
  options: { isStandalone?: boolean } = {},
): Promise<CreateServices> {
  const { isStandalone = builtProgram() !== undefined } = options;
  const url = parseModuleUrl(specifier);
  if (isStandalone) rejectUnloadable(specifier, url);
  await rejectMissingFile(specifier, url);
  const factory = await importFactory(specifier, url);
  return async (configuration, options) =>
    adapt(await createServices(factory, specifier, configuration, options));
}

function parseModuleUrl(specifier: string): URL {
  const url = URL.parse(specifier);
  if (url) return url;
  throw moduleError(specifier, "is not a URL");
}

function rejectUnloadable(specifier: string, url: URL): void {
  if (url.protocol === "https:" || url.protocol === "http:") {
    throw moduleError(
      specifier,
      "cannot be loaded by the compiled masterd, which does not load modules from the network: " +
        "store the file on this host and give its path",
    );
  }
  if (url.protocol === "file:" && /\.[mc]?tsx?$/.test(url.pathname)) {
    throw moduleError(
      specifier,
      "is TypeScript, which the compiled masterd cannot load: " +
        "give a .js file, for example one made with `deno bundle`",
    );
  }
}

async function rejectMissingFile(specifier: string, url: URL): Promise<void> {
  if (url.protocol !== "file:") return;
  const file = await Deno.stat(url).catch((cause) => {
    const fact = cause instanceof Deno.errors.NotFound ? "does not exist" : "cannot be read";
    const [problem] = moduleError(specifier, fact).problems;
    throw new ConfigError([{ ...problem!, mayPass: true }], { cause });
  });
  if (!file.isFile) throw moduleError(specifier, "is not a file");
}

async function importFactory(specifier: string, url: URL): Promise<ServicesFactory> {
  const module = await import(url.href).catch((cause) => {
    throw moduleError(specifier, `cannot be loaded: ${asError(cause).message}`, cause);
  });
  const factory: unknown = module[FACTORY_NAME];
  if (factory === undefined) {
    const names = Object.keys(module).join(", ") || "nothing";
    throw moduleError(specifier, `has no export ${FACTORY_NAME}; it exports ${names}`);
  }
  if (typeof factory !== "function") {
    throw moduleError(specifier, `exports ${FACTORY_NAME} as ${typeof factory}, not as a function`);
  }
  return factory as ServicesFactory;
}

async function createServices(
  factory: ServicesFactory,
  specifier: string,
  configuration: Configuration,
  options: { logger: Logger; signal: AbortSignal },
): Promise<ModuleServices> {
  let services: unknown;
  try {
    services = await factory(configuration, options);
  } catch (cause) {
    throw moduleError(specifier, `failed in ${FACTORY_NAME}: ${asError(cause).message}`, cause);
  }
  const missing = ["campaign", "followLeader"].filter((name) => !hasFunction(services, name));
  if (missing.length === 0) return services as ModuleServices;
  throw moduleError(
    specifier,
    `created services without ${missing.join(" and ")}: ` +
      `${FACTORY_NAME} must return {campaign, followLeader}`,
  );
}

function adapt(services: ModuleServices): HighAvailabilityServices {
  return {
    connection: new LatestValue<ConnectionState>({ kind: "none" }),
    campaign: async (options) => checkLeadership(await services.campaign(options)),
    followLeader: (options) => services.followLeader(options),
    [Symbol.asyncDispose]: async () => {
      await services[Symbol.asyncDispose]?.();
    },
  };
}

function checkLeadership(leadership: ModuleLeadership): Leadership {
  const isComplete = typeof leadership?.leaderSessionId === "string" &&
    typeof leadership.epoch === "bigint" && leadership.lost instanceof AbortSignal &&
    hasFunction(leadership, "publish") && hasFunction(leadership, "release");
  if (isComplete) return withDeadline(leadership);
  throw new TypeError(
    "The factory module's campaign() did not return a leadership: " +
      "{leaderSessionId: string, epoch: bigint, lost: AbortSignal, publish(), release()} is required",
  );
}

function withDeadline(leadership: ModuleLeadership): Leadership {
  const { leaderSessionId, epoch, lost } = leadership;
  return {
    leaderSessionId,
    epoch,
    lost,
    handover: new AbortController().signal,
    deadline: () => leadership.deadline?.() ?? Infinity,
    onRenewal: (listener) => leadership.onRenewal?.(listener) ?? (() => {}),
    publish: (address, options) => leadership.publish(address, options),
    release: () => leadership.release(),
    [Symbol.asyncDispose]: () => leadership.release(),
  };
}

function hasFunction(value: unknown, name: string): boolean {
  return typeof (value as Record<string, unknown> | null | undefined)?.[name] === "function";
}

function moduleError(specifier: string, fact: string, cause?: unknown): ConfigError {
  // A data: URL contains the whole module.
  const name = specifier.length > 100 ? `${specifier.slice(0, 100)}…` : specifier;
  const problem = {
    key: "high-availability",
    value: name,
    message: `the factory module ${name} ${fact}`,
  };
  return new ConfigError([problem], { cause });
}
