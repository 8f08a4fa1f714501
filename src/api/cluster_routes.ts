import type { ClusterDocument } from "./cluster_document.ts";
import type { EventHub } from "./events_hub.ts";
import { jsonResponse } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";
import { sharedAnswer } from "../net/http/server/shared_answer.ts";

/** Answers requests about the whole cluster. */
export interface ClusterCalls {
  /** The cluster document; slower after a period without requests. */
  document(): Promise<ClusterDocument>;
  /** What this master knows from ZooKeeper after `document()`, for `masterd status` without the key. */
  zookeeper?(): Promise<unknown>;
  events: Pick<EventHub, "open" | "journal">;
}

/** Routes with the state of the whole cluster, the same from every master. */
export function clusterRoutes({ document, zookeeper, events }: ClusterCalls): Route[] {
  const plain = sharedAnswer(async () => jsonResponse(200, await document()));
  const extended = sharedAnswer(async () =>
    jsonResponse(200, { ...await document(), zookeeper: await zookeeper?.() })
  );
  return [
    {
      method: "GET",
      path: "/api/v1/cluster",
      access: "status",
      answer: (request) => /[?&]zookeeper\b/.test(request.url) ? extended(request) : plain(request),
    },
    {
      method: "GET",
      path: "/api/v1/events",
      access: "status",
      answer: (request) => events.open(request),
    },
    {
      method: "GET",
      path: "/api/v1/journal",
      access: "status",
      answer: sharedAnswer(() => jsonResponse(200, events.journal.document())),
    },
  ];
}
