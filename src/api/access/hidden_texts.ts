import { Buffer } from "node:buffer";
import { createHmac, randomBytes } from "node:crypto";
import { monotonicNow } from "../../base/clock.ts";
import { parseJson } from "../../base/json_document.ts";
import {
  PRIVATE_SIGNS,
  referenceOf,
  replacePrivateTexts,
  type Syntax,
} from "../../base/text/private_text.ts";

/** The CLI asks for a text right after it has seen the reference. */
const KEPT_MS = 60_000;
/** Each worker can report a text. */
const MAX_TEXTS = 20_000;

/**
 * Takes the private texts out of answers, and keeps them briefly for those who may ask through ZooKeeper. It works on
 * the finished body, so that no route or field can be forgotten.
 */
export class HiddenTexts {
  /** Without a key, a reference would confirm a guessed password. */
  readonly #key = randomBytes(32);
  /** By their references, in the order of their last use. */
  readonly #texts = new Map<string, { text: string; usedMs: number }>();
  /** All streams send the same chunks. */
  readonly #chunks = new WeakMap<Uint8Array, Uint8Array>();

  /** Undefined unless a recent answer had this reference. */
  textOf(reference: string): string | undefined {
    return this.#texts.get(reference)?.text;
  }

  /** The response with references instead of private texts. */
  async hideIn(response: Response): Promise<Response> {
    if (response.body === null) return response;
    const type = response.headers.get("content-type") ?? "";
    if (type.startsWith("text/event-stream")) {
      return new Response(this.#hideInEvents(response.body), response);
    }
    const syntax = type.includes("json") ? "json" : type.includes("html") ? "html" : "lines";
    const body = await response.bytes();
    const shown = this.#hide(body, syntax);
    const result = new Response(shown as Uint8Array<ArrayBuffer>, response);
    if (shown !== body) result.headers.delete("content-length");
    return result;
  }

  /** Each chunk has whole events. A TransformStream would read ahead, and so conceal a client that does not read. */
  #hideInEvents(events: ReadableStream<Uint8Array>): ReadableStream<Uint8Array> {
    const reader = events.getReader();
    return new ReadableStream(
      {
        start: (controller) => void reader.closed.catch((error) => controller.error(error)),
        pull: async (controller) => {
          const { done, value } = await reader.read();
          if (done) return controller.close();
          if (!this.#chunks.has(value)) this.#chunks.set(value, this.#hide(value, "json"));
          controller.enqueue(this.#chunks.get(value)!);
        },
        cancel: (reason) => reader.cancel(reason),
      },
      { highWaterMark: 0 },
    );
  }

  #hide(bytes: Uint8Array, syntax: Syntax): Uint8Array {
    const body = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (!PRIVATE_SIGNS.some((sign) => body.includes(sign))) return bytes;
    const shown = replacePrivateTexts(
      body.toString(),
      syntax,
      (text) => this.#keep(syntax === "json" ? String(parseJson(`"${text}"`) ?? text) : text),
    );
    return new TextEncoder().encode(shown);
  }

  #keep(text: string): string {
    const reference = referenceOf(createHmac("sha256", this.#key).update(text).digest("hex"));
    const now = monotonicNow();
    this.#texts.delete(reference);
    for (const [oldest, { usedMs }] of this.#texts) {
      if (now - usedMs < KEPT_MS && this.#texts.size < MAX_TEXTS) break;
      this.#texts.delete(oldest);
    }
    this.#texts.set(reference, { text, usedMs: now });
    return reference;
  }
}
