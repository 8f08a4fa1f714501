import type { Role } from "./status.ts";

type Answer = (request: Request) => Promise<Response>;

/** Contains the role of the node, so that a proxy can forward only the responses of the leader. */
export const ROLE_HEADER = "masterd-role";

/** Adds the role to all responses; `leader` only if the node led before and after creating the response. */
export function withRole(answer: Answer, role: () => Role): Answer {
  return async (request) => {
    const before = role();
    const response = await answer(request);
    const after = role();
    response.headers.set(ROLE_HEADER, before === "leader" ? after : before);
    return response;
  };
}
