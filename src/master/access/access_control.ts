import type { Actor } from "../../api/access/audit_records.ts";
import { KEYS } from "../../config/keys.ts";
import { RequestError } from "../../net/http/server/responses.ts";
import {
  type Access,
  answerBy,
  type PathParameters,
  type Route,
} from "../../net/http/server/router.ts";
import { clientAddress } from "../../net/http/server/server.ts";
import { tokenOf, unauthorized } from "../../api/access/token_header.ts";
import { hasRole, type TokenRole, type Tokens } from "../../auth/tokens.ts";
import type { AuditLog } from "./audit_log.ts";
import { HiddenTexts } from "../../api/access/hidden_texts.ts";

export interface AccessOptions {
  /** Undefined without masterd.token-file. */
  tokenFile: { readonly tokens: Tokens } | undefined;
  isReadProtected?: () => boolean;
  /** In a closed cluster: whether a token in this request was readable on the network. */
  isExposed?: (request: Request) => boolean;
  /** Whether this master has given the token to its command. */
  isCommandToken: (token: string) => boolean;
  audit: Pick<AuditLog, "record" | "recordRepeated">;
  hidden?: HiddenTexts;
}

const ROLES: Readonly<Record<Exclude<Access, "public">, TokenRole>> = {
  "status": "read",
  "switchover": "operate",
  "program": "operate",
  "workers": "worker",
  "read-state": "read",
  "write-state": "operate",
};

/** No token can have this name. */
const COMMAND = "the command";

/** Decides who may use which route, and reports rejected tokens and changes of the state to the audit log. */
export class AccessControl {
  readonly #options: AccessOptions;
  readonly #hidden: HiddenTexts;

  constructor(options: AccessOptions) {
    this.#options = options;
    this.#hidden = options.hidden ?? new HiddenTexts();
  }

  /** Answers with these routes, each after its check. Only a token that may read shows private texts. */
  answerBy(routes: readonly Route[]): (request: Request) => Promise<Response> {
    const answer = answerBy(this.protect(routes));
    return async (request) =>
      this.#mayRead(request) ? answer(request) : this.#hidden.hideIn(await answer(request));
  }

  /** Returns the routes with a check before each answer. */
  protect(routes: readonly Route[]): Route[] {
    return routes.map((route) => {
      const { access } = route;
      if (access === "public") return route;
      const answer: Route["answer"] = (request, parameters) => {
        if (tokenOf(request) !== undefined) this.#requireUnexposed(request, route);
        if (!this.isOpen(access)) this.#authorize(request, route, ROLES[access]);
        return access === "write-state"
          ? this.#changeState(route, request, parameters)
          : route.answer(request, parameters);
      };
      return { ...route, answer };
    });
  }

  /** Whether these routes need no token. An invalid one is ignored: it may be meant for a proxy. */
  isOpen(access: Access): boolean {
    const { tokenFile, isReadProtected } = this.#options;
    return access === "status"
      ? !isReadProtected?.()
      : access === "workers" && tokenFile === undefined;
  }

  /** Whether a token may come the way of this request; undefined if it may come any way. */
  takesToken(request: Request): boolean | undefined {
    const { isExposed } = this.#options;
    return isExposed && !isExposed(request);
  }

  actorOf(request: Request): Actor {
    const { tokenFile, isCommandToken } = this.#options;
    const token = tokenOf(request) ?? "";
    return {
      by: tokenFile?.tokens.holderOf(token)?.name ??
        (isCommandToken(token) ? COMMAND : "an unknown client"),
      from: clientAddress(request) ?? "unknown",
      // Proxies append to this header, so a client cannot push their entry out of its end.
      forwardedFor: request.headers.get("x-forwarded-for")?.slice(-100),
    };
  }

  /** The answer is the same for all tokens, so that it does not show which are valid. */
  #requireUnexposed(request: Request, { method, path }: Route): void {
    if (this.takesToken(request) !== false) return;
    const reason = "came over HTTP from another machine";
    const details = { ...this.actorOf(request), route: `${method} ${path}`, reason };
    this.#options.audit.recordRepeated("rejection", "token rejected", details);
    throw new RequestError(
      403,
      `The token ${reason}, so others could read it. Send it to ${
        request.url.replace(/^http:/, "https:")
      }, and verify the master with conf/cluster.crt (docs/security.md#verify-the-masters). ` +
        `If ${details.from} is a reverse proxy, you can admit it with ${KEYS.proxyAddresses.name}`,
    );
  }

  #mayRead(request: Request): boolean {
    const { tokenFile, isCommandToken } = this.#options;
    const token = tokenOf(request);
    if (token === undefined || this.takesToken(request) === false) return false;
    const holder = tokenFile?.tokens.holderOf(token);
    return holder !== undefined && hasRole(holder, "read") || isCommandToken(token);
  }

  #authorize(request: Request, { method, path, access }: Route, role: TokenRole): void {
    const { tokenFile, isCommandToken, audit } = this.#options;
    const token = tokenOf(request);
    if (token === undefined) throw unauthorized(request);
    const holder = tokenFile?.tokens.holderOf(token);
    if (holder !== undefined && hasRole(holder, role)) return;
    if ((access === "read-state" || access === "write-state") && isCommandToken(token)) return;
    const reason = holder ? `lacks the role ${role}` : "is not valid";
    const details = { ...this.actorOf(request), route: `${method} ${path}`, reason };
    audit.recordRepeated("rejection", "token rejected", details);
    throw holder
      ? new RequestError(403, `The token ${holder.name} ${reason}`)
      : unauthorized(request);
  }

  async #changeState(
    route: Route,
    request: Request,
    parameters: PathParameters,
  ): Promise<Response> {
    const { audit } = this.#options;
    const actor = this.actorOf(request);
    let status = 500;
    try {
      const response = await route.answer(request, parameters);
      status = response.status;
      return response;
    } catch (error) {
      if (error instanceof RequestError) status = error.status;
      throw error;
    } finally {
      // Failures are recorded, too, because their outcome can be unknown.
      const action = route.method === "PUT" ? "put" : route.method === "DELETE" ? "rm" : "gc";
      const event = `state ${action} requested`;
      const details = { ...actor, entry: parameters.name, status };
      if (actor.by === COMMAND) audit.recordRepeated("state", event, details);
      else audit.record(event, details);
    }
  }
}
