import type { Codec } from "../wire/codec.ts";
import { SpecialXid } from "../wire/constants.ts";
import { JuteWriter } from "../wire/jute_writer.ts";
import { replyHeader, watcherEvent } from "../wire/records.ts";

const MAX_KEPT_BYTES = 256 * 1024;
const NO_ZXID = -1n;
const SYNC_CONNECTED = 3;

export interface ReplyHeader {
  readonly xid: number;
  readonly zxid: bigint;
  readonly error: number;
}

/** Encodes frames in one buffer: each is valid until the next one is encoded. */
export class FrameWriter {
  #writer = new JuteWriter(4096);

  /** A reply; if the header has an error, the body is omitted. */
  reply<T>(header: ReplyHeader, codec: Codec<T>, body: T): Uint8Array {
    const writer = this.#begin();
    replyHeader.write(writer, header);
    if (header.error === 0) codec.write(writer, body);
    return writer.finishFrame();
  }

  /** A watch event. It has no zxid, as in ZooKeeper up to 3.8. */
  event({ type, path }: { type: number; path: string }): Uint8Array {
    const writer = this.#begin();
    replyHeader.write(writer, { xid: SpecialXid.notification, zxid: NO_ZXID, error: 0 });
    watcherEvent.write(writer, { type, state: SYNC_CONNECTED, path });
    return writer.finishFrame();
  }

  #begin(): JuteWriter {
    if (this.#writer.payloadLength > MAX_KEPT_BYTES) this.#writer = new JuteWriter(4096);
    this.#writer.clear();
    return this.#writer;
  }
}
