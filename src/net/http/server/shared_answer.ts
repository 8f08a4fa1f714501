import { monotonicNow } from "../../../base/clock.ts";
import { ServerRequest } from "./connection.ts";

/** A request may have waited for seconds, and roles and leases change meanwhile. */
const MAX_AGE_MS = 100;

interface Result extends Pick<Response, "status" | "headers"> {
  text: string;
  atMs: number;
}

/** Lets concurrent requests share one response. No request gets one that was complete before it arrived. */
export function sharedAnswer(
  answer: () => Response | Promise<Response>,
): (request: Request) => Promise<Response> {
  let pending: Promise<Result> | undefined;
  // Weak, because the status of a leader can have megabytes.
  let last: WeakRef<Result> | undefined;
  const create = async (): Promise<Result> => {
    const response = await answer();
    const { status, headers } = response;
    const result = { status, headers, text: await response.text(), atMs: monotonicNow() };
    last = new WeakRef(result);
    return result;
  };
  return async (request) => {
    if (!(request instanceof ServerRequest)) return await answer();
    let result = last?.deref();
    if (!result || result.atMs <= Math.max(request.arrivedMs, monotonicNow() - MAX_AGE_MS)) {
      result = await (pending ??= create().finally(() => pending = undefined));
      await request.turn();
    }
    return new Response(result.text, result);
  };
}
