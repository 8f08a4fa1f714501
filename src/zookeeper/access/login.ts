import { formatServer, isZkError, type PreparedLogin, RefusedError, type Server } from "#zookeeper";
import { abortable } from "../../base/async/abortable.ts";
import { asError } from "../../base/log/logger.ts";
import { digestClient } from "../../auth/sasl/digest_md5.ts";
import { gssapiClient } from "../../auth/sasl/gssapi.ts";
import { type SaslClient, SaslError } from "../../auth/sasl/mechanism.ts";
import { readUnlessHung } from "../../os/replaceable_files.ts";
import { readSaslCredentials } from "./credentials.ts";
import type { SaslSettings } from "./settings.ts";

interface Attempt {
  client: SaslClient;
  /** What to check if the server refuses the login, for which it gives no reason. */
  advice: string;
}

/**
 * Gets the credentials for one connection. Files are read each time, so that they can be replaced.
 * @throws {RefusedError}
 */
export async function prepareLogin(
  server: Server,
  settings: SaslSettings,
  { signal }: { signal: AbortSignal },
): Promise<PreparedLogin> {
  const refusal = (reason: string) =>
    new RefusedError("login", `Cannot log in to ${formatServer(server)}: ${reason}`);
  const attempt = await startAttempt(server, settings, signal).catch((error) => {
    signal.throwIfAborted();
    throw refusal(asError(error).message);
  });
  return {
    async authenticate(channel) {
      await attempt?.client.logIn((token) => channel.sasl(token)).catch((error) => {
        throw refusal(reasonOf(error, attempt));
      });
    },
    [Symbol.dispose]: () => attempt?.client[Symbol.dispose](),
  };
}

async function startAttempt(
  { hostname: host }: Server,
  settings: SaslSettings,
  signal: AbortSignal,
): Promise<Attempt | undefined> {
  const files = { key: JSON.stringify(settings), paths: [settings.jaasFile] };
  const reading = readUnlessHung(files, () => readSaslCredentials(settings));
  const credentials = await abortable(reading, signal);
  if (credentials === undefined) return undefined;
  if (credentials.mechanism === "DIGEST-MD5") {
    const { user, password } = credentials;
    return {
      client: digestClient(user, password),
      advice:
        `check the password of ${user} in ${settings.jaasFile}, and that the server uses DIGEST-MD5`,
    };
  }
  const { serviceName: name } = settings;
  const service = /[/@]/.test(name) ? { principal: name } : { name, host };
  return {
    client: await gssapiClient(credentials.login, service, { signal }),
    advice: "check the clocks, and that the server uses Kerberos with the current key of " +
      (service.principal ?? `${name}/${host}`),
  };
}

function reasonOf(error: unknown, { advice }: Attempt): string {
  if (error instanceof SaslError) return `${error.message}; ${advice}`;
  if (!isZkError(error, "AuthFailed", "SessionClosedRequireSaslAuth", "ConnectionLoss")) {
    return asError(error).message;
  }
  // ZooKeeper 3.5 refuses a login in this way.
  const isClosed = error.code === "ConnectionLoss" && !(error.cause instanceof RefusedError);
  return `${isClosed ? "the connection ended during" : "the server refused"} the login; ${advice}`;
}
