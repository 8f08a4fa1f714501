import { join } from "node:path";
import { formatPeer } from "./client_socket.ts";
import type { ClientConnection, ServerContext } from "./server_context.ts";
import { formatId } from "./sessions.ts";
import { countOpenFileDescriptors } from "./statistics.ts";
import { openFilesLimit } from "../../os/processes.ts";

type Answer = (context: ServerContext) => string;

/** ZooKeeper's answer if the settings do not allow the word. */
const notAllowed = (word: string) =>
  `${word} is not executed because it is not in the whitelist.\n`;

const notSupported = (word: string) => () =>
  `The embedded server of masterd does not support ${word}.\n`;

/** The answers in the exact format of ZooKeeper 3.8, because many programs parse them. */
const ANSWERS: Readonly<Record<string, Answer>> = {
  ruok: () => "imok",
  isro: () => "rw",
  srvr: (context) => versionLine(context) + statusLines(context),
  stat: (context) => {
    const clients = [...context.connections].map((one) => ` ${briefLine(one)}\n`).join("");
    return `${versionLine(context)}Clients:\n${clients}\n${statusLines(context)}`;
  },
  cons: ({ connections }) => `${[...connections].map((one) => ` ${fullLine(one)}\n`).join("")}\n`,
  mntr: monitorLines,
  conf: configurationLines,
  dump: (context) =>
    `SessionTracker dump:\n${sessionLines(context)}ephemeral nodes dump:\n${
      ephemeralLines(context)
    }` +
    `Connections dump:\n${connectionLines(context)}`,
  wchs: ({ database: { memory } }) => {
    const { watchers, paths, watches } = memory.watchCounts();
    return `${watchers} connections watching ${paths} paths\nTotal watches:${watches}\n`;
  },
  wchc: (context) => `${watchLines(context, ({ session, path }) => [session, path])}\n`,
  wchp: (context) => `${watchLines(context, ({ session, path }) => [path, session])}\n`,
  envi: ({ settings }) => `Environment:\nzookeeper.version=${settings.version}\n`,
  srst: ({ statistics }) => {
    statistics.reset();
    return "Server stats reset.\n";
  },
  crst: ({ connections }) => {
    for (const { statistics } of connections) statistics.reset();
    return "Connection stats reset.\n";
  },
  dirs: ({ directory }) => {
    const size = sizeOf(directory);
    return `datadir_size: ${size}\nlogdir_size: ${size}\n`;
  },
  // The trace mask, which is always 0 here.
  gtmk: () => "0",
  stmk: () => "0",
  ...Object.fromEntries(["hash", "icfg", "lsnp", "orst"].map((word) => [word, notSupported(word)])),
};

/** The word in the first four bytes, unless they are the length of a frame. */
export function findWord(bytes: Uint8Array): string | undefined {
  const word = String.fromCharCode(...bytes);
  return Object.hasOwn(ANSWERS, word) ? word : undefined;
}

/** The answer to a word, or the message that it is not allowed. */
export function answerWord(word: string, context: ServerContext): string {
  const { allowedWords } = context.settings;
  const isAllowed = allowedWords.has("*") || allowedWords.has(word);
  return isAllowed ? ANSWERS[word]!(context) : notAllowed(word);
}

/** Total size of the files in a directory; some may be deleted meanwhile. */
function sizeOf(directory: string): number {
  return [...Deno.readDirSync(directory)].reduce((size, { name }) => {
    try {
      return size + Deno.statSync(join(directory, name)).size;
    } catch {
      return size;
    }
  }, 0);
}

function versionLine({ settings }: ServerContext): string {
  return `Zookeeper version: ${settings.version}\n`;
}

function statusLines({ statistics, connections, commitBarrier, database }: ServerContext): string {
  const { latency, received, sent } = statistics;
  return [
    `Latency min/avg/max: ${latency.minMs}/${decimal(latency.averageMs)}/${latency.maxMs}`,
    `Received: ${received}`,
    `Sent: ${sent}`,
    `Connections: ${connections.size}`,
    `Outstanding: ${commitBarrier.outstanding}`,
    `Zxid: 0x${commitBarrier.durableZxid.toString(16)}`,
    "Mode: standalone",
    `Node count: ${database.memory.nodeCount}`,
    "",
  ].join("\n");
}

function monitorLines(context: ServerContext): string {
  const { statistics, connections, commitBarrier, database: { memory }, sessions } = context;
  const { latency } = statistics;
  const { watches } = memory.watchCounts();
  const values: [string, string | number][] = [
    ["version", context.settings.version],
    ["server_state", "standalone"],
    ["ephemerals_count", memory.ephemeralCount],
    ["num_alive_connections", connections.size],
    ["avg_latency", decimal(latency.averageMs)],
    ["min_latency", latency.minMs],
    ["max_latency", latency.maxMs],
    ["outstanding_requests", commitBarrier.outstanding],
    ["znode_count", memory.nodeCount],
    ["global_sessions", sessions.tracker.size],
    ["local_sessions", 0],
    ["packets_sent", statistics.sent],
    ["packets_received", statistics.received],
    ["open_file_descriptor_count", countOpenFileDescriptors()],
    ["max_file_descriptor_count", openFilesLimit()],
    ["watch_count", watches],
    ["approximate_data_size", memory.approximateDataSize],
    ["masterd_tree_bytes", memory.treeBytes],
    ["masterd_max_tree_bytes", memory.maxTreeBytes],
    ["auth_failed_count", statistics.authenticationFailures],
    ["connection_rejected", statistics.rejectedConnections],
    ["stale_sessions_expired", statistics.expiredSessions],
    ["snap_count", statistics.snapshots],
    ["uptime", Math.trunc(performance.now() - context.startedAtMs)],
  ];
  return values.map(([name, value]) => `zk_${name}\t${value}\n`).join("");
}

function configurationLines({ settings, directory }: ServerContext): string {
  const { listen, secureListen } = settings;
  const values: [string, string | number][] = [
    ["clientPort", listen?.port ?? -1],
    ["secureClientPort", secureListen?.port ?? -1],
    ["dataDir", directory],
    ["dataLogDir", directory],
    ["tickTime", settings.tickTimeMs],
    ["maxClientCnxns", settings.maxConnectionsPerAddress],
    ["minSessionTimeout", settings.minSessionTimeoutMs],
    ["maxSessionTimeout", settings.maxSessionTimeoutMs],
    ["serverId", 0],
  ];
  return values.map(([name, value]) => `${name}=${value}\n`).join("");
}

function sessionLines({ sessions: { tracker } }: ServerContext): string {
  const edges = tracker.edges();
  const lines = edges.map(({ inMs, sessions }) => {
    const ids = [...sessions].map(({ id }) => `\t${formatId(id)}\n`).join("");
    return `${sessions.size} expire at ${javaDate(Date.now() + inMs)}:\n${ids}`;
  });
  return `Session Sets (${edges.length})/(${tracker.size}):\n${lines.join("")}`;
}

function ephemeralLines({ database: { memory } }: ServerContext): string {
  const owners = [...memory.ephemerals()];
  const lines = owners.map(([id, paths]) =>
    `${formatId(id)}:\n${[...paths].map((path) => `\t${path}\n`).join("")}`
  );
  return `Sessions with Ephemerals (${owners.length}):\n${lines.join("")}`;
}

function connectionLines({ connections }: ServerContext): string {
  const lines = [...connections].map(({ socket, session }) =>
    `\tip: ${formatPeer(socket.peer)} sessionId: ${formatId(session?.id ?? 0n)}\n`
  );
  return `Connections Sets (1)/(${connections.size}):\n${lines.join("")}`;
}

/** All watches, grouped by session or by path. */
function watchLines(
  { database: { memory } }: ServerContext,
  order: (watch: { session: string; path: string }) => [heading: string, line: string],
): string {
  const groups = new Map<string, string>();
  for (const [watcher, paths] of memory.watchesByWatcher()) {
    const session = formatId((watcher as ClientConnection).session?.id ?? 0n);
    for (const path of paths) {
      const [heading, line] = order({ session, path });
      groups.set(heading, `${groups.get(heading) ?? ""}\t${line}\n`);
    }
  }
  return [...groups].map(([heading, lines]) => `${heading}\n${lines}`).join("");
}

/** `/127.0.0.1:40000[1](queued=0,recved=4,sent=4)`; [1] means that the connection has a session. */
function briefLine(connection: ClientConnection): string {
  return `${head(connection)})`;
}

function fullLine(connection: ClientConnection): string {
  const { session, statistics } = connection;
  if (session === undefined) return briefLine(connection);
  const { latency, lastXid, lastZxid } = statistics;
  const values = {
    sid: formatId(session.id),
    lop: statistics.lastOperation,
    est: statistics.establishedAtMs,
    to: session.timeoutMs,
    ...(lastXid >= 0 ? { lcxid: `0x${lastXid.toString(16)}` } : {}),
    lzxid: formatId(lastZxid),
    lresp: Math.trunc(statistics.lastResponseMs),
    llat: Math.trunc(statistics.lastLatencyMs),
    minlat: latency.minMs,
    avglat: Math.trunc(latency.averageMs),
    maxlat: latency.maxMs,
  };
  const text = Object.entries(values).map(([name, value]) => `${name}=${value}`).join(",");
  return `${head(connection)},${text})`;
}

function head({ socket, session, statistics }: ClientConnection): string {
  const interest = session === undefined ? 0 : 1;
  const { received, sent } = statistics;
  return `${formatPeer(socket.peer)}[${interest}](queued=${socket.waitingCount},` +
    `recved=${received},sent=${sent}`;
}

/** In Java's format for a double: `0.0`. */
function decimal(value: number): string {
  return Number.isInteger(value) ? `${value}.0` : `${value}`;
}

/** In Java's format for a date: `Mon Nov 23 04:27:47 UTC 2026`. */
function javaDate(timeMs: number): string {
  const [day, date, month, year, time] = new Date(timeMs).toUTCString().replace(",", "").split(" ");
  return `${day} ${month} ${date} ${time} UTC ${year}`;
}
