import assert from "node:assert/strict";
import { isStorageError, type StorageErrorKind } from "../../../src/state/storage/errors.ts";
import type { PlainReply } from "../../support/plain_http_server.ts";
import { ACCESS_KEY, SECRET_KEY } from "../../support/s3_server.ts";
import { manyPieces, pieces } from "../../support/contents.ts";
import { error, first, S3Directory } from "../../support/s3_directory.ts";

const NAME = "state-1/job";
const KEY = `flink/cluster/${NAME}`;
const MIB = 1024 * 1024;

async function refused(
  directory: S3Directory,
  kind: StorageErrorKind,
  pattern: RegExp,
): Promise<void> {
  for (
    const act of [
      () => directory.write(NAME, pieces("x")),
      () => directory.read(NAME),
      () => directory.list("state-1"),
    ]
  ) {
    await assert.rejects(act(), (failure) => {
      assert.ok(isStorageError(failure, kind), String(failure));
      assert.match(failure.message, pattern);
      return true;
    });
  }
}

for (
  const [status, code] of [
    [500, "InternalError"],
    [503, "SlowDown"],
    [400, "RequestTimeout"],
  ] as const
) {
  Deno.test(`a request that fails with ${code} is retried`, async () => {
    await using directory = S3Directory.start();
    for (const operation of ["PutObject", "GetObject", "ListObjectsV2", "DeleteObject"]) {
      directory.server.intercept = first(operation, 2, () => error(status, code));
      if (operation === "PutObject") await directory.write(NAME, pieces("x"));
      if (operation === "GetObject") assert.equal(await directory.read(NAME), "x");
      if (operation === "ListObjectsV2") {
        assert.deepEqual(await directory.list("state-1"), ["job 1"]);
      }
      if (operation === "DeleteObject") await directory.storage.delete(NAME, directory);
      const count = directory.server.operations.filter((name) => name === operation).length;
      assert.equal(count, 3, operation);
    }
  });
}

Deno.test("a server that keeps failing is reported as unavailable after a few attempts", async () => {
  await using directory = S3Directory.start();
  directory.server.intercept = ({ operation }) =>
    operation === "PutObject" ? error(503, "SlowDown") : undefined;
  await assert.rejects(directory.write(NAME, pieces("x")), {
    kind: "unavailable",
    message: `Cannot write ${NAME}: the server answered 503 SlowDown: Because.`,
  });
  assert.equal(directory.server.operations.filter((name) => name === "PutObject").length, 4);
});

Deno.test("an unreachable server is reported as unavailable", async () => {
  await using directory = S3Directory.start();
  await directory.server.stop();
  await refused(directory, "unavailable", /^Cannot \w+ .*http:\/\/127\.0\.0\.1:\d+\/.*refused/);
});

Deno.test("a server that does not answer causes a timeout", async () => {
  await using directory = S3Directory.start({ timeoutMs: 60 });
  directory.server.intercept = () => "silence";
  await refused(directory, "timeout", /no progress for 60 ms/);
});

Deno.test("permanent errors are not retried", async () => {
  const cases: [number, string, StorageErrorKind][] = [
    [403, "AccessDenied", "denied"],
    [403, "ExpiredToken", "denied"],
    [400, "ExpiredToken", "denied"],
    [404, "NoSuchBucket", "misconfigured"],
    [400, "InvalidBucketName", "misconfigured"],
    [507, "XMinioStorageFull", "full"],
    [403, "QuotaExceeded", "full"],
    [400, "InvalidRequest", "failed"],
    [405, "MethodNotAllowed", "failed"],
  ];
  for (const [status, code, kind] of cases) {
    await using directory = S3Directory.start();
    directory.server.intercept = () => error(status, code);
    await refused(directory, kind, new RegExp(`the server answered ${status} ${code}: Because`));
    assert.equal(directory.server.calls.length, 3, code);
  }
});

Deno.test("errors without a document contain the status", async () => {
  await using directory = S3Directory.start();
  for (const body of ["", "<html><p>no<br></html>", "x".repeat(1_000_000)]) {
    directory.server.intercept = () => ({ status: 403, body });
    await refused(directory, "denied", /the server answered 403 without a code$/);
  }
});

Deno.test("wrong keys and secrets are reported as denied, and never shown", async () => {
  for (const s3 of [{ accessKey: "UNKNOWN" }, { secretKey: "hidden-secret" }]) {
    await using directory = S3Directory.start({ s3 });
    await refused(directory, "denied", /(InvalidAccessKeyId|SignatureDoesNotMatch)(?!.*hidden)/);
  }
});

Deno.test("a session token that a server repeats is not shown", async () => {
  await using directory = S3Directory.start({ s3: { sessionToken: "hidden-token" } });
  const body = "<Error><Code>InvalidToken</Code><Message>Bad hidden-token\n\tx</Message></Error>";
  directory.server.intercept = () => ({ status: 400, body });
  await refused(directory, "denied", /InvalidToken: Bad \*{6} x$/);
});

Deno.test("data corrupted in transit is detected by the server and sent again", async () => {
  await using directory = S3Directory.start();
  let flips = 1;
  directory.server.damage = (body) => {
    if (body.length > 0 && flips-- > 0) body[0]! ^= 1;
    return body;
  };
  await directory.write(NAME, pieces("content"));
  assert.equal(await directory.read(NAME), "content");
  flips = 1000;
  await assert.rejects(directory.write("state-1/other", pieces("content")), {
    kind: "failed",
    message: /BadDigest/,
  });
  flips = 1;
  await directory.write("state-1/long", manyPieces(9, MIB));
  assert.equal(directory.server.contents.objects.get("flink/cluster/state-1/long")?.bytes[0], 0);
});

Deno.test("an interrupted read resumes where it stopped", async () => {
  await using directory = S3Directory.start();
  const text = Array.from({ length: 50_000 }, (_, index) => String(index)).join(" ");
  await directory.write(NAME, pieces(text));
  for (const isWhole of [false, true]) {
    let cuts = 0;
    directory.server.intercept = async (_, act) => {
      const { bytes: body, tag } = directory.server.contents.objects.get(KEY)!;
      const reply = isWhole ? { status: 200, headers: { etag: tag }, body } : await act();
      if (cuts++ === 3 || typeof reply === "string") return reply;
      return { ...reply, cutAfter: 70_000 * (isWhole ? cuts : 1) };
    };
    assert.equal(await directory.read(NAME), text);
  }
  const ranges = directory.server.calls.map(({ headers }) => headers.get("range"));
  assert.deepEqual(ranges.slice(1, 5), [null, "bytes=70000-", "bytes=140000-", "bytes=210000-"]);
});

Deno.test("an interrupted read fails if the object was changed meanwhile", async () => {
  await using directory = S3Directory.start();
  await directory.write(NAME, pieces("x".repeat(1000)));
  directory.server.intercept = first("GetObject", 1, async (_, act) => {
    const reply = await act();
    directory.server.contents.objects.get(KEY)!.tag = '"other"';
    return typeof reply === "string" ? reply : { ...reply, cutAfter: 500 };
  });
  await assert.rejects(directory.read(NAME), {
    kind: "failed",
    message: /changed during the transfer/,
  });
});

Deno.test("a read that is interrupted repeatedly without progress fails", async () => {
  await using directory = S3Directory.start();
  await directory.write(NAME, pieces("x".repeat(1000)));
  directory.server.intercept = async ({ operation, headers }, act) => {
    const reply = await act();
    if (operation !== "GetObject" || typeof reply === "string") return reply;
    return { ...reply, cutAfter: headers.has("range") ? 0 : 500 };
  };
  await assert.rejects(directory.read(NAME), { kind: "unavailable", message: /too early/ });
});

Deno.test("a wrong region is corrected if the server names the right one", async () => {
  await using directory = S3Directory.start({ region: "eu-central-1" });
  await directory.write(NAME, pieces("x"));
  assert.equal(await directory.read(NAME), "x");
  assert.equal(directory.server.calls.length, 3);
  assert.match(
    directory.log.lines.join(""),
    /^\S+ \S+ WARN .*bucket is in another region.*eu-central-1\n$/,
  );
});

Deno.test("redirects to another region are reported, not followed", async () => {
  await using directory = S3Directory.start();
  directory.server.intercept = () =>
    error(301, "PermanentRedirect", { "x-amz-bucket-region": "eu-west-3" });
  await refused(
    directory,
    "misconfigured",
    /301 PermanentRedirect: Because\. \(the bucket is in region eu-west-3: s3\.endpoint\.region/,
  );
  directory.server.intercept = () =>
    error(307, "TemporaryRedirect", { location: "http://127.0.0.1:1/" });
  await refused(
    directory,
    "misconfigured",
    /307 TemporaryRedirect: Because\. \(it points to http:\/\/127/,
  );
});

Deno.test("a wrong local clock is corrected by the server's time", async () => {
  const now = () => Date.now() + 3_600_000;
  await using directory = S3Directory.start({ now });
  await directory.write(NAME, pieces("x"));
  assert.equal(await directory.read(NAME), "x");
  assert.deepEqual(directory.server.operations, ["PutObject", "PutObject", "GetObject"]);
  assert.match(
    directory.log.lines.join(""),
    /WARN .*clock of this host differs from that of the storage/,
  );
});

Deno.test("an error reports the clock difference if the server rejects even its own time", async () => {
  await using directory = S3Directory.start();
  const date = new Date(Date.now() + 7_200_000).toUTCString();
  directory.server.intercept = () => error(403, "RequestTimeTooSkewed", { date });
  await refused(directory, "denied", /the clock of this host is 7\d\d\d s behind the server's/);
});

Deno.test("invalid listings fail instead of being requested again", async () => {
  const list = (content: string) => ({ status: 200, body: `<L>${content}</L>` });
  for (
    const reply of [
      { status: 200, body: "no list" },
      { status: 200, body: "" },
      list("<IsTruncated>true</IsTruncated>"),
      list("<IsTruncated>true</IsTruncated><NextContinuationToken>1</NextContinuationToken>"),
      list("<Contents><Key>other/key</Key><Size>1</Size></Contents>"),
      list(`<Contents><Key>flink/cluster/state-1/x</Key><Size>many</Size></Contents>`),
      list("<Contents><Size>1</Size></Contents>"),
      list("<EncodingType>url</EncodingType><Contents><Key>%zz</Key><Size>1</Size></Contents>"),
    ]
  ) {
    await using directory = S3Directory.start();
    directory.server.intercept = () => reply;
    await assert.rejects(directory.list("state-1"), {
      kind: "failed",
      message: /sent an invalid answer/,
    });
    assert.ok(directory.server.calls.length <= 2);
  }
});

Deno.test("no message, log line or URL shows a secret", async () => {
  await using directory = S3Directory.start({
    timeoutMs: 60,
    s3: { sessionToken: "hidden-token" },
  });
  const replies: PlainReply[] = [
    "silence",
    "hang-up",
    error(500, "InternalError"),
    error(403, "x"),
  ];
  for (const reply of replies) {
    directory.server.intercept = () => reply;
    const failure = await directory.write(NAME, pieces("x")).catch((error) => error);
    const shown = Deno.inspect(failure, { depth: 10 }) + directory.storage.url +
      directory.log.lines.join("");
    for (const secret of [SECRET_KEY, "hidden-token", ACCESS_KEY]) {
      assert.ok(!shown.includes(secret));
    }
  }
});

Deno.test("the answers of a proxy prove nothing about objects, buckets or space", async () => {
  await Promise.all([404, 507, 302].map(async (status) => {
    await using directory = S3Directory.start();
    directory.server.intercept = () => ({ status, body: "page not found" });
    await refused(directory, "unavailable", new RegExp(`answered ${status} without a code`));
    await assert.rejects(directory.storage.delete(NAME, directory), { kind: "unavailable" });
  }));
});

Deno.test("another document with status 200 is no empty listing", async () => {
  await using directory = S3Directory.start();
  directory.server.intercept = () => ({ status: 200, body: "<ListAllMyBucketsResult/>" });
  await assert.rejects(directory.list("state-1"), { kind: "failed" });
  await assert.rejects(directory.storage.removeUnfinished("state-1", directory), {
    kind: "failed",
  });
  directory.server.intercept = () => error(200, "AccessDenied");
  await assert.rejects(directory.list("state-1"), /AccessDenied/);
});

Deno.test("a page with status 200 does not acknowledge a write", async () => {
  await using directory = S3Directory.start();
  const page = () => ({ status: 200, body: "<html><body>Back soon</body></html>" });
  directory.server.intercept = first("PutObject", 1, page);
  await directory.write(NAME, pieces("x"));
  directory.server.intercept = first("CompleteMultipartUpload", 1, page);
  await directory.write("state-1/long", manyPieces(9, MIB));
  assert.deepEqual(directory.keys, [KEY, "flink/cluster/state-1/long"]);
});
