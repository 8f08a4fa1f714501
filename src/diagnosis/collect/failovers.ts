import * as v from "valibot";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { HostPort } from "../../config/values/host_port.ts";
import { WebClient } from "../../api/client/web_client.ts";
import type { ResolveHost } from "#zookeeper";
import type { PastLeadership } from "../../election/history.ts";
import { withGapBounds } from "../../election/history_gaps.ts";
import { fields } from "../../base/json_document.ts";
import { Finite, orAbsent, orNull, Printable, tryParse, validItems } from "../../base/schema.ts";

/** A leadership and the failover before it; every text is printable. */
export type Failover = v.InferOutput<typeof Failover>;
const Failover = v.object({
  epoch: v.fallback(Printable, "?"),
  host: Printable,
  port: orNull(Finite),
  publishedAt: Printable,
  endedAt: orNull(Printable),
  /** The time without service before it; null if unknown. */
  gapMs: orNull(Finite),
  maxGapMs: orAbsent(Finite),
  /** Why the leadership before it ended. */
  cause: v.fallback(Printable, "unknown"),
  failedTarget: orAbsent(Printable),
});

const SHOWN = 5;
const MAX_ANSWER_BYTES = 4 * 1024 * 1024;

/** Asks a master for the last leaderships; undefined if that fails, rejects only with the signal's reason. */
export async function askFailovers(
  { host, port }: HostPort,
  { web = new WebClient(), resolve, limitMs: timeoutMs, signal }: {
    web?: WebClient;
    resolve: ResolveHost;
    limitMs: number;
    signal: AbortSignal;
  },
): Promise<readonly Failover[] | undefined> {
  const ask = async (limited: AbortSignal) => {
    for (const address of web.isDirect({ host, port }) ? await resolve(host) : [undefined]) {
      const options = { maxBytes: MAX_ANSWER_BYTES, signal: limited };
      const answer = await web.get({ host, port, address }, "/api/v1/cluster", options).catch(() =>
        undefined
      );
      if (answer?.status === 200) return parseFailovers(answer.body);
    }
  };
  try {
    return await abandonAfter(ask, { act: "Asking for the last failovers", timeoutMs, signal });
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

/** From the stored history, which lacks what follows from comparing its entries. */
export function failoversOf(
  { history }: { history?: readonly PastLeadership[] },
): readonly Failover[] | undefined {
  return parseFailovers({ history: history && withGapBounds(history) });
}

/** Reads the cluster document of any version; skips entries that it does not understand. */
export function parseFailovers(document: unknown): readonly Failover[] | undefined {
  return tryParse(validItems(Failover, SHOWN), fields(document).history);
}
