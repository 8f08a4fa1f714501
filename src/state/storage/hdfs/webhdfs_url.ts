const PREFIX = "/webhdfs/v1";

/** Returns the URL of an operation. `path` is not percent-encoded. */
export function operationUrl(
  base: URL,
  options: { path: string; operation: string; parameters?: Readonly<Record<string, string>> },
): URL {
  const { path, operation, parameters } = options;
  const url = new URL(base.origin);
  url.pathname = base.pathname.replace(/\/$/, "") + PREFIX +
    path.split("/").map(encodeURIComponent).join("/");
  const pairs = Object.entries({ op: operation, ...parameters });
  // URLSearchParams would encode a space as "+", which some servers do not decode.
  url.search = pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&");
  return url;
}

// With CreateFlag.SYNC_BLOCK, data nodes sync each block to disk before they confirm it.
const CREATE_DURABLY = "CREATE,SYNC_BLOCK";

/**
 * Adds the flag to the URL of the data node if that contains an empty `createflag`. It cannot be
 * sent to the name node, because name nodes of Hadoop 3 encode it twice in their redirect, and data
 * nodes then ignore it.
 */
export function durableCreateUrl(url: URL): URL {
  const durable = new URL(url);
  durable.search = url.search.replace(/([?&]createflag=)(?=&|$)/, `$1${CREATE_DURABLY}`);
  return durable;
}

/** Returns a URL for messages, without its query, which may contain a token. */
export function shownUrl(url: URL): string {
  return `${url.origin}${url.pathname}`;
}
