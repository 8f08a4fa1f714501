// A job queue that loses no acknowledged job. README.md describes its API.
// Usage: node master.mjs [--host ADDRESS] [--port PORT] [--log FILE]
import { appendFileSync, mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";

const MAX_JOB_BYTES = 4096;
const STATE_TIMEOUT_MS = 30_000;
/** A job that is not completed in this time is given to another worker. */
const CLAIM_MS = 10_000;

const { values: options } = parseArgs({
  options: {
    host: { type: "string" },
    port: { type: "string", default: "7000" },
    log: { type: "string" },
  },
});

/** A hot standby receives the variables of a leader on its standard input, then an empty line. */
async function waitForActivation() {
  for await (const line of createInterface({ input: process.stdin })) {
    if (line === "") return;
    const [name, value] = line.split(/=(.*)/);
    process.env[name] = value;
  }
  throw new Error("The input ended without an activation");
}

/** Like `masterd state get jobs` and `masterd state put jobs`, without starting a process. */
async function callState(method, { body, headers } = {}) {
  const token = readFileSync(process.env.MASTERD_STATE_TOKEN_FILE, "utf8").trim();
  const response = await fetch(`${process.env.MASTERD_STATE_URL}/jobs`, {
    method,
    body,
    headers: { ...headers, authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(STATE_TIMEOUT_MS),
  });
  const { ok, status } = response;
  return { ok, status, version: response.headers.get("etag"), body: await response.text() };
}

class Queue {
  /** Text by ID. Contains only changes that are stored. */
  jobs = new Map();
  #claimedUntil = new Map();
  #version = null;
  #changes = [];
  #lastWrite = Promise.resolve();

  async load() {
    const { ok, status, version, body } = await callState("GET");
    if (!ok && status !== 404) throw new Error(`Cannot load the jobs: ${body}`);
    this.jobs = new Map(ok ? JSON.parse(body) : []);
    this.#version = version;
  }

  /** Resolves when the change is stored. Changes that arrive during a write share the next one. */
  change(apply) {
    this.#changes.push(apply);
    if (this.#changes.length === 1) {
      this.#lastWrite = this.#lastWrite.catch(() => {}).then(() => this.#write());
    }
    return this.#lastWrite;
  }

  /** Claims are not stored, so a job can run again after a failover. */
  claim() {
    for (const [id, text] of this.jobs) {
      if (this.#claimedUntil.get(id) > performance.now()) continue;
      this.#claimedUntil.set(id, performance.now() + CLAIM_MS);
      return { id, text };
    }
    return null;
  }

  async complete(id) {
    await this.change((jobs) => jobs.delete(id));
    this.#claimedUntil.delete(id);
  }

  async #write() {
    const jobs = new Map(this.jobs);
    for (const apply of this.#changes.splice(0)) apply(jobs);
    // The condition keeps a write that timed out from replacing a later one.
    const { ok, status, version, body } = await callState("PUT", {
      body: JSON.stringify([...jobs]),
      headers: this.#version === null ? { "if-none-match": "*" } : { "if-match": this.#version },
    });
    if (status === 404 || status === 412) await this.load();
    if (!ok) throw new Error(`Cannot store the jobs: ${body}`);
    this.jobs = jobs;
    this.#version = version;
  }
}

/** Returns the status and the body of the response. */
async function answer(queue, request) {
  const id = /^\/jobs\/([\w.-]{1,100})$/.exec(request.url)?.[1];
  switch (`${request.method} ${id === undefined ? request.url : "job"}`) {
    case "GET /jobs":
      return [200, { jobs: Object.fromEntries(queue.jobs) }];
    case "PUT job": {
      const { "content-length": length, "transfer-encoding": encoding } = request.headers;
      if (encoding !== undefined) return [411, { error: "Send a Content-Length" }];
      if (length > MAX_JOB_BYTES) return [413, { error: `The limit is ${MAX_JOB_BYTES} bytes` }];
      const job = await text(request);
      await queue.change((jobs) => jobs.set(id, job));
      return [200, { stored: id }];
    }
    case "POST /claim":
      return [200, { job: queue.claim() }];
    case "DELETE job":
      // An ordinary file, which masterd.jobmanager.files takes to the next leader.
      if (options.log && queue.jobs.has(id)) appendFileSync(options.log, `${id}\n`);
      await queue.complete(id);
      return [200, { completed: id }];
    default:
      return [404, { error: "Use GET /jobs, PUT /jobs/ID, POST /claim or DELETE /jobs/ID" }];
  }
}

// Slow initialization belongs before the activation. Node loads its HTTP client at the first use.
await fetch("data:,");
if (process.env.MASTERD_ROLE === "standby") await waitForActivation();
if (!process.env.MASTERD_STATE_URL) throw new Error("Run this as masterd.jobmanager.command");
if (options.log) mkdirSync(dirname(options.log), { recursive: true });

const queue = new Queue();
await queue.load();
createServer(async (request, response) => {
  const [status, body] = await answer(queue, request)
    .catch((error) => [503, { error: error.message }]);
  const { MASTERD_HOST: host, MASTERD_EPOCH: epoch } = process.env;
  response.writeHead(status, { "content-type": "application/json" });
  response.end(`${JSON.stringify({ ...body, host, epoch })}\n`);
}).listen(Number(options.port), options.host);
