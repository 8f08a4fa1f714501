/**
 * Takes part in Flink's election and answers its REST routes, for tests without Java. The leader appends its events to
 * the file `events`, and exits with the code in the file `exit`. The job of an application can be stopped with a
 * savepoint, and has checkpoints if the directory `checkpoints` exists. The file `stuck-PID` lets the list of jobs hang.
 */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, parentPath, retryOnConnectionLoss } from "#zookeeper";
import { latchQueue } from "../../../src/election/latch_order.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { encodeLeaderInformation } from "../../../src/election/leader_format.ts";

const setting = (key: string) =>
  Deno.args.findLast((word) => word.startsWith(`${key}=`))!.slice(key.length + 1);
const port = Number(setting("rest.bind-port"));
/** Several addresses of the loopback network can stand for several hosts. */
const host = Deno.args.find((word) => /^127\.[\d.]+$/.test(word)) ?? "127.0.0.1";
const configuration = readFileSync(`${Deno.env.get("FLINK_CONF_DIR")}/config.yaml`, "utf8");
const publishedHost = /^rest\.address: (.+)/m.exec(configuration)?.[1] ?? host;
const jobId = Deno.args.includes("--job-id")
  ? Deno.args[Deno.args.indexOf("--job-id") + 1]
  : undefined;
const job = {
  jid: jobId ?? "1",
  name: "counting\x1b[2J",
  state: "RUNNING",
  tasks: { running: 1, total: 1 },
};
/** Each fake TaskManager has a file with its ID. Those of a second configuration have it in that directory. */
const registry = `${Deno.env.get("FLINK_CONF_DIR")!.replace(/.*\/conf$/, ".")}/registered`;
const taskManagers = () => existsSync(registry) ? readdirSync(registry) : [];
const ROUTES: Record<string, unknown> = {
  get "/jobs/overview"() {
    const failed = { jid: "2", name: "broken", state: "FAILED" };
    return { jobs: [job, ...existsSync(`failed-${port}`) ? [failed] : []] };
  },
  get "/taskmanagers"() {
    return { taskmanagers: taskManagers().map((id) => ({ id })) };
  },
  [`/jobs/${job.jid}/checkpoints`]: { latest: { completed: existsSync("checkpoint") ? {} : null } },
};

/** Writes the start of a savepoint or checkpoint: a magic number, a version, and its own number. */
function writeState(directory: string, number: bigint): void {
  const metadata = new DataView(new ArrayBuffer(16));
  metadata.setBigUint64(8, number);
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/_metadata`, new Uint8Array(metadata.buffer));
}

/** Like Flink, this process exits only after somebody has read the result. The file `slow-savepoint` hides that. */
function stopWithSavepoint({ triggerId, targetDirectory }: Record<string, string>): void {
  const location = `${targetDirectory}/savepoint-${job.jid.slice(0, 6)}-0`;
  if (location.startsWith("/")) writeState(location, 2n);
  job.state = "FINISHED";
  Object.defineProperty(ROUTES, `/jobs/${job.jid}/savepoints/${triggerId}`, {
    get() {
      if (existsSync("slow-savepoint")) return { status: { id: "IN_PROGRESS" } };
      setTimeout(() => writeFileSync("exit", "0"), 200);
      return { status: { id: "COMPLETED" }, operation: { location } };
    },
  });
}

function crash(message: string): never {
  const { FLINK_LOG_DIR, FLINK_IDENT_STRING } = Deno.env.toObject();
  appendFileSync(
    `${FLINK_LOG_DIR}/flink-${FLINK_IDENT_STRING}-standalonesession-0-${Deno.hostname()}.log`,
    `2026-01-02 03:04:05,678 ERROR Entrypoint [] - Fatal error: ${message}\n`,
  );
  Deno.exit(2);
}

Deno.serve({ hostname: host, port }, async (request) => {
  if (existsSync("deny")) return new Response("", { status: 401 });
  const replies = existsSync("replies.json")
    ? JSON.parse(readFileSync("replies.json", "utf8"))
    : {};
  const { pathname } = new URL(request.url);
  if (
    existsSync("silent-savepoint") && job.state === "FINISHED" && pathname.includes("/savepoints/")
  ) return new Response("", { status: 503 });
  while (pathname === "/jobs/overview" && existsSync(`stuck-${Deno.pid}`)) await sleep(100);
  if (pathname.endsWith("/stop")) {
    stopWithSavepoint(await request.json());
    return Response.json({}, { status: 202 });
  }
  return Response.json(replies[pathname] ?? ROUTES[pathname] ?? {});
});

const { latch, connectionInfo } = electionLayout(
  `/flink${/^high-availability\.cluster-id: (.+)/m.exec(configuration)?.[1] ?? "/default"}`,
);
// Far longer than a test waits: only a closed session lets another one lead.
const zk = await connect(setting("high-availability.zookeeper.quorum"), {
  sessionTimeoutMs: 600_000,
  signal: AbortSignal.timeout(60_000),
});
while (existsSync("outside")) await sleep(100);
for (const path of [latch, parentPath(connectionInfo)]) await zk.createPath(path);
await zk.create(`${latch}/${Deno.pid}-latch-`, new Uint8Array(), { mode: "ephemeralSequential" });
// Shows who acts as the leader, and in which order.
const act = () => existsSync("acts") && appendFileSync("acts", `${port}\n`);
const readQueue = () => zk.getChildren(latch);
const { signal } = new AbortController();
while (
  !latchQueue((await retryOnConnectionLoss(readQueue, { signal })).children).candidates[0]!
    .startsWith(`${Deno.pid}-`)
) await sleep(100);
appendFileSync("roles", `${port} leads\n`);
if (existsSync(`unrecoverable-${port}`)) crash("Could not recover job 1");
for (const id of existsSync("lost") ? readdirSync("lost") : []) {
  if (await zk.exists(`/flink/default/jobgraphs/${id}`)) {
    crash(`Could not recover job with job id ${id}.`);
  }
}
if (existsSync("results") && readdirSync("results").length > 0) {
  crash("Could not retrieve JobResults");
}
if (existsSync(`unable-${port}`)) Deno.exit(2);
const leader = { address: `http://${publishedHost}:${port}`, leaderSessionId: crypto.randomUUID() };
await zk.create(connectionInfo, encodeLeaderInformation(leader), { mode: "ephemeral" });

const store = existsSync("lib/flink-dist-1.jar") ? "jobgraphs" : "execution-plans";
const jobNode = `/flink/default/${store}/${jobId}`;
if (jobId && existsSync("checkpoints")) writeState(`checkpoints/${jobId}/chk-1`, 1n);
if (jobId) await zk.createPath(jobNode);
appendFileSync(
  "events",
  jobId
    ? `application ${Deno.args.slice(Deno.args.indexOf("--job-id") + 1).join(" ")}\n`
    : "session\n",
);
for (let known = taskManagers(); !existsSync("exit"); await sleep(20)) {
  act();
  const now = taskManagers();
  if (known.some((id) => !now.includes(id))) appendFileSync("events", "lost a TaskManager\n");
  known = now;
}
const code = Number(readFileSync("exit", "utf8"));
rmSync("exit");
if (job.state === "FINISHED") await zk.delete(jobNode);
Deno.exit(code);
