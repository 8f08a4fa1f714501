/**
 * Serves the manual's entry of a finding. Alerts and the web page link to it, because an installation may have no other
 * web server with the manual.
 * @module
 */
import { RequestError, textResponse } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";

/** Needs no token: a link cannot send one, and the text says nothing about this cluster. */
export function findingRoutes(): Route[] {
  return [{
    method: "GET",
    path: "/findings/:name",
    access: "public",
    answer: async (request, { name }) => {
      // Loaded at the first request, so that the text stays out of the heap of an idle daemon.
      const { entryPage, findingEntry } = await import("./finding_entries.ts");
      const entry = findingEntry(name!);
      if (entry === undefined) {
        throw new RequestError(404, "This version of masterd has no such finding");
      }
      if (!request.headers.get("accept")?.includes("text/html")) {
        return textResponse(200, entry, "text/plain; charset=utf-8");
      }
      const response = textResponse(200, entryPage(entry), "text/html; charset=utf-8");
      response.headers.set(
        "content-security-policy",
        "default-src 'none'; style-src 'unsafe-inline'",
      );
      return response;
    },
  }];
}
