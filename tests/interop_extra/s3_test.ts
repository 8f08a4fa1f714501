/**
 * With MASTERD_TEST_S3_ENDPOINT, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, it uses that server instead of MinIO or
 * moto, and leaves a bucket masterd-test-UUID there.
 */
import assert from "node:assert/strict";
import { createLogger } from "../../src/base/log/logger.ts";
import type { S3Options } from "../../src/state/storage/options.ts";
import { openS3Storage, type S3Storage } from "../../src/state/storage/s3/s3_storage.ts";
import type { Bytes } from "../../src/state/storage/storage.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { digestOf, listed, manyPieces, pieces, textOf } from "../support/contents.ts";
import { checkStorageContract } from "../support/storage_contract.ts";
import { RealS3 } from "./s3_program.ts";

const MIB = 1024 * 1024;

const { signal } = new AbortController();
let server: RealS3;

Deno.test.beforeAll(async () => {
  server = await RealS3.start();
});

Deno.test.afterAll(async () => {
  await server[Symbol.asyncDispose]();
});

/**
 * Defines a test without Deno's resource checks, because the output of the server is read across
 * tests.
 */
function fact(name: string, act: (t: Deno.TestContext) => Promise<void>): void {
  Deno.test({ name, fn: act, sanitizeOps: false });
}

function open(options: Partial<S3Options> & { bucket?: string } = {}): S3Storage {
  const { bucket = server.bucket, ...s3 } = options;
  const url = `s3://${bucket}/flink/recovery/cluster`;
  return openS3Storage(
    { scheme: "s3", url, path: "/flink/recovery/cluster" },
    {
      timeoutMs: 30_000,
      logger: createLogger("test", { level: "error" }),
      s3: { pathStyle: true, ...server.access, ...s3 },
      hdfs: { nameNodes: [] },
    },
  );
}

/** Returns a unique directory name. */
function newDirectory(): string {
  return `state-${crypto.randomUUID()}`;
}

fact("the storage keeps the contract", async (t) => {
  await using storage = open();
  await checkStorageContract(t, storage);
});

fact("an existing name is rejected, for short and long blobs", async () => {
  await using storage = open();
  const name = `${newDirectory()}/job`;
  await storage.write(name, pieces("first"), { signal });
  await assert.rejects(storage.write(name, pieces("second"), { signal }), { kind: "exists" });
  await assert.rejects(storage.write(name, manyPieces(9, MIB), { signal }), { kind: "exists" });
  assert.equal(await textOf(storage.read(name, { signal })), "first");
});

fact("a long blob is uploaded in parts, even if a connection breaks", async () => {
  await using proxy = TcpProxy.start({ target: new URL(server.access.endpoint).host });
  await using storage = open({ endpoint: `http://${proxy.address}` });
  const name = `${newDirectory()}/long`;
  await storage.write(name, manyPieces(50 * 16 + 1, 65_536), { signal });
  let received = 0;
  let cuts = 0;
  async function* cut(content: Bytes): Bytes & AsyncGenerator<Uint8Array> {
    for await (const piece of content) {
      received += piece.length;
      yield piece;
      if (received > (cuts + 1) * 15 * MIB) {
        cuts += 1;
        proxy.cutConnections();
      }
    }
  }
  const content = cut(storage.read(name, { signal }));
  assert.equal(await digestOf(content), await digestOf(manyPieces(50 * 16 + 1, 65_536)));
  assert.equal(cuts, 3);
});

fact("parts left by a dead writer are found and deleted", async () => {
  await using storage = open();
  await using dead = open();
  const directory = newDirectory();
  const isGiven = Promise.withResolvers<void>();
  async function* hanging(): AsyncGenerator<Uint8Array> {
    yield* manyPieces(9, MIB);
    isGiven.resolve();
    await new Promise(() => {});
  }
  const stop = new AbortController();
  const writing = dead.write(`${directory}/long`, hanging(), { signal: stop.signal });
  await isGiven.promise;
  assert.deepEqual(await listed(storage, directory), []);
  assert.deepEqual(await storage.removeUnfinished(newDirectory(), { signal }), []);
  const found = [`${directory}/long`];
  assert.deepEqual(await storage.removeUnfinished(directory, { signal }), found);
  assert.deepEqual(await storage.removeUnfinished(directory, { signal }), []);
  stop.abort(new Error("enough"));
  await assert.rejects(writing, { message: "enough" });
});

fact("a listing of more than one page is complete", async () => {
  await using storage = open();
  const directory = newDirectory();
  const names = Array.from({ length: 1005 }, (_, index) => `blob.${index}`);
  for (let at = 0; at < names.length; at += 16) {
    await Promise.all(
      names.slice(at, at + 16).map((name) =>
        storage.write(`${directory}/${name}`, pieces("x"), { signal })
      ),
    );
  }
  assert.deepEqual(await listed(storage, directory), names.map((name) => `${name} 1`).sort());
});

fact("short and long blobs are written with server-side encryption", async () => {
  for (const algorithm of ["AES256", "aws:kms"] as const) {
    await using storage = open({ encryption: { algorithm } });
    for (const count of [1, 9]) {
      const name = `${newDirectory()}/job`;
      await storage.write(name, manyPieces(count, MIB), { signal });
      assert.equal(
        await digestOf(storage.read(name, { signal })),
        await digestOf(manyPieces(count, MIB)),
      );
    }
  }
});

fact("a missing bucket is reported", async () => {
  await using storage = open({ bucket: "masterd-no-such-bucket" });
  const failure = { kind: "misconfigured", message: /NoSuchBucket/ };
  await assert.rejects(storage.write("state-1/job", pieces("x"), { signal }), failure);
  await assert.rejects(listed(storage, "state-1"), failure);
});

fact("wrong keys are rejected", async () => {
  // A server that accepts any signature cannot be tested here.
  if (!server.checksSignatures) return;
  for (const keys of [{ accessKey: "unknown" }, { secretKey: "wrong" }]) {
    await using storage = open(keys);
    const writing = storage.write("state-1/job", pieces("x"), { signal });
    await assert.rejects(writing, { kind: "denied" });
  }
});
