import { type OpenSocket, openTcpSocket } from "#zookeeper";

const LENGTH_BYTES = 4;
const XID_BYTES = 4;

/** Counts the requests on the connections that it opens, without connect requests and pings. */
export class RequestCounter {
  requests = 0;
  /** Requests that were sent while no other was outstanding; concurrent ones share a round trip. */
  roundTrips = 0;
  #outstanding = 0;

  readonly openSocket: OpenSocket = async (server, options) => {
    const socket = await openTcpSocket(server, options);
    const sent = new Frames(() => this.#sent());
    const received = new Frames(() => this.#outstanding--);
    let countedBytes = 0;
    return {
      read: async (into) => {
        const length = await socket.read(into);
        if (length !== null) received.take(into.subarray(0, length));
        return length;
      },
      write: async (bytes) => {
        // Count first, because the reply may be read before the write returns. After a partial
        // write, the caller passes the rest again, which is already counted.
        sent.take(bytes.subarray(countedBytes));
        const length = await socket.write(bytes);
        countedBytes = bytes.length - length;
        return length;
      },
      close: () => socket.close(),
    };
  };

  #sent(): void {
    this.requests += 1;
    if (this.#outstanding++ === 0) this.roundTrips += 1;
  }
}

/** Finds the frames in a stream of bytes. Each starts with its length and an xid. */
class Frames {
  readonly #onFrame: () => void;
  #incomplete = new Uint8Array();
  #isFirst = true;

  constructor(onFrame: () => void) {
    this.#onFrame = onFrame;
  }

  take(bytes: Uint8Array): void {
    this.#incomplete = concatenated(this.#incomplete, bytes);
    while (this.#incomplete.length >= LENGTH_BYTES + XID_BYTES) {
      const view = new DataView(this.#incomplete.buffer, this.#incomplete.byteOffset);
      const end = LENGTH_BYTES + view.getInt32(0);
      if (this.#incomplete.length < end) return;
      // The first frame is the connect request or its reply. The xid of pings and notifications is
      // negative.
      if (!this.#isFirst && view.getInt32(LENGTH_BYTES) >= 0) this.#onFrame();
      this.#isFirst = false;
      this.#incomplete = this.#incomplete.slice(end);
    }
  }
}

function concatenated(first: Uint8Array, second: Uint8Array): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(first.length + second.length);
  whole.set(first);
  whole.set(second, first.length);
  return whole;
}
