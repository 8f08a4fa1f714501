import { jsonResponse } from "../net/http/server/responses.ts";
import type { Method, Route } from "../net/http/server/router.ts";

const METHODS: readonly Method[] = ["GET", "POST", "PUT", "PATCH", "DELETE"];
/** Enough for the upload of a job; a response before its end would reset the connection. */
const UPLOAD_LIMIT_MS = 60_000;

/**
 * Refuses the requests of Flink's client, which sends them to whatever leads its cluster in ZooKeeper. It
 * recognizes an error only if `errors` is the only field. Otherwise, it repeats the request for a minute.
 */
export function flinkRoutes(): Route[] {
  return METHODS.map((method) => ({ method, path: "/v1/*path", access: "public", answer: refuse }));
}

async function refuse({ body }: Request, { path }: { path?: string }): Promise<Response> {
  const signal = AbortSignal.timeout(UPLOAD_LIMIT_MS);
  // A client that is still sending would not see the reply. It is the same if the upload fails.
  await body?.pipeTo(new WritableStream(), { signal }).catch(() => {});
  const message =
    `This server is masterd, not Flink, and has no route /v1/${path}. If masterd and Flink use the ` +
    "same high-availability.cluster-id, give one of them another";
  return jsonResponse(404, { errors: [message] });
}
