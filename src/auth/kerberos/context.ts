/**
 * Kerberos authentication between a client and a server. Both pass the tokens of their peer to `step()` until the
 * context is established:
 *
 * ```ts ignore
 * using client = new Initiator(login, { name: "zookeeper", host });
 * using server = new Acceptor({ keytab });
 * const request = await client.step(new Uint8Array(), { signal });
 * await client.step(await server.step(request, { signal }), { signal });
 * ```
 */
import { abortable } from "../../base/async/abortable.ts";
import { KeyedQueue } from "../../base/async/keyed_queue.ts";
import { KerberosError } from "./errors.ts";
import {
  CallScope,
  contentOf,
  destroyTicketCache,
  gssapi,
  HOST_BASED_NAME_OID,
  KRB5_OID,
  PRINCIPAL_NAME_OID,
  type Struct,
  struct,
  useKrb5Conf,
} from "./gssapi.ts";
import type { KerberosLogin, KerberosService } from "./login.ts";
import { TimeLimit } from "../../base/async/time_limit.ts";

export interface StepOptions {
  readonly signal: AbortSignal;
  /** Default: 10 s. */
  readonly timeoutMs?: number;
}

const STEP_TIMEOUT_MS = 10_000;
const GSS_S_COMPLETE = 0;
const [GSS_C_INITIATE, GSS_C_ACCEPT] = [1, 2];
const [GSS_C_MUTUAL_FLAG, GSS_C_INTEG_FLAG] = [2, 32];

// A native call cannot be cancelled. With one call per login and service, a silent KDC blocks neither all threads
// nor the services whose tickets are cached.
const calls = new KeyedQueue<string>();

/** The tickets from a keytab for one service. */
interface MemoryCache {
  name: string;
  isRefused?: boolean;
  /** Never rejects. */
  renewal?: Promise<void>;
}

const caches = new Map<string, MemoryCache>();

/** One side of an authentication. After a failed step, it can only be disposed. */
export abstract class SecurityContext implements Disposable {
  protected readonly handle: Struct = struct(0n);
  /** Identifies the login and the service. */
  protected readonly key: string;
  #state: "negotiating" | "busy" | "established" | "disposed" = "negotiating";

  constructor(protected readonly login: KerberosLogin, service?: KerberosService) {
    this.key = JSON.stringify([login.keytab, login.principal, login.krb5Conf, service]);
  }

  get isEstablished(): boolean {
    return this.#state === "established";
  }

  /** The authenticated client, such as `masterd/host1@EXAMPLE.COM`. */
  get clientPrincipal(): string {
    using scope = new CallScope();
    const [name, text] = [scope.result("name"), scope.result("buffer")];
    const unused = [null, null, null, null, null, null] as const;
    const act = "read the principal of the client";
    scope.check(
      gssapi().gss_inquire_context(scope.status, this.#established(), name, ...unused),
      act,
    );
    scope.check(gssapi().gss_display_name(scope.status, name[0]!, text, null), act);
    return new TextDecoder().decode(contentOf(text));
  }

  /** Takes a token of the peer (at first empty for a client), and returns the reply, which can be empty. */
  async step(token: Uint8Array, options: StepOptions): Promise<Uint8Array> {
    const { signal, timeoutMs = STEP_TIMEOUT_MS } = options;
    signal.throwIfAborted();
    const problem = `Cannot authenticate with Kerberos: no reply within ${timeoutMs} ms`;
    const reason = new KerberosError("unreachable-kdc", problem);
    using limit = new TimeLimit({ ms: timeoutMs, reason, signal });
    try {
      const reply = calls.run(this.key, () => this.#step(token));
      return await abortable(reply, limit.signal);
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Signs a message without encrypting it, as SASL requires (RFC 4752). */
  wrap(message: Uint8Array): Uint8Array {
    using scope = new CallScope();
    const [input, output] = [scope.bytes(message), scope.result("buffer")];
    const major = gssapi().gss_wrap(scope.status, this.#established(), 0, 0, input, null, output);
    scope.check(major, "sign a Kerberos message");
    return contentOf(output);
  }

  /** Verifies a message of the peer, and returns its content. */
  unwrap(token: Uint8Array): Uint8Array {
    using scope = new CallScope();
    const [input, output] = [scope.bytes(token), scope.result("buffer")];
    const major = gssapi().gss_unwrap(scope.status, this.#established(), input, output, null, null);
    scope.check(major, "verify a Kerberos message");
    return contentOf(output);
  }

  [Symbol.dispose](): void {
    // A running call still uses the handle, and deletes it when it returns.
    if (this.#state === "negotiating" || this.#state === "established") this.#delete();
    this.#state = "disposed";
  }

  /** Makes the native calls of a step, and returns the major status. */
  protected abstract exchange(scope: CallScope, input: Struct, output: Struct): Promise<number>;

  /** Acquires credentials. They are never reused, because only this call notices new keys and expired tickets. */
  protected async acquire(
    scope: CallScope,
    { usage, store }: { usage: number; store?: Record<string, string> },
  ): Promise<bigint> {
    const { keytab, principal } = this.login;
    const credentials = scope.result("cred");
    const major = await gssapi().gss_acquire_cred_from(
      scope.status,
      principal === undefined ? 0n : scope.importName(principal, PRINCIPAL_NAME_OID),
      0,
      scope.counted(1, scope.bytes(KRB5_OID)),
      usage,
      store === undefined ? null : scope.keyValues(store),
      credentials,
      null,
      null,
    );
    const user = principal === undefined ? "" : ` as ${principal}`;
    scope.check(major, `log in to Kerberos${user} with ${keytab ?? "the ticket cache"}`);
    return credentials[0]!;
  }

  async #step(token: Uint8Array): Promise<Uint8Array> {
    if (this.#state !== "negotiating") throw this.#wrongState();
    useKrb5Conf(this.login.krb5Conf);
    using scope = new CallScope();
    const output = scope.result("buffer");
    let major: number | undefined;
    this.#state = "busy";
    try {
      major = await this.exchange(scope, scope.bytes(token), output);
      return contentOf(output);
    } catch (error) {
      throw explainMissingKey(error, this.login);
    } finally {
      if (this.#state !== "busy") this.#delete();
      else this.#state = major === GSS_S_COMPLETE ? "established" : "negotiating";
    }
  }

  #established(): bigint {
    if (!this.isEstablished) throw this.#wrongState();
    return this.handle[0]!;
  }

  #wrongState(): KerberosError {
    return new KerberosError("failed", `Cannot use a Kerberos context that is ${this.#state}`);
  }

  #delete(): void {
    if (this.handle[0] !== 0n) gssapi().gss_delete_sec_context(struct(0n), this.handle, null);
  }
}

/**
 * The client, which also authenticates the server. Tickets from a keytab are kept in memory and replaced after half of
 * their lifetime, so most connections need no KDC.
 */
export class Initiator extends SecurityContext {
  readonly #service: KerberosService;
  readonly #cache: MemoryCache;

  constructor(login: KerberosLogin, service: KerberosService) {
    super(login, service);
    this.#service = service;
    this.#cache = caches.get(this.key) ?? { name: newCacheName() };
    caches.set(this.key, this.#cache);
  }

  /** Makes the next context get new tickets. Call it if the server refuses one: its key may have changed. */
  forgetTickets(): void {
    this.#cache.isRefused = true;
  }

  /** Gets new tickets in the background. The old ones stay in use until then, because the KDC may be down. */
  renewTickets(): void {
    if (this.login.keytab === undefined) return;
    this.#cache.renewal ??= this.#renew().finally(() => this.#cache.renewal = undefined);
  }

  async #renew(): Promise<void> {
    const name = newCacheName();
    try {
      using context = new Initiator(this.login, this.#service);
      using scope = new CallScope();
      await context.#initiate(scope, name, {
        input: scope.bytes(new Uint8Array()),
        output: scope.result("buffer"),
      });
    } catch {
      // If the problem lasts, a step reports it when the old tickets expire.
      return destroyTicketCache(name);
    }
    const old = this.#cache.name;
    this.#cache.name = name;
    // A running call may still use the old cache.
    await calls.run(this.key, () => Promise.resolve(destroyTicketCache(old)));
  }

  protected async exchange(scope: CallScope, input: Struct, output: Struct): Promise<number> {
    const { name, isRefused } = this.#cache;
    if (isRefused) destroyTicketCache(name);
    this.#cache.isRefused = false;
    const canLogIn = this.login.keytab !== undefined && this.handle[0] === 0n;
    try {
      return await this.#initiate(scope, name, { input, output });
    } catch (error) {
      if (!canLogIn || !(error instanceof KerberosError) || error.kind !== "expired-ticket") {
        throw error;
      }
      // If a login fails, the library hides the reason and keeps using the old ticket for 30 s.
      destroyTicketCache(name);
      return await this.#initiate(scope, name, { input, output });
    }
  }

  async #initiate(
    scope: CallScope,
    cacheName: string,
    { input, output }: { input: Struct; output: Struct },
  ): Promise<number> {
    const { keytab } = this.login;
    const store = keytab === undefined
      ? undefined
      : { client_keytab: `FILE:${keytab}`, ccache: cacheName };
    const isFirstStep = this.handle[0] === 0n;
    const credentials = isFirstStep
      ? await this.acquire(scope, { usage: GSS_C_INITIATE, store })
      : 0n;
    const service = this.#service;
    const target = "principal" in service
      ? scope.importName(service.principal, PRINCIPAL_NAME_OID)
      : scope.importName(`${service.name}@${service.host}`, HOST_BASED_NAME_OID);
    const major = await gssapi().gss_init_sec_context(
      scope.status,
      credentials,
      this.handle,
      target,
      scope.bytes(KRB5_OID),
      GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG,
      0,
      null,
      input,
      null,
      output,
      null,
      null,
    );
    const name = "principal" in service ? service.principal : `${service.name}/${service.host}`;
    scope.check(
      major,
      `${isFirstStep ? "get a Kerberos ticket for" : "verify the reply of"} ${name}`,
    );
    return major;
  }
}

/** The server. Without a principal, it accepts tickets for all principals in its keytab. */
export class Acceptor extends SecurityContext {
  constructor(login: KerberosLogin & { readonly keytab: string }) {
    super(login);
  }

  protected async exchange(scope: CallScope, input: Struct, output: Struct): Promise<number> {
    const store = { keytab: `FILE:${this.login.keytab}` };
    const credentials = await this.acquire(scope, { usage: GSS_C_ACCEPT, store });
    const major = await gssapi().gss_accept_sec_context(
      scope.status,
      this.handle,
      credentials,
      input,
      null,
      null,
      null,
      output,
      null,
      null,
      null,
    );
    scope.check(major, `accept a Kerberos ticket with ${this.login.keytab}`);
    return major;
  }
}

function newCacheName(): string {
  return `MEMORY:${crypto.randomUUID()}`;
}

/** The library reports a useless keytab as a missing ticket cache. */
function explainMissingKey(error: unknown, { keytab, principal }: KerberosLogin): unknown {
  if (keytab === undefined || !(error instanceof KerberosError) || error.kind !== "no-ticket") {
    return error;
  }
  const key = principal === undefined ? "a key" : `the key of ${principal}`;
  return new KerberosError("wrong-keytab", `Cannot read ${key} from ${keytab}`, { cause: error });
}
