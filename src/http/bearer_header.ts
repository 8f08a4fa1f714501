import { RequestError } from "./responses.ts";
import type { Route } from "./router.ts";

/** The token of `Authorization: Bearer TOKEN`; undefined if there is none. */
export function bearerToken(request: Request): string | undefined {
  const header = request.headers.get("authorization") ?? "";
  return /^Bearer +([\x21-\x7e]+) *$/i.exec(header)?.[1];
}

/** The error for a request without a valid token. */
export function unauthorized(): RequestError {
  return new RequestError(401, "A valid token is required: Authorization: Bearer TOKEN", {
    headers: { "www-authenticate": "Bearer" },
  });
}

/** Requires an accepted token for all routes. Other callers get only 401, whatever their request. */
export function withToken(
  routes: readonly Route[],
  isAccepted: (token: string | undefined) => boolean,
): Route[] {
  return routes.map((route) => ({
    ...route,
    answer: (request, parameters) => {
      if (!isAccepted(bearerToken(request))) throw unauthorized();
      return route.answer(request, parameters);
    },
  }));
}
