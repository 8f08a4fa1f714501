import type { NodeStatus } from "../api/status.ts";
import { SCRIPT_PATHS } from "./assets.ts";
import { escapeHtml } from "./escape.ts";
import template from "./page/page.html" with { type: "text" };
import { renderRows } from "./plain_status.ts";

/**
 * Renders the web page. It contains the status of this master, for browsers without JavaScript;
 * the script replaces it with the whole cluster.
 */
export function renderPage(status: NodeStatus | undefined): string {
  const values: Readonly<Record<string, string>> = {
    ...(status === undefined ? WITHOUT_STATUS : statusValues(status)),
    preloads: SCRIPT_PATHS.map((path) => `<link rel="modulepreload" href="${path}">`).join("\n"),
  };
  return template.replace(/\{\{ (\w+) \}\}/g, (_, name: string) => values[name]!);
}

const WITHOUT_STATUS = {
  title: "masterd",
  access: "token",
  clusterId: "",
  address: "This page requires a token",
  rows: "",
};

function statusValues(status: NodeStatus): typeof WITHOUT_STATUS {
  const { node, role, clusterId } = status;
  const host = node.host.includes(":") ? `[${node.host}]` : node.host;
  const address = escapeHtml(`${host}:${node.webuiPort}`);
  return {
    access: "open",
    title: `${address} - ${escapeHtml(role)}`,
    clusterId: escapeHtml(clusterId),
    address,
    rows: renderRows(status),
  };
}
