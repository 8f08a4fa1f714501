import { basename } from "node:path";
import { exchange } from "../../src/net/http/client/client.ts";
import { addressingOf } from "../../src/state/storage/s3/addressing.ts";
import { sign } from "../../src/state/storage/s3/signing.ts";
import { freePort } from "../support/ports.ts";
import { TestProcess } from "../support/process.ts";
import { until } from "../support/until.ts";

/** The server that the environment variables describe. */
export interface S3Access {
  endpoint: string;
  region: string;
  accessKey: string;
  secretKey: string;
  sessionToken?: string;
}

const OWN_KEYS = { accessKey: "masterd-test", secretKey: "masterd-test-secret" };

/**
 * A real S3 server with its own bucket: the one at `MASTERD_TEST_S3_ENDPOINT`, with Amazon's
 * variables for region and keys, or the program `MASTERD_TEST_S3_PROGRAM` (MinIO or moto_server).
 */
export class RealS3 implements AsyncDisposable {
  readonly access: S3Access;
  readonly bucket = `masterd-test-${crypto.randomUUID()}`;
  readonly #program: string | undefined;
  readonly #process: TestProcess | undefined;
  readonly #directory: string | undefined;

  static async start(): Promise<RealS3> {
    const endpoint = Deno.env.get("MASTERD_TEST_S3_ENDPOINT");
    const server = endpoint ? new RealS3({ access: givenAccess(endpoint) }) : await startProgram();
    await until(() => server.#makeBucket(), (status) => status === 200, { limitMs: 60_000 });
    return server;
  }

  constructor({ access, program, process, directory }: {
    access: S3Access;
    program?: string;
    process?: TestProcess;
    directory?: string;
  }) {
    this.access = access;
    this.#program = program;
    this.#process = process;
    this.#directory = directory;
  }

  /** False if it accepts any key and signature, like moto. */
  get checksSignatures(): boolean {
    return this.#program !== "moto_server";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process?.kill();
    if (this.#directory !== undefined) await Deno.remove(this.#directory, { recursive: true });
  }

  async #makeBucket(): Promise<number> {
    const location = { scheme: "s3", url: `s3://${this.bucket}/`, path: "/" } as const;
    const { endpoint, region, sessionToken, ...keys } = this.access;
    const url = addressingOf(location, { endpoint, pathStyle: true }).url(region, {});
    const request = { method: "PUT", url };
    const headers = await sign(
      { ...request, headers: {} },
      { ...keys, sessionToken },
      { region, at: new Date(), keys: new Map() },
    );
    const { signal } = new AbortController();
    const answer = await exchange({ ...request, headers, timeoutMs: 5000, signal });
    await answer.text();
    return answer.status;
  }
}

function givenAccess(endpoint: string): S3Access {
  return {
    endpoint,
    region: Deno.env.get("AWS_REGION") ?? "us-east-1",
    accessKey: Deno.env.get("AWS_ACCESS_KEY_ID") ?? "",
    secretKey: Deno.env.get("AWS_SECRET_ACCESS_KEY") ?? "",
    sessionToken: Deno.env.get("AWS_SESSION_TOKEN"),
  };
}

async function startProgram(): Promise<RealS3> {
  const program = Deno.env.get("MASTERD_TEST_S3_PROGRAM");
  if (!program) {
    throw new Error("MASTERD_TEST_S3_PROGRAM is not set: run tools/test/run.sh");
  }
  const directory = await Deno.makeTempDir({ prefix: "masterd-s3-" });
  const port = freePort();
  const name = basename(program);
  const args = name === "minio"
    ? ["server", "--quiet", "--address", `127.0.0.1:${port}`, directory]
    : ["--host", "127.0.0.1", "--port", String(port)];
  const process = TestProcess.start(program, {
    args,
    cwd: directory,
    env: {
      MINIO_ROOT_USER: OWN_KEYS.accessKey,
      MINIO_ROOT_PASSWORD: OWN_KEYS.secretKey,
      MINIO_BROWSER: "off",
      MINIO_UPDATE: "off",
      MINIO_KMS_SECRET_KEY: `masterd:${new Uint8Array(32).toBase64()}`,
      HOME: directory,
    },
  });
  const access = { endpoint: `http://127.0.0.1:${port}`, region: "us-east-1", ...OWN_KEYS };
  return new RealS3({ access, program: name, process, directory });
}
