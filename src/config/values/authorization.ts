import { ConfigError } from "../../base/config_error.ts";

/** Credentials with which a session authenticates to ZooKeeper. */
export interface Authorization {
  readonly scheme: string;
  readonly credential: string;
}

/**
 * Parses Flink's map syntax, `scheme:credential,scheme:credential`. A credential that contains a comma
 * must be quoted. Errors never contain credentials.
 */
export function parseAuthorizations(text: string): Authorization[] {
  return splitItems(text).map((item) => {
    const colon = item.indexOf(":");
    const scheme = item.slice(0, Math.max(colon, 0)).trim();
    return checkAuthorization({ scheme, credential: unquote(item.slice(colon + 1).trim()) });
  });
}

/** Returns the authorization if it is valid. */
export function checkAuthorization(authorization: Authorization): Authorization {
  const { scheme, credential } = authorization;
  if (/^[A-Za-z][\w-]*$/.test(scheme) && credential !== "") return authorization;
  throw new ConfigError([{
    message:
      "is not scheme:credential (the value is not shown); write for example digest:user:password",
  }]);
}

// Items are separated by commas, except within a quoted credential.
function splitItems(text: string): string[] {
  const item = /[^,:]*:\s*(?:'(?:[^']|'')*'|"(?:[^"]|"")*")(?=\s*(?:,|$))|[^,]+/g;
  return (text.match(item) ?? []).filter((item) => item.trim() !== "");
}

function unquote(text: string): string {
  const quote = text[0];
  if ((quote !== "'" && quote !== '"') || text.length < 2 || !text.endsWith(quote)) return text;
  return text.slice(1, -1).replaceAll(quote + quote, quote);
}
