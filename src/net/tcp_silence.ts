import { libc } from "../os/libc.ts";
import { type Addresses, descriptorOf } from "./tcp_reset.ts";

const [SOL_SOCKET, SO_KEEPALIVE] = [1, 9];
const [SOL_TCP, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_INFO] = [6, 4, 5, 6, 11];
const MAX_KEEPCNT = 127;
/** The indexes of tcpi_last_data_recv and tcpi_last_ack_recv among the 32-bit words of a struct tcp_info. */
const [LAST_DATA, LAST_ACK] = [13, 14];
/** The kernel probes an idle peer once a second. */
const PROBE_INTERVAL_MS = 1000;

const words = new Uint32Array(new ArrayBuffer(4 * (LAST_ACK + 1)));
const length = new Uint32Array(new ArrayBuffer(4));

/**
 * Calls the listener once if the host at the other end has sent nothing for `limitMs`. Its kernel answers keepalive
 * probes, so a peer that is only paused is never silent. TCP_USER_TIMEOUT would start again with the first unanswered write.
 */
export function watchSilence(
  connection: Addresses,
  { limitMs, onSilent }: { limitMs: number; onSilent: () => void },
): Disposable {
  const fd = descriptorOf(connection);
  if (fd !== undefined) {
    setOption(fd, [SOL_TCP, TCP_KEEPIDLE], PROBE_INTERVAL_MS / 1000);
    setOption(fd, [SOL_TCP, TCP_KEEPINTVL], PROBE_INTERVAL_MS / 1000);
    setOption(fd, [SOL_TCP, TCP_KEEPCNT], MAX_KEEPCNT);
    setOption(fd, [SOL_SOCKET, SO_KEEPALIVE], 1);
  }
  let timer: ReturnType<typeof setTimeout> | undefined;
  const check = () => {
    const silentMs = silenceOf(connection);
    if (silentMs === undefined) return;
    const leftMs = Math.max(limitMs, 2 * PROBE_INTERVAL_MS) - silentMs;
    if (leftMs > 0) timer = setTimeout(check, leftMs);
    else onSilent();
  };
  timer = setTimeout(check, limitMs);
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}

/** Undefined if the connection has ended. */
function silenceOf(connection: Addresses): number | undefined {
  const fd = descriptorOf(connection);
  length[0] = words.byteLength;
  if (fd === undefined || libc().getsockopt(fd, SOL_TCP, TCP_INFO, words, length) !== 0) return;
  return Math.min(words[LAST_DATA]!, words[LAST_ACK]!);
}

function setOption(fd: number, [level, name]: [number, number], value: number): void {
  words[0] = value;
  libc().setsockopt(fd, level, name, words, 4);
}
