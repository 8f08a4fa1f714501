import assert from "node:assert/strict";
import type { StorageErrorKind } from "../../../../../src/state/storage/errors.ts";
import {
  classifyError,
  parseRemoteException,
} from "../../../../../src/state/storage/hdfs/answers.ts";

function answer(exception: string, message = "why"): string {
  return JSON.stringify({ RemoteException: { exception, javaClassName: "x", message } });
}

function judge(status: number, text: string, headers: Record<string, string> = {}) {
  return classifyError(status, new Headers(headers), text);
}

const KINDS: [exception: string, kind: StorageErrorKind][] = [
  ["FileNotFoundException", "not-found"],
  ["FileAlreadyExistsException", "exists"],
  ["AccessControlException", "denied"],
  ["SecurityException", "denied"],
  ["NSQuotaExceededException", "full"],
  ["DSQuotaExceededException", "full"],
  ["QuotaByStorageTypeExceededException", "full"],
  ["SafeModeException", "read-only"],
  ["ParentNotDirectoryException", "failed"],
  ["constructor", "failed"],
];

for (const [exception, kind] of KINDS) {
  Deno.test(`classifyError() returns ${kind} for ${exception}`, () => {
    const failure = judge(403, answer(exception));
    assert.deepEqual(failure, {
      kind: "failed",
      error: kind,
      detail: `${exception}: why`,
      exception,
    });
  });
}

Deno.test("classifyError() selects the next name node on standby, without an effect so far", () => {
  for (const exception of ["StandbyException", "RetriableException"]) {
    assert.deepEqual(judge(403, answer(exception)), {
      kind: "not-serving",
      detail: `${exception}: why`,
      isCertain: true,
    });
  }
});

Deno.test("classifyError() treats 502, 503 and 504 of a proxy as an unavailable name node", () => {
  for (const status of [502, 503, 504]) {
    assert.deepEqual(judge(status, "<html><title>Bad\nGateway</title>"), {
      kind: "not-serving",
      detail: `HTTP ${status} Bad`,
      isCertain: false,
    });
  }
});

Deno.test("classifyError() tells full data nodes from dead ones", () => {
  for (
    const [running, excluded, kind] of [
      [2, 0, "full"],
      [2, "no", "full"],
      [2, 2, "unavailable"],
      [0, 0, "unavailable"],
    ]
  ) {
    const message = "File /x could only be written to 0 of the 1 minReplication nodes. There are " +
      `${running} datanode(s) running and ${excluded} node(s) are excluded in this operation.`;
    assert.equal((judge(403, answer("IOException", message)) as { error: string }).error, kind);
  }
});

Deno.test("classifyError() reports that Kerberos is required, and the alternative", () => {
  for (const text of ["<html>Authentication required</html>", answer("AuthenticationException")]) {
    const failure = judge(401, text, { "WWW-Authenticate": "Negotiate" });
    assert.equal(failure.kind === "failed" && failure.error, "denied");
    assert.match(
      failure.detail,
      /Kerberos ticket \(security.kerberos.login.keytab\) or delegation token/,
    );
  }
});

Deno.test("classifyError() reports an address without WebHDFS as unavailable", () => {
  const failure = judge(404, "<html><title>Error 404 Not Found</title></html>");
  assert.deepEqual(failure, {
    kind: "failed",
    error: "unavailable",
    detail: "HTTP 404 Error 404 Not Found; this is not a WebHDFS server",
  });
});

Deno.test("classifyError() reports 401 and 403 without a document as denied", () => {
  for (const status of [401, 403]) {
    assert.deepEqual(judge(status, ""), {
      kind: "failed",
      error: "denied",
      detail: `HTTP ${status}`,
    });
  }
});

Deno.test("parseRemoteException() returns the first line of a message, with a limited length", () => {
  const trace = "no\n\tat org.apache.hadoop.A.b(A.java:1)";
  assert.equal(parseRemoteException(answer("E", trace))?.message, "no");
  assert.equal(parseRemoteException(answer("E", "x".repeat(10_000)))?.message.length, 301);
  assert.equal(parseRemoteException(answer("org.x.Outer$Inner"))?.exception, "Inner");
});

Deno.test("parseRemoteException() returns nothing for other documents", () => {
  for (const text of ["", "{", "null", "[]", "{}", '{"RemoteException":null}', "<html>"]) {
    assert.equal(parseRemoteException(text), undefined);
  }
  assert.deepEqual(parseRemoteException('{"RemoteException":{}}'), {
    exception: "unknown exception",
    message: "",
  });
});
