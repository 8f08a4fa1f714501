import document from "./openapi.yaml" with { type: "text" };
import { textResponse } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";

/** The route at which a master publishes the description of all its routes. */
export function openapiRoutes(): Route[] {
  return [{
    method: "GET",
    path: "/api/v1/openapi.yaml",
    access: "public",
    answer: () => textResponse(200, document, "application/yaml; charset=utf-8"),
  }];
}
