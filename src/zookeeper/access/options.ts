import { type ClientOptions, type Login, schemeAuthentication, type Server } from "#zookeeper";
import type { AccessSettings, SaslSettings } from "./settings.ts";
import { transport } from "./sockets.ts";

/** How often `prefetchTickets()` should be called. Most calls find the tickets in memory. */
export const PREFETCH_INTERVAL_MS = 60_000;

/** The options with which sessions are opened and closed. */
export function accessOptions(
  { tls, sasl, authorization = [] }: AccessSettings = {},
): Pick<ClientOptions, "authentications" | "login" | "openSocket" | "explainClose"> {
  return {
    ...transport(tls),
    authentications: authorization.map(({ scheme, credential }) =>
      schemeAuthentication(scheme, credential)
    ),
    login: sasl && saslLogin(sasl),
  };
}

/** Gets the tickets for all servers in advance, so that a later connection does not wait for the KDC. */
export async function prefetchTickets(
  servers: readonly Server[],
  sasl: SaslSettings,
  { signal }: { signal: AbortSignal },
): Promise<void> {
  for (const server of servers) {
    // A connection that needs the ticket reports the error.
    using _login = await saslLogin(sasl).prepare(server, { signal }).catch(() => undefined);
  }
}

function saslLogin(sasl: SaslSettings): Login {
  return {
    isOptional: !sasl.isRequired,
    prepare: async (server, options) =>
      await (await import("./login.ts")).prepareLogin(server, sasl, options),
  };
}
