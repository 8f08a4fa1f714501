import { abandonAfter, abortable } from "../../../base/async/abortable.ts";
import type { Logger } from "../../../base/log/logger.ts";
import { monotonicNow } from "../../../base/clock.ts";
import { Initiator } from "../../../auth/kerberos/context.ts";
import { KerberosError } from "../../../auth/kerberos/errors.ts";
import type { KerberosLogin } from "../../../auth/kerberos/login.ts";
import { negotiateHeader } from "../../../auth/kerberos/spnego.ts";
import { StorageError } from "../errors.ts";
import { parseLifetime, parseToken, readJson } from "./answers.ts";
import { type Fields, Identity, type Refusal, withoutToken } from "./identity.ts";
import {
  type Act,
  type NameNodeCall,
  NameNodes,
  type NodeOptions,
  RefusedError,
} from "./name_nodes.ts";
import { StorageExchangeError } from "../http.ts";

/** Assumed if the server does not tell. Hadoop's default is a day. */
const DEFAULT_LIFETIME_MS = 3_600_000;
/** A name node stores each token for a day, so one that refuses all of them must not get many. */
const MIN_REPLACEMENT_INTERVAL_MS = 10_000;
const CANCEL_TIMEOUT_MS = 1000;

/** A delegation token. Its times are those of `monotonicNow()`. */
interface Token {
  readonly text: string;
  /** What it had when it was new. */
  readonly lifetimeMs: number;
  readonly refreshAt: number;
  readonly expiresAt: number;
}

/**
 * Uses a user name until a server asks for Kerberos, and then a delegation token. With SPNEGO in each request, the name
 * node would create and store a token for each transfer. Requests trigger the renewal, so an idle storage does nothing.
 */
export class KerberosIdentity extends Identity {
  readonly #spnego: SpnegoIdentity;
  readonly #nameNodes: NameNodes;
  readonly #logger: Logger;
  readonly #closing = new AbortController();
  #isRequired = false;
  #token: Token | undefined;
  #refreshing: Promise<Token> | undefined;
  #refusedAt = -Infinity;

  constructor(
    bases: readonly URL[],
    options: Omit<NodeOptions, "identity"> & { login: KerberosLogin; user?: string },
  ) {
    super({ user: options.user });
    this.#spnego = new SpnegoIdentity(options.login, options);
    this.#nameNodes = new NameNodes(bases, { ...options, identity: this.#spnego });
    this.#logger = options.logger;
  }

  override get description(): string {
    return this.#isRequired ? this.#spnego.description : super.description;
  }

  override async parameters({ signal }: { signal: AbortSignal }): Promise<Fields> {
    if (!this.#isRequired) return await super.parameters();
    let token = this.#token;
    if (token === undefined || monotonicNow() >= token.expiresAt) {
      token = await abortable(this.#refresh(), signal);
    } else if (monotonicNow() >= token.refreshAt) {
      this.#refreshInBackground(token);
    }
    return { delegation: token.text };
  }

  override recover(refusal: Refusal, { delegation }: Fields): boolean {
    if (delegation === undefined) return this.#isRequired ||= refusal === "kerberos-required";
    // Another request has already replaced it.
    if (delegation !== this.#token?.text) return true;
    if (monotonicNow() - this.#refusedAt < MIN_REPLACEMENT_INTERVAL_MS) return false;
    this.#refusedAt = monotonicNow();
    this.#token = undefined;
    return true;
  }

  override redact(text: string): string {
    return withoutToken(text, this.#token?.text);
  }

  /** Cancels the token. If that fails, it expires. */
  override async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort(new StorageError("unavailable", "The storage is closed"));
    // Its caller reports a failure. A token that it has fetched meanwhile must be cancelled, too.
    await this.#refreshing?.catch(() => {});
    const token = this.#token;
    if (token === undefined) return;
    const cancel = (signal: AbortSignal) =>
      this.#ask("CANCEL", { token: token.text, signal, read: (answer) => answer.discard() });
    await abandonAfter(cancel, { act: "Cancelling", timeoutMs: CANCEL_TIMEOUT_MS }).catch(() => {});
  }

  #refreshInBackground(token: Token): void {
    this.#token = { ...token, refreshAt: monotonicNow() + token.lifetimeMs / 20 };
    this.#refresh().catch((error: Error) => {
      if (this.#closing.signal.aborted) return;
      this.#logger.warn("delegation token could not be renewed", {
        reason: this.redact(error.message),
        expiresInMs: Math.round(token.expiresAt - monotonicNow()),
      });
    });
  }

  #refresh(): Promise<Token> {
    return this.#refreshing ??= this.#renewOrReplace()
      .then((token) => this.#token = token)
      .finally(() => this.#refreshing = undefined);
  }

  async #renewOrReplace(): Promise<Token> {
    const old = this.#token;
    if (old !== undefined && monotonicNow() < old.expiresAt) {
      const remainingMs = await this.#renew(old.text) ?? 0;
      // Less means that it approaches its maximum age. It is not cancelled, because transfers may still use it.
      if (remainingMs > 0.75 * old.lifetimeMs) return { ...old, ...schedule(remainingMs) };
    }
    const text = await this.#ask("GET", {
      read: async (answer) => parseToken(await answer.text()),
    });
    // Only a renewal tells when a token expires.
    const lifetimeMs = await this.#renew(text) ?? DEFAULT_LIFETIME_MS;
    this.#logger.info("delegation token obtained", { lifetimeMs });
    return { text, lifetimeMs, ...schedule(lifetimeMs) };
  }

  /** Returns the remaining lifetime; undefined if the server refuses or does not tell. */
  async #renew(token: string): Promise<number | undefined> {
    try {
      return await this.#ask("RENEW", {
        token,
        read: async (answer) => parseLifetime(await readJson(answer), answer.headers),
      });
    } catch (error) {
      if (error instanceof RefusedError) return undefined;
      throw error;
    }
  }

  async #ask<T>(
    verb: "GET" | "RENEW" | "CANCEL",
    { token, read, signal = this.#closing.signal }: Pick<NameNodeCall<T>, "read"> & {
      token?: string;
      signal?: AbortSignal;
    },
  ): Promise<T> {
    try {
      return await this.#nameNodes.ask({
        act: `${verb.toLowerCase()} a delegation token of HDFS`,
        method: verb === "GET" ? "GET" : "PUT",
        operation: `${verb}DELEGATIONTOKEN`,
        path: "/",
        parameters: token === undefined ? {} : { token },
        isRepeatable: true,
        read,
        signal,
      });
    } catch (error) {
      if (!(error instanceof KerberosError)) throw error;
      throw new StorageError(
        error.kind === "unreachable-kdc" ? "unavailable" : "denied",
        error.message,
      );
    }
  }
}

function schedule(remainingMs: number): Pick<Token, "refreshAt" | "expiresAt"> {
  const now = monotonicNow();
  return { refreshAt: now + remainingMs / 2, expiresAt: now + 0.9 * remainingMs };
}

/** Authenticates each request with a ticket for `HTTP/<host>`. Only HTTPS authenticates the server. */
class SpnegoIdentity extends Identity {
  readonly #login: KerberosLogin;
  readonly #timeoutMs: number;
  #lastContext: Initiator | undefined;

  constructor(login: KerberosLogin, { timeoutMs }: { timeoutMs: number }) {
    super({});
    this.#login = login;
    this.#timeoutMs = timeoutMs;
  }

  override get description(): string {
    const { principal, keytab } = this.#login;
    return `with the Kerberos ticket of ${principal ?? keytab ?? "the ticket cache"}`;
  }

  override async headers(url: URL, { signal }: Act): Promise<Fields> {
    using context = new Initiator(this.#login, { name: "HTTP", host: url.hostname });
    this.#lastContext = context;
    try {
      const token = await context.step(new Uint8Array(), { signal, timeoutMs: this.#timeoutMs });
      return { authorization: negotiateHeader(token) };
    } catch (error) {
      if (!(error instanceof KerberosError) || error.kind !== "unknown-service") throw error;
      // The other name nodes may have a principal.
      throw new StorageExchangeError("unavailable", error.message, { wasSent: false });
    }
  }

  override recover(): boolean {
    this.#lastContext?.forgetTickets();
    return true;
  }
}
