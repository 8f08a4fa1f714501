import { posix } from "node:path";
import { type StorageLocation, ZOOKEEPER_LOCATION } from "../../state/storage/options.ts";
import { invalidText, invalidValue } from "../../base/config_error.ts";
import { parseOrSuggest } from "../correction.ts";
import { formatAddress, splitHostPort } from "./host_port.ts";
import type { ParseContext } from "../key.ts";
import { findAddresses } from "./loose_address.ts";
import { referenceProblem, resolvePath, withoutReferences } from "./path_value.ts";

type StorageScheme = StorageLocation["scheme"];

// In Flink, s3a and s3p select different clients for the same storage.
const SCHEMES: Readonly<Record<string, StorageScheme>> = {
  file: "file",
  hdfs: "hdfs",
  webhdfs: "webhdfs",
  swebhdfs: "swebhdfs",
  s3: "s3",
  s3a: "s3",
  s3p: "s3",
  zookeeper: "zookeeper",
};

const EXAMPLE = "write for example /data/recovery, hdfs:///flink/recovery or s3://bucket/recovery";

/** Parses a storage directory: a URL or a path. Relative paths start at the installation directory. */
export function parseStorageUrl(text: string, context: ParseContext): StorageLocation {
  const trimmed = text.trim();
  // deno-lint-ignore no-control-regex
  if (trimmed === "" || /[\u0000-\u001f\u007f]/.test(trimmed)) {
    throw invalidText(text, `is not a storage directory; ${EXAMPLE}`);
  }
  const match = /^([A-Za-z][A-Za-z0-9+.-]*):(.*)$/.exec(trimmed);
  if (!match) {
    if (trimmed === "zookeeper") {
      context.warn?.('is a local directory; to store the state in ZooKeeper, write "zookeeper:"');
    }
    if (!/^:|:\/\//.test(trimmed)) return storageUrl("file", "", resolvePath(trimmed, context));
    throw invalidText(text, `is neither a URL nor a path; ${EXAMPLE}`);
  }
  // Errors do not contain the URL, because it can contain a password.
  if (containsCredentials(match[1]!.toLowerCase(), match[2]!)) {
    throw invalidValue("******", `the URL contains a user or password; ${EXAMPLE}`);
  }
  const read = (text: string) => readUrl(text, context);
  return parseOrSuggest(trimmed, read, { form: "a storage URL", correct: correctUrl });
}

function readUrl(text: string, context: ParseContext): StorageLocation {
  const [, schemeText = "", rest = ""] = /^([^:]*):(.*)$/.exec(text) ?? [];
  const name = schemeText.toLowerCase();
  const scheme = Object.hasOwn(SCHEMES, name) ? SCHEMES[name] : undefined;
  if (scheme === undefined) {
    const known = Object.keys(SCHEMES).join(", ");
    throw invalidText(text, `has the unknown scheme ${JSON.stringify(name)}; schemes are ${known}`);
  }
  if (scheme === "zookeeper") {
    if (/^\/*$/.test(rest)) return ZOOKEEPER_LOCATION;
    throw invalidText(
      text,
      "has an address or path, but the state is stored with the other nodes " +
        'of the cluster; write "zookeeper:"',
    );
  }
  const match = /^(?:\/\/([^/?#]*))?(\/[^?#]*)?$/.exec(rest);
  if (!match || rest === "") {
    throw invalidText(text, `is not a storage URL; ${EXAMPLE}`);
  }
  const path = match[2] ?? "";
  if (path === "" && scheme !== "s3") {
    throw invalidText(text, `has no path; ${EXAMPLE}`);
  }
  const authority = readAuthority(text, scheme, match[1] ?? "");
  if (scheme === "file") return storageUrl(scheme, authority, resolvePath(path, context));
  const fact = referenceProblem(text);
  if (fact === undefined) return storageUrl(scheme, authority, path);
  const { url } = storageUrl(scheme, authority, withoutReferences(path));
  throw invalidValue(text, `${fact}; write for example ${url}`);
}

/** Suggests a URL with the correct number of slashes and a valid address. */
function correctUrl(text: string): string[] {
  const [, scheme = "", slashes, rest = ""] =
    /^([^:]*):(\/*)(.*)$/.exec(text.replaceAll("\\", "/")) ??
      [];
  if (/^s3/i.test(scheme)) return [`${scheme}://${rest}`];
  if (slashes !== "//" || /^file$/i.test(scheme)) return [`${scheme}:///${rest}`];
  const [, authority = "", path = "/flink/recovery"] = /^([^/]*)(\/.+)?/.exec(rest) ?? [];
  return findAddresses(authority).slice(0, 1)
    .map((address) => `${scheme}://${formatAddress(address)}${path}`);
}

// Older programs accept S3 keys in the URL, and these can contain slashes.
function containsCredentials(schemeText: string, rest: string): boolean {
  return /^\/\/[^/?#]*@/.test(rest) ||
    schemeText.startsWith("s3") && /^\/\/[^/]*:.*@/.test(rest);
}

function readAuthority(text: string, scheme: StorageScheme, authority: string): string {
  const quoted = JSON.stringify(text);
  switch (scheme) {
    case "file":
      if (authority === "" || authority === "localhost") return "";
      throw invalidValue(text, `${quoted} names the host ${authority}`);
    case "s3":
      if (/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(authority)) return authority;
      throw invalidValue(text, `${quoted} has no valid bucket; write s3://bucket/path`);
    default:
      // If the URL contains no NameNode, the one in Hadoop's configuration is used.
      return authority === "" ? "" : formatAddress(splitHostPort(authority));
  }
}

function storageUrl(scheme: StorageScheme, authority: string, rawPath: string): StorageLocation {
  const normal = posix.normalize(`/${rawPath}`);
  const path = normal.length > 1 ? normal.replace(/\/$/, "") : normal;
  return { scheme, url: `${scheme}://${authority}${path}`, path };
}
