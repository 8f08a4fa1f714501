import { invalidText, invalidValue } from "../../base/config_error.ts";
import { parseOrSuggest } from "../correction.ts";
import { formatAddress } from "./host_port.ts";
import { findAddresses } from "./loose_address.ts";

const EXAMPLE = "write for example http://minio.example:9000";
const SCHEME = /^[a-z][a-z0-9+.-]*:\/\//i;

/** Parses the address of an S3 server, `http://host:port`. */
export function parseEndpoint(text: string, defaultScheme = "https"): string {
  // Errors do not contain the value, because it can contain a password.
  if (text.includes("@")) {
    throw invalidValue("******", `the endpoint contains a user or password; ${EXAMPLE}`);
  }
  return parseOrSuggest(text.trim(), (text) => readEndpoint(text, defaultScheme), {
    form: "the URL of a server, without a path",
    correct: (text) =>
      findAddresses(text).slice(0, 1)
        .map((address) =>
          (SCHEME.exec(text)?.[0] ?? `${defaultScheme}://`) + formatAddress(address)
        ),
  });
}

function readEndpoint(text: string, defaultScheme: string): string {
  const url = URL.parse(SCHEME.test(text) ? text : `${defaultScheme}://${text}`);
  if (url === null || (url.protocol !== "http:" && url.protocol !== "https:")) {
    throw invalidText(text, `is not the URL of a server; ${EXAMPLE}`);
  }
  if (url.pathname === "/" && url.search === "" && url.hash === "") return url.origin;
  throw invalidText(text, `contains more than host and port; ${EXAMPLE}`);
}
