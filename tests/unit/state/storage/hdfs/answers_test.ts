import assert from "node:assert/strict";
import {
  parseBoolean,
  parseLength,
  parseListing,
  parseListingPage,
  redirectOf,
  UnexpectedAnswer,
} from "../../../../../src/state/storage/hdfs/answers.ts";
import type { HttpAnswer } from "../../../../../src/net/http/client/client.ts";

const FILE = { pathSuffix: "a", length: 3, type: "FILE" };

function redirect(location: string | undefined, from = "http://nn:9870/webhdfs/v1/x?op=OPEN") {
  const answer = {
    status: 307,
    headers: new Headers(location === undefined ? {} : { location }),
    discard() {},
  } as HttpAnswer;
  return redirectOf(answer, new URL(from))?.href;
}

Deno.test("parseListing() returns files, and skips directories, the file itself and invalid entries", () => {
  const statuses = [
    FILE,
    { ...FILE, type: "DIRECTORY" },
    { ...FILE, pathSuffix: "" },
    { ...FILE, length: -1 },
    { ...FILE, pathSuffix: 5 },
    null,
  ];
  assert.deepEqual(parseListing({ FileStatuses: { FileStatus: statuses } }), [
    { name: "a", length: 3 },
  ]);
});

Deno.test("parseListingPage() continues after the last entry of any type if more remain", () => {
  const page = (remainingEntries: number) => ({
    DirectoryListing: {
      partialListing: {
        FileStatuses: { FileStatus: [FILE, { ...FILE, pathSuffix: "b", type: "DIRECTORY" }] },
      },
      remainingEntries,
    },
  });
  assert.equal(parseListingPage(page(5)).continueAfter, "b");
  assert.equal(parseListingPage(page(0)).continueAfter, undefined);
});

Deno.test("the parsers refuse an invalid answer, and quote its beginning", () => {
  const parsers = [parseBoolean, parseLength, parseListing, parseListingPage];
  for (const parse of parsers) {
    for (const json of [null, 5, [], {}, { FileStatus: { length: "3" } }]) {
      assert.throws(() => parse(json), UnexpectedAnswer);
    }
    const long = { text: "x".repeat(1000) };
    assert.throws(() => parse(long), (error: Error) => error.message.length < 200);
  }
});

Deno.test("redirectOf() returns the target, even if it is relative", () => {
  assert.equal(redirect("http://dn:9864/x?a=b"), "http://dn:9864/x?a=b");
  assert.equal(redirect("/webhdfs/v1/x?data=true"), "http://nn:9870/webhdfs/v1/x?data=true");
  assert.equal(redirect("https://dn:9865/x"), "https://dn:9865/x");
});

Deno.test("redirectOf() refuses a missing target, other protocols and a downgrade to HTTP, and shows no query", () => {
  const from = "https://nn:9871/x";
  for (
    const location of ["ftp://dn/x?delegation=SECRET", "file:///etc/passwd", "http://[", undefined]
  ) {
    assert.throws(() => redirect(location), (error: Error) => {
      return error instanceof UnexpectedAnswer && !error.message.includes("SECRET");
    });
  }
  assert.throws(() => redirect("http://dn:9864/x", from), /never from HTTPS to HTTP/);
});
