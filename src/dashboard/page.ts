import type { LeaderStatus, NodeStatus } from "../api/status.ts";
import type { StateStatus } from "../state/status.ts";
import { SCRIPT_PATHS } from "./assets.ts";
import template from "./page/page.html" with { type: "text" };
import { formatHostPort } from "../config/values/host_port.ts";
import { escapeHtml } from "../base/text/html.ts";
import { counted } from "../base/text/phrases.ts";
import type { ServiceStatus } from "../api/cluster_document.ts";

export type PageStatus = NodeStatus & { service?: ServiceStatus };

export interface PageTokens {
  /** In a closed cluster, whether the master takes a token the way that the request for the page came. */
  tokens: "any" | "taken" | "refused";
  httpsUrl: string;
}

/**
 * Renders the web page. It contains the status of this master, for browsers without JavaScript;
 * the script replaces it with the whole cluster.
 */
export function renderPage(
  status: PageStatus | undefined,
  { tokens, httpsUrl }: PageTokens,
): string {
  const values: Readonly<Record<string, string>> = {
    ...(status === undefined ? WITHOUT_STATUS : statusValues(status)),
    tokens,
    httpsUrl: escapeHtml(httpsUrl),
    preloads: SCRIPT_PATHS.map((path) => `<link rel="modulepreload" href="${path}">`).join("\n"),
  };
  return template.replace(/\{\{ (\w+) \}\}/g, (_, name: string) => values[name]!);
}

const WITHOUT_STATUS = {
  title: "masterd",
  access: "token",
  clusterId: "",
  address: "This page requires a token",
  service: "",
  rows: "",
};

function statusValues(status: PageStatus): typeof WITHOUT_STATUS {
  const { node, role, clusterId } = status;
  const address = escapeHtml(formatHostPort({ host: node.host, port: node.webuiPort }));
  return {
    access: "open",
    title: `${address} - ${escapeHtml(role)}`,
    clusterId: escapeHtml(clusterId),
    address,
    service: status.service ? renderService(status.service) : "",
    rows: renderRows(status),
  };
}

function renderService({ state, sentence }: ServiceStatus): string {
  const advice = state === "unknown" ? ". Run <code>masterd status</code>." : "";
  return `<p><strong>${escapeHtml(sentence)}</strong>${advice}</p>`;
}

/** How many broken entries the page names. */
const SHOWN_NAMES = 10;

/** The status of a node as the rows of a table. */
function renderRows(status: NodeStatus): string {
  const { node } = status;
  const service = status.leader?.serviceAddress;
  const rows = [
    ["Role", escapeHtml(status.role)],
    ["Leader", describeLeader(status.leader)],
    ...(service ? [["Service", escapeHtml(service)] as const] : []),
    ["RPC port", escapeHtml(String(node.rpcPort ?? "none yet"))],
    ["ZooKeeper", escapeHtml(status.connection.kind)],
    ["Workers", String(status.workers.length)],
    ...(status.command ? [["Command", escapeHtml(status.command.kind)] as const] : []),
    ...(status.state ? [["State", describeState(status.state)] as const] : []),
    ["Process", escapeHtml(`${node.pid}, masterd ${node.version}, since ${node.startedAt}`)],
  ];
  return rows
    .map(([name, value]) => `<tr><th scope="row">${name}</th><td>${value}</td></tr>`)
    .join("\n");
}

function describeLeader(leader: LeaderStatus | null): string {
  if (!leader) return "none known";
  const address = escapeHtml(leader.address);
  if (leader.own) return `this node, epoch ${escapeHtml(leader.epoch ?? "unknown")}`;
  // Any ZooKeeper client may have written the address, so only a web address becomes a link.
  return /^https?:\/\//.test(leader.address) ? `<a href="${address}">${address}</a>` : address;
}

function describeState({ kind, entries, broken, brokenCount, lastError }: StateStatus): string {
  const names = broken.slice(0, SHOWN_NAMES).map(({ name }) => name).join(", ");
  const more = brokenCount > SHOWN_NAMES ? ", …" : "";
  const parts = [
    kind,
    ...(entries === null ? [] : [counted(entries, "entry", "entries")]),
    ...(brokenCount === 0 ? [] : [`${brokenCount} broken: ${names}${more}`]),
    ...(lastError === undefined ? [] : [lastError]),
  ];
  return escapeHtml(parts.join("; "));
}
