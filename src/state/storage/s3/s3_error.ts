import { StorageError, type StorageErrorKind } from "../errors.ts";
import type { HttpAnswer } from "../../../net/http/client/client.ts";
import { parseXml, type XmlElement, XmlError } from "../xml.ts";

const MAX_SHOWN = 300;

/** An error answer of the server. */
export class S3Error extends StorageError {
  readonly status: number;
  /** Error code of S3, such as `NoSuchKey`, or `without a code`. */
  readonly code: string;
  /** Region of the bucket, if the server sent it. */
  readonly region: string | undefined;
  /** Time on the server's clock. */
  readonly date: Date | undefined;

  constructor(act: string, { status, code, text, region, date }: ErrorFacts) {
    const said = text === "" ? "" : `: ${text}`;
    super(kindOf(status, code), `Cannot ${act}: the server answered ${status} ${code}${said}`);
    this.status = status;
    this.code = code;
    this.region = region;
    this.date = date;
  }
}

interface ErrorFacts extends Pick<S3Error, "status" | "code" | "region" | "date"> {
  text: string;
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html; the last ones are MinIO's and Ceph's.
const KINDS: Readonly<Record<string, StorageErrorKind>> = {
  NoSuchKey: "not-found",
  NoSuchBucket: "misconfigured",
  InvalidBucketName: "misconfigured",
  PermanentRedirect: "misconfigured",
  TemporaryRedirect: "misconfigured",
  AuthorizationHeaderMalformed: "misconfigured",
  ExpiredToken: "denied",
  InvalidToken: "denied",
  PreconditionFailed: "exists",
  RequestTimeout: "timeout",
  QuotaExceeded: "full",
  XMinioStorageFull: "full",
  XAmzBucketQuotaExceeded: "full",
  XMinioAdminBucketQuotaExceeded: "full",
};

function kindOf(status: number, code: string): StorageErrorKind {
  const kind = Object.hasOwn(KINDS, code) ? KINDS[code] : undefined;
  if (kind !== undefined) return kind;
  switch (status) {
    case 401:
    case 403:
      return "denied";
    case 404:
      return "not-found";
    case 412:
      return "exists";
    case 507:
      return "full";
    case 301:
    case 302:
    case 307:
    case 308:
      return "misconfigured";
    default:
      return status >= 500 && status !== 501 || status === 429 ? "unavailable" : "failed";
  }
}

/** True for transient errors, including a body that was damaged in transit. */
export function isRetriable(error: unknown): boolean {
  if (!(error instanceof StorageError)) return false;
  if (error instanceof S3Error && RETRIABLE_CODES.has(error.code)) return true;
  return error.kind === "unavailable" || error.kind === "timeout";
}

const RETRIABLE_CODES: ReadonlySet<string> = new Set([
  "BadDigest",
  "ConditionalRequestConflict",
  "OperationAborted",
  "XAmzContentSHA256Mismatch",
]);

/** Converts an error answer. `nowMs` is this host's time; `hide` removes secrets from a text. */
export async function readError(
  act: string,
  answer: HttpAnswer,
  { nowMs, hide }: { nowMs: number; hide: (text: string) => string },
): Promise<S3Error> {
  const { status, headers } = answer;
  const element = errorIn(await answer.text());
  const region = headers.get("x-amz-bucket-region") ?? element?.textOf("Region");
  const code = shown(element?.textOf("Code")) || "without a code";
  const date = dateIn(headers);
  const text = shown(hide(element?.textOf("Message") ?? ""));
  const location = URL.parse(headers.get("location") ?? "")?.origin;
  const hint = hintOf({ status, code, region, location, date, nowMs });
  return new S3Error(act, { status, code, text: `${text}${hint}`, region, date });
}

/** Converts an error in the body of an answer with status 200. */
export function errorInBody(act: string, element: XmlElement): S3Error {
  const code = shown(element.textOf("Code")) || "without a code";
  const text = shown(element.textOf("Message"));
  return new S3Error(act, { status: 500, code, text, region: undefined, date: undefined });
}

function hintOf(
  { status, code, region, location, date, nowMs }: Omit<ErrorFacts, "text"> & {
    location: string | undefined;
    nowMs: number;
  },
): string {
  if (code === "ExpiredToken") {
    return " (keep temporary credentials up to date in masterd.storage.s3.credentials-file)";
  }
  if (code === "RequestTimeTooSkewed" && date !== undefined) {
    const seconds = Math.round((nowMs - date.getTime()) / 1000);
    return ` (the clock of this host is ${Math.abs(seconds)} s ${
      seconds < 0 ? "behind" : "ahead of"
    } the server's)`;
  }
  if (region === undefined || ![301, 307, 400].includes(status)) {
    return location === undefined ? "" : ` (it points to ${shown(location)})`;
  }
  return ` (the bucket is in region ${
    shown(region)
  }: s3.endpoint.region and s3.endpoint must match it)`;
}

/** Returns the root element if the text is an error document. */
export function errorIn(text: string): XmlElement | undefined {
  try {
    const root = parseXml(text);
    return root.name === "Error" ? root : undefined;
  } catch (error) {
    if (!(error instanceof XmlError)) throw error;
    return undefined;
  }
}

function dateIn(headers: Headers): Date | undefined {
  const date = new Date(headers.get("date") ?? "");
  return Number.isNaN(date.getTime()) ? undefined : date;
}

// Text of the server may be long, and may contain line breaks that would forge log lines.
function shown(text: string | undefined): string {
  // deno-lint-ignore no-control-regex
  return (text ?? "").replace(/[\u0000-\u001f\u007f]+/g, " ").trim().slice(0, MAX_SHOWN);
}
