import { JuteReader } from "../wire/jute_reader.ts";
import { JuteWriter } from "../wire/jute_writer.ts";
import {
  type ConnectRequest as WireConnectRequest,
  connectRequestStart,
  connectResponse,
  connectResponseStart,
} from "../wire/records.ts";

/** The first request of a client; clients older than 3.4 neither send nor expect the read-only flag. */
export type ConnectRequest = WireConnectRequest & { readonly hasReadOnlyFlag: boolean };

/** The session that a client receives; a timeout of 0 means that it has none. */
export interface ConnectResponse {
  readonly timeoutMs: number;
  readonly sessionId: bigint;
  readonly password: Uint8Array;
}

/** The response if the requested session does not exist or the password is wrong. */
export const SESSION_EXPIRED: ConnectResponse = {
  timeoutMs: 0,
  sessionId: 0n,
  password: new Uint8Array(16),
};

/** @throws {ProtocolError} if the bytes are not a ConnectRequest. */
export function readConnectRequest(frame: Uint8Array): ConnectRequest {
  const reader = new JuteReader(frame);
  const start = connectRequestStart.read(reader);
  const hasReadOnlyFlag = reader.remaining > 0;
  return { ...start, hasReadOnlyFlag, isReadOnlyAllowed: hasReadOnlyFlag && reader.readBoolean() };
}

/** A ConnectResponse as a frame: 37 bytes, or 36 for a client that sent no read-only flag. */
export function connectResponseFrame(
  response: ConnectResponse,
  { hasReadOnlyFlag }: ConnectRequest,
): Uint8Array {
  const writer = new JuteWriter();
  const record = { protocolVersion: 0, ...response };
  if (hasReadOnlyFlag) connectResponse.write(writer, { ...record, isReadOnly: false });
  else connectResponseStart.write(writer, record);
  return writer.finishFrame();
}
