import { toErrorCode, ZkError, type ZkErrorCode } from "./errors.ts";
import { ErrorCode } from "../wire/constants.ts";
import { type JuteReader, ProtocolError } from "../wire/jute_reader.ts";
import type { Operation } from "../wire/operations.ts";

/** A request with the handling of its reply. */
export interface Call<Request, Response> {
  operation: Operation<Request, Response>;
  body: Request;
  path?: string;
  /** A special xid, for requests whose replies are sent out of order. */
  specialXid?: number;
  /**
   * Called with the error code of the reply (0 for success) before further frames are read: a watch
   * must be registered before its event, which may be in the next frame.
   */
  onReply?: (error: number) => void;
}

interface Pending {
  xid: number;
  call: Call<unknown, unknown>;
  resolve: (value: unknown) => void;
  reject: (error: unknown) => void;
}

/**
 * Requests that wait for their replies. The server replies in order, except to requests with a
 * special xid.
 */
export class PendingCalls {
  readonly #ordered: Pending[] = [];
  readonly #special: Pending[] = [];

  /** Adds a call with the xid of its request. */
  add<Request, Response>(xid: number, call: Call<Request, Response>): Promise<Response> {
    return new Promise<Response>((resolve, reject) => {
      const queue = xid > 0 ? this.#ordered : this.#special;
      queue.push({ xid, call, resolve, reject } as Pending);
    });
  }

  /**
   * Settles the call to which a reply belongs.
   * @throws {ProtocolError} if no call expects it, or its body cannot be decoded
   */
  settle(reply: { xid: number; error: number }, body: JuteReader): void {
    const { call, resolve, reject } = this.#take(reply.xid);
    call.onReply?.(reply.error);
    const { ifNoNode } = call.operation;
    if (reply.error === ErrorCode.NoNode && ifNoNode !== undefined) return resolve(ifNoNode);
    if (reply.error !== 0) return reject(callError(call, toErrorCode(reply.error)));
    try {
      resolve(call.operation.response.read(body));
    } catch (cause) {
      reject(callError(call, "MarshallingError", cause));
      throw cause;
    }
  }

  /** Rejects the next call in order if it has this xid. */
  failNext(xid: number, code: ZkErrorCode, cause: Error): void {
    if (this.#ordered[0]?.xid !== xid) return;
    const { call, reject } = this.#take(xid);
    reject(callError(call, code, cause));
  }

  /** Rejects all pending calls. */
  failAll(code: ZkErrorCode, cause: Error): void {
    for (const { call, reject } of [...this.#special.splice(0), ...this.#ordered.splice(0)]) {
      reject(callError(call, code, cause));
    }
  }

  #take(xid: number): Pending {
    const queue = xid > 0 ? this.#ordered : this.#special;
    const at = xid > 0 ? 0 : queue.findIndex((pending) => pending.xid === xid);
    const pending = queue[at];
    if (pending?.xid !== xid) {
      throw new ProtocolError(
        `Unexpected reply: received xid ${xid}, expected ${pending?.xid ?? "none"}`,
      );
    }
    queue.splice(at, 1);
    return pending;
  }
}

/** Creates the error for a failed call. */
export function callError<Request, Response>(
  { operation, path }: Call<Request, Response>,
  code: ZkErrorCode,
  cause?: unknown,
): ZkError {
  return new ZkError(code, { operation: operation.name, path, cause });
}
