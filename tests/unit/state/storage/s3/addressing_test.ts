import assert from "node:assert/strict";
import type { S3Options } from "../../../../../src/state/storage/options.ts";
import { addressingOf } from "../../../../../src/state/storage/s3/addressing.ts";

function urlOf(
  options: Partial<S3Options>,
  { bucket = "bucket", key = "a/b", region = "eu-west-1" } = {},
) {
  const location = { scheme: "s3" as const, url: `s3://${bucket}/x`, path: "/x" };
  const addressing = addressingOf(location, { pathStyle: false, ...options });
  return addressing.url(region, { key }).href;
}

Deno.test("addressingOf() puts the bucket into the host name, or into the path if configured", () => {
  const endpoint = "http://minio.example:9000";
  assert.equal(urlOf({ endpoint }), "http://bucket.minio.example:9000/a/b");
  assert.equal(urlOf({ endpoint, pathStyle: true }), "http://minio.example:9000/bucket/a/b");
});

Deno.test("addressingOf() derives the endpoint from the region", () => {
  assert.equal(urlOf({}), "https://bucket.s3.eu-west-1.amazonaws.com/a/b");
  assert.equal(
    urlOf({}, { region: "cn-north-1" }),
    "https://bucket.s3.cn-north-1.amazonaws.com.cn/a/b",
  );
});

Deno.test("addressingOf() puts the bucket into the path if it cannot be part of a host name", () => {
  for (
    const [endpoint, bucket, expected] of [
      ["http://127.0.0.1:9000", "bucket", "http://127.0.0.1:9000/bucket/a/b"],
      ["http://[::1]:9000", "bucket", "http://[::1]:9000/bucket/a/b"],
      ["http://localhost", "bucket", "http://localhost/bucket/a/b"],
      ["https://host", "with.dots", "https://host/with.dots/a/b"],
      ["https://host", "Old_Bucket", "https://host/Old_Bucket/a/b"],
    ] as const
  ) assert.equal(urlOf({ endpoint }, { bucket }), expected);
});

Deno.test("addressingOf() accepts endpoints without a scheme, and with a path", () => {
  assert.equal(urlOf({ endpoint: "host:444" }), "https://bucket.host:444/a/b");
  assert.equal(urlOf({ endpoint: "http://host/base/" }), "http://bucket.host/base/a/b");
  assert.equal(
    urlOf({ endpoint: "http://host/base/", pathStyle: true }),
    "http://host/base/bucket/a/b",
  );
});

Deno.test("addressingOf() percent-encodes keys and queries by RFC 3986", () => {
  const key = "a b/+!'()*~ä/%";
  assert.equal(
    urlOf({ endpoint: "http://host" }, { key }),
    "http://bucket.host/a%20b/%2B%21%27%28%29%2A~%C3%A4/%25",
  );
  const location = { scheme: "s3" as const, url: "s3://bucket/", path: "/" };
  const addressing = addressingOf(location, { pathStyle: true, endpoint: "http://host" });
  assert.equal(
    addressing.url("us-east-1", { query: { uploads: "", prefix: "a/b c+'" } }).href,
    "http://host/bucket?uploads=&prefix=a%2Fb%20c%2B%27",
  );
});

Deno.test("addressingOf() refuses invalid endpoints, and shows no password", () => {
  for (
    const endpoint of ["", "ftp://host", "http://me:secret@host", "http://host?x=secret", "::"]
  ) {
    assert.throws(() => urlOf({ endpoint }), (error: Error) => {
      assert.match(error.message, /s3\.endpoint/);
      assert.doesNotMatch(error.message, /secret/);
      return true;
    }, endpoint);
  }
});

Deno.test("addressingOf() knows Amazon's European, FIPS and central endpoints", () => {
  assert.equal(
    urlOf({}, { region: "eusc-de-east-1" }),
    "https://bucket.s3.eusc-de-east-1.amazonaws.eu/a/b",
  );
  assert.equal(urlOf({ isFips: true }), "https://bucket.s3-fips.eu-west-1.amazonaws.com/a/b");
  assert.equal(urlOf({ endpoint: "s3.amazonaws.com" }), urlOf({}));
});

Deno.test("addressingOf() takes the region from an endpoint of Amazon", () => {
  const location = { scheme: "s3" as const, url: "s3://bucket/", path: "/" };
  const regions = {
    "s3.eusc-de-east-1.amazonaws.eu": "eusc-de-east-1",
    "s3-us-gov-west-1.amazonaws.com": "us-gov-west-1",
    "s3-fips.dualstack.us-east-2.amazonaws.com": "us-east-2",
    "bucket.vpce-1a2b.s3.us-west-2.vpce.amazonaws.com": "us-west-2",
    "s3-external-1.amazonaws.com": "us-east-1",
    "s3.eu-west-1.example": "us-east-1",
  };
  for (const [endpoint, region] of Object.entries(regions)) {
    assert.equal(addressingOf(location, { endpoint, pathStyle: false }).region, region);
  }
});
