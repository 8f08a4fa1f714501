const encoder = new TextEncoder();

/** Encodes an event for text/event-stream; `data` becomes one line of JSON. */
export function formatEvent(event: string, data: unknown, id?: string): Uint8Array {
  const head = id === undefined ? "" : `id: ${id}\n`;
  return encoder.encode(`${head}event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
}

/** A comment, which readers ignore. */
export function formatComment(text: string): Uint8Array {
  return encoder.encode(`: ${text}\n\n`);
}

/** How soon a browser reconnects after a stream has ended. */
export function formatRetry(ms: number): Uint8Array {
  return encoder.encode(`retry: ${ms}\n\n`);
}
