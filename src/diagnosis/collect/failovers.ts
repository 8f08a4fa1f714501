import { withLimit } from "../../base/async/abortable.ts";
import type { HostPort } from "../../config/values/host_port.ts";
import { WebClient } from "../../api/client/web_client.ts";
import type { ResolveHost } from "zookeeper";
import { fields } from "../../base/json_document.ts";
import { shortText, textOr } from "../text.ts";

/** A leadership and the failover before it; every text is printable. */
export interface Failover {
  epoch: string;
  host: string;
  port: number | null;
  publishedAt: string;
  endedAt: string | null;
  /** The time without service before it; null if unknown. */
  gapMs: number | null;
  /** Why the leadership before it ended. */
  cause: string;
}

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
    return await withLimit(ask, { act: "Asking for the last failovers", timeoutMs, signal });
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

/** Reads the cluster document of any version; skips entries that it does not understand. */
export function parseFailovers(document: unknown): readonly Failover[] | undefined {
  const { history } = fields(document);
  if (!Array.isArray(history)) return undefined;
  return history.slice(0, SHOWN).flatMap((entry) => {
    const { epoch, host, port, publishedAt, endedAt, gapMs, cause } = fields(entry);
    if (typeof host !== "string" || typeof publishedAt !== "string") return [];
    return [{
      epoch: textOr("?", epoch),
      host: shortText(host),
      port: numberOr(null, port),
      publishedAt: shortText(publishedAt),
      endedAt: typeof endedAt === "string" ? shortText(endedAt) : null,
      gapMs: numberOr(null, gapMs),
      cause: textOr("unknown", cause),
    }];
  });
}

function numberOr<T>(otherwise: T, value: unknown): number | T {
  return typeof value === "number" && Number.isFinite(value) ? value : otherwise;
}
