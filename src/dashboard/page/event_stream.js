import { fetchFromMaster } from "./access.js";
import { EventParser } from "./event_parser.js";
/** @import { ServerSentEvent } from "./types.ts" */

/** How long the master may take to start its response. */
const ANSWER_LIMIT_MS = 5000;

/**
 * Reads Server-Sent Events until the stream ends. Does not use `EventSource`, which hides comments: without
 * them, the page cannot distinguish a cluster without events from a master that is unreachable.
 * @param {string} url
 * @param {object} options
 * @param {string | undefined} options.lastEventId
 * @param {() => void} options.onData called for all data, including comments
 * @param {(event: ServerSentEvent) => void} options.onEvent
 * @param {AbortController} options.stream closes the stream when aborted
 */
export async function readEvents(url, { lastEventId, onData, onEvent, stream }) {
  const response = await open(url, { lastEventId, stream });
  const body = response.body?.pipeThrough(new TextDecoderStream());
  if (!response.ok || body === undefined) throw new Error(`No events: ${response.status}`);
  const parser = new EventParser();
  const reader = body.getReader();
  while (true) {
    const { done, value } = await reader.read();
    if (done) return;
    onData();
    parser.push(value).forEach(onEvent);
  }
}

/**
 * @param {string} url
 * @param {{lastEventId: string | undefined, stream: AbortController}} options
 */
async function open(url, { lastEventId, stream }) {
  const timer = setTimeout(() => stream.abort(), ANSWER_LIMIT_MS);
  /** @type {Record<string, string>} */
  const resume = lastEventId === undefined ? {} : { "last-event-id": lastEventId };
  try {
    return await fetchFromMaster(url, {
      headers: { accept: "text/event-stream", ...resume },
      signal: stream.signal,
    });
  } finally {
    clearTimeout(timer);
  }
}
