import { textResponse } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";
import { sharedAnswer } from "../net/http/server/shared_answer.ts";

/** The metrics of a node in Prometheus's text format. */
export interface MetricsText {
  contentType: string;
  text: string;
}

/** The route that Prometheus scrapes. Ignores `Accept`, because every scraper reads the text format. */
export function metricsRoutes(read: () => Promise<MetricsText>): Route[] {
  return [{
    method: "GET",
    path: "/metrics",
    access: "status",
    answer: sharedAnswer(async () => {
      const { contentType, text } = await read();
      return textResponse(200, text, contentType);
    }),
  }];
}
