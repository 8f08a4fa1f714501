import { isIP } from "node:net";
import { StorageError } from "../errors.ts";
import type { S3Options, StorageLocation } from "../options.ts";

const DEFAULT_REGION = "us-east-1";
const CENTRAL_ENDPOINT = "https://s3.amazonaws.com/";

/** The region in regional, dual-stack, FIPS and PrivateLink endpoints of Amazon. */
const ENDPOINT_REGION =
  /(?:^|\.)s3(?:-fips)?[.-](?:dualstack\.)?([a-z]+(?:-[a-z]+)+-\d+)\.(?:vpce\.)?amazonaws\.(?:com|com\.cn|eu)$/;

/** Builds the URLs of a bucket. */
export interface Addressing {
  /** The region to try first. */
  readonly region: string;
  /** Returns the URL of the bucket, or of the object with this key. */
  url(region: string, options: { key?: string; query?: Readonly<Record<string, string>> }): URL;
}

/**
 * Reads bucket and endpoint. The bucket is part of the host name, unless path-style URLs are
 * configured or necessary: for IP addresses, `localhost`, and bucket names that are not valid in a
 * host name.
 * @throws {StorageError} `misconfigured`
 */
export function addressingOf(location: StorageLocation, options: S3Options): Addressing {
  const bucket = /^[a-z0-9]+:\/\/([^/?#@:]+)/i.exec(location.url)?.[1];
  if (bucket === undefined) {
    throw new StorageError("misconfigured", `${location.url} contains no bucket`);
  }
  const given = options.endpoint === undefined ? undefined : parseEndpoint(options.endpoint);
  const endpointOf = (region: string) => {
    // As in Hadoop, the central endpoint stands for that of the bucket's region.
    const isReplaced = given?.href === CENTRAL_ENDPOINT &&
      (region !== DEFAULT_REGION || options.isFips);
    return given === undefined || isReplaced ? amazonEndpoint(region, options) : given;
  };
  return {
    region: ENDPOINT_REGION.exec(given?.hostname ?? "")?.[1] ?? (options.region || DEFAULT_REGION),
    url(region, { key, query = {} }) {
      const url = new URL(endpointOf(region));
      const base = url.pathname.replace(/\/$/, "");
      const isPathStyle = options.pathStyle || !isHostLabel(bucket) ||
        hasNoSubdomains(url.hostname);
      if (!isPathStyle) url.hostname = `${bucket}.${url.hostname}`;
      const path = isPathStyle ? `${base}/${encode(bucket)}` : base;
      url.pathname = key === undefined ? path || "/" : `${path}/${encodePath(key)}`;
      url.search = Object.entries(query).map((pair) => pair.map(encode).join("=")).join("&");
      return url;
    },
  };
}

function parseEndpoint(endpoint: string): URL {
  const url = URL.parse(/^[a-z]+:\/\//i.test(endpoint) ? endpoint : `https://${endpoint}`);
  const isUsable = url !== null && /^https?:$/.test(url.protocol) && url.username === "" &&
    url.password === "" && url.search === "" && url.hash === "";
  // The message omits the endpoint, because it may contain a password.
  if (!isUsable) {
    throw new StorageError("misconfigured", "s3.endpoint is not a URL like http://host:9000");
  }
  return url;
}

function amazonEndpoint(region: string, { isFips }: S3Options): string {
  const domain = region.startsWith("cn-") ? "com.cn" : region.startsWith("eusc-") ? "eu" : "com";
  return `https://${isFips ? "s3-fips" : "s3"}.${region}.amazonaws.${domain}`;
}

function isHostLabel(bucket: string): boolean {
  return /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(bucket);
}

function hasNoSubdomains(hostname: string): boolean {
  return hostname === "localhost" || isIP(hostname.replace(/^\[|\]$/g, "")) !== 0;
}

/** Percent-encodes all but the unreserved characters of RFC 3986, as the signature requires. */
function encode(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function encodePath(path: string): string {
  return path.split("/").map(encode).join("/");
}
