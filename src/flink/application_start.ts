import { joinPath, orGone, type TransactionStep, type ZooKeeper } from "zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { encodeJson } from "../base/json_document.ts";
import { listed } from "../base/text/phrases.ts";
import { shortText } from "../base/text/printable.ts";
import type { ZooKeeperConfiguration } from "../config/configuration.ts";
import { applicationPath } from "../election/layout.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { type Application, argumentsPath, givenJobId, readApplication } from "./application.ts";
import type { FlinkInstallation } from "./installation.ts";
import { refusal } from "./errors.ts";
import type { FlinkSnapshot } from "./snapshot.ts";

export interface ModeOptions {
  zk: ZooKeeper;
  flink: FlinkInstallation;
  snapshot: FlinkSnapshot;
  stopDaemons: () => Promise<unknown>;
  /** Throws if a master would ignore the record. */
  checkMasters: () => Promise<void>;
  print: (line: string) => void;
  signal: AbortSignal;
}

/** A job that the next leader would recover. */
interface StoredJob {
  id: string;
  path: string;
}

const TIMEOUT_MS = 10_000;

/**
 * Decides what the daemons run after a start, and records it: the application with these arguments, or without any, the
 * unfinished application or else a session cluster.
 */
export async function chooseMode(
  given: readonly string[] | undefined,
  options: ModeOptions,
): Promise<void> {
  const { zk, flink, snapshot, print } = options;
  const { zookeeper } = flink.configuration;
  const limited = <T>(step: (signal: AbortSignal) => Promise<T>) =>
    abandonAfter(step, {
      act: "A request to ZooKeeper",
      timeoutMs: TIMEOUT_MS,
      signal: options.signal,
    });
  const found = await limited((signal) => readApplication(zk, zookeeper.namespace, { signal }));
  if (found === undefined && given === undefined) return;
  const previous = found?.application;
  // After a shutdown through the REST API, a standby can submit the job again before it is stopped.
  // An ID that the operator has chosen may belong to a later job by now.
  const isLeftover = ({ id }: StoredJob) =>
    hasEnded(previous) && id === previous!.id && id !== givenJobId(given ?? []);
  const jobs = (await limited((signal) => storedJobs(zk, flink, signal))).filter((job) =>
    !isLeftover(job)
  );
  if (isResumed(given, { previous, snapshot, jobIds: jobs.map(({ id }) => id) })) {
    return print(`Continuing the application with job ${previous!.jobId}.`);
  }
  if (given) await options.checkMasters();
  // A JobManager of the previous application would delete the nodes of the next cluster when it exits.
  if (previous) await options.stopDaemons();
  await limited(async (signal) => {
    for (const { id, path } of (await storedJobs(zk, flink, signal)).filter(isLeftover)) {
      print(`Removing what is left of the ended job ${id}.`);
      for (const node of [path, joinPath(zookeeper.namespace, `jobs/${id}`)]) {
        await deleteTree(zk, node, signal);
      }
    }
    await replaceRecord(given, { zk, zookeeper, version: found?.stat.version, signal });
  });
  if (given === undefined) {
    print("The last application has no job to resume, so this is a session cluster now.");
  }
}

/** Whether the previous application continues. Throws if the start would not run what the operator asks for. */
function isResumed(
  given: readonly string[] | undefined,
  { previous, snapshot: { candidates, jobManagers }, jobIds }: {
    previous?: Application;
    snapshot: Pick<FlinkSnapshot, "candidates" | "jobManagers">;
    jobIds: readonly string[];
  },
): boolean {
  const isRunning = hasEnded(previous)
    ? jobManagers.some(({ role, supervisor }) => role === "leader" && !supervisor)
    : candidates > 0 || jobManagers.some(({ supervisor }) => supervisor);
  const isUnfinished = previous !== undefined && !hasEnded(previous) &&
    (isRunning || jobIds.length > 0);
  if (
    isUnfinished &&
    (given === undefined || JSON.stringify(given) === JSON.stringify(previous.arguments))
  ) {
    return true;
  }
  if (isRunning) {
    throw refusal(
      `${isUnfinished ? "An application with other arguments" : "Another cluster"} is running. ` +
        "End its jobs with bin/flink stop or cancel, or run masterd stop-cluster",
    );
  }
  const others = given ? jobIds.filter((id) => id !== givenJobId(given)) : [];
  if (others.length === 0) return false;
  throw refusal(
    `Flink would resume the unfinished job ${
      listed(others.map((id) => shortText(id)))
    }. Run masterd start-cluster ` +
      "and end it with bin/flink stop or cancel; or, if it is this application, begin the arguments with --job-id and its ID",
  );
}

/** A record that has changed since `version` was read is that of another start, and is kept. */
async function replaceRecord(
  given: readonly string[] | undefined,
  { zk, zookeeper, version, signal }: {
    zk: ZooKeeper;
    zookeeper: ZooKeeperConfiguration;
    version?: number;
    signal: AbortSignal;
  },
): Promise<void> {
  const [path, inner] = [applicationPath(zookeeper.namespace), argumentsPath(zookeeper.namespace)];
  const acl = nodeAcl(zookeeper);
  const steps: TransactionStep[] = [];
  if (version !== undefined) steps.push({ kind: "delete", path, version });
  if (await zk.exists(inner, { signal })) steps.push({ kind: "delete", path: inner });
  if (given) {
    const id = crypto.randomUUID().replaceAll("-", "");
    const record: Application = { format: 1, id, jobId: givenJobId(given) ?? id };
    await zk.createPath(zookeeper.namespace, { acl, signal });
    steps.push(
      { kind: "create", path, data: encodeJson(record), acl },
      { kind: "create", path: inner, data: encodeJson({ id, arguments: given }), acl },
    );
  }
  await zk.multi(steps, { signal });
}

function hasEnded(application: Application | undefined): boolean {
  return application !== undefined &&
    (application.end !== undefined || application.arguments === undefined);
}

async function storedJobs(
  zk: ZooKeeper,
  { values, configuration: { zookeeper: { namespace } } }: FlinkInstallation,
  signal: AbortSignal,
): Promise<StoredJob[]> {
  const jobs: StoredJob[] = [];
  // Flink 2 has renamed the node.
  for (const name of ["jobgraphs", "execution-plans"]) {
    const configured = values.get(`high-availability.zookeeper.path.${name}`) ?? name;
    const parent = joinPath(namespace, configured.replace(/^\/+|\/+$/g, ""));
    for (const id of (await orGone(zk.getChildren(parent, { signal })))?.children ?? []) {
      jobs.push({ id, path: joinPath(parent, id) });
    }
  }
  return jobs;
}

async function deleteTree(zk: ZooKeeper, path: string, signal: AbortSignal): Promise<void> {
  for (const name of (await orGone(zk.getChildren(path, { signal })))?.children ?? []) {
    await deleteTree(zk, joinPath(path, name), signal);
  }
  await orGone(zk.delete(path, { signal }));
}
