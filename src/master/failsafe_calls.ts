import { readHostPort } from "../config/values/host_port.ts";
import type { WebClient } from "../api/client/web_client.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import type { Peers } from "../election/failsafe/messages.ts";
import { fields } from "../base/json_document.ts";
import { readJson } from "../net/http/server/request_body.ts";
import { jsonResponse, RequestError } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";
import type { Tokens } from "../auth/tokens.ts";

/** On the web port, which unlike the RPC port is the same after a restart. */
const PATH = "/api/v1/failsafe";
const LIMITS = { maxBytes: 8192, timeoutMs: 10_000 };
const MAX_ERROR = 200;

/** Sends a leader's requests for promises. */
export function failsafePeers(web: WebClient, tokenFile?: { readonly tokens: Tokens }): Peers {
  return {
    secrets: () => tokenFile?.tokens.allFor("operate") ?? [],
    async send(participant, request, signal) {
      const options = { body: request, maxBytes: LIMITS.maxBytes, signal };
      const { status, body } = await web.post(readHostPort(participant), PATH, options);
      if (status === 200) return body;
      const { error } = fields(body);
      throw new Error(typeof error === "string" ? error.slice(0, MAX_ERROR) : `HTTP ${status}`);
    },
  };
}

/** Answers them. The route needs no token, because its requests are signed. */
export function failsafeRoutes(member?: () => FailsafeMember | undefined): Route[] {
  const answer = async (request: Request): Promise<Response> => {
    const body = await readJson(request, LIMITS);
    const answer = member?.()?.answer(body);
    switch (answer?.kind) {
      case "promised":
        return jsonResponse(200, { signature: answer.signature });
      case "not-authentic":
        throw new RequestError(403, "The signature is invalid; compare masterd.token-file");
      case "elected":
        throw new RequestError(409, "ZooKeeper has elected this master");
      default:
        throw new RequestError(503, "This master takes no part in an election in ZooKeeper");
    }
  };
  return [{ method: "POST", path: PATH, access: "public", answer }];
}
