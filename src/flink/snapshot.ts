import { orGone, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { poll } from "../base/async/delay.ts";
import { inParallel } from "../base/async/in_parallel.ts";
import { SILENT_LOGGER } from "../base/log/logger.ts";
import { formatHostPort, type HostPort, parseHostPort } from "../config/values/host_port.ts";
import { isLoopback } from "../net/locality.ts";
import { markExternal } from "../diagnosis/ensemble/external_servers.ts";
import { stateOf } from "../diagnosis/ensemble/server_state.ts";
import type { ClusterSnapshot } from "../diagnosis/snapshot.ts";
import { failureText, isSameName } from "../diagnosis/text.ts";
import { electionLayout } from "../election/layout.ts";
import { decodeLeaderInformation, type PublishedLeader } from "../election/leader_format.ts";
import type { HighAvailabilityServices } from "../coordination/services.ts";
import { openZooKeeperServices } from "../coordination/zookeeper.ts";
import { TlsError } from "../net/tls/errors.ts";
import { monotonicNow } from "../base/clock.ts";
import { formatSessionId } from "../zookeeper/relay/session_text.ts";
import {
  type Application,
  hasEnded,
  type Jars,
  readApplication,
  type Upgrade,
} from "./application.ts";
import { type FailedJob, readFailedJobs } from "./failed_jobs.ts";
import { hostsNamed } from "./host_names.ts";
import type { FlinkInstallation } from "./installation.ts";
import { jobParents, type StoredJob, storedJobs } from "./job/stored_jobs.ts";
import { findStrangers } from "./origin.ts";
import { findForeignAddress, type ForeignAddress, publishedAddress } from "./published_address.ts";
import {
  type FlinkJob,
  hasWaitingTasks,
  type JobHealth,
  ping,
  type RegisteredTaskManager,
  RestApi,
} from "./rest_api.ts";
import { tlsRemedy } from "./review.ts";
import {
  newestReports,
  readReports,
  type SupervisorReport,
  unsharedStorage,
} from "./supervisor_report.ts";
import { shortText } from "../base/text/printable.ts";
import { isPublisher, readLatchNodes } from "../election/candidates.ts";

/** A Flink cluster at one moment. It has none of masterd's masters, but the same facts about ZooKeeper. */
export interface FlinkSnapshot extends ClusterSnapshot {
  leader?: PublishedLeader;
  /** Set if the address that the leader publishes for clients leads to another host. */
  foreignAddress?: ForeignAddress;
  /** The number of JobManagers in Flink's election. */
  candidates: number;
  /** Those of conf/masters, then a leader that it does not list. */
  jobManagers: readonly JobManagerSnapshot[];
  /** The JobManagers in the election that conf/masters does not list. */
  unlisted?: readonly UnlistedJobManager[];
  taskManagers: readonly TaskManagerSnapshot[];
  workerHosts: readonly string[];
  /** Absent if the leader could not be asked. */
  jobs?: readonly FlinkJob[];
  /** As recorded in ZooKeeper. */
  failedJobs?: readonly FailedJob[];
  /** Why the REST API of a leader that answers cannot be read. */
  restFailure?: string;
  /** What to do if that is a failure of TLS. */
  tlsRemedy?: string;
  /** Why the checkpoints and exceptions of a job are not known. */
  healthFailure?: string;
  /** Absent in a session cluster. The arguments are left out, because they may contain secrets. */
  application?: Pick<Application, "jobId" | "end" | "mismatch" | "origin"> & {
    /** Also true if no supervisor has lived to record the `end`. */
    hasEnded?: boolean;
    jars?: Jars;
    upgrade?: Upgrade["step"];
  };
  /** Stored where the installed Flink does not look. */
  jobsOfOtherVersion?: readonly StoredJob[];
}

export interface UnlistedJobManager {
  name: string;
  leads: boolean;
  /** It is known to belong to another cluster with the same ID. */
  isStranger: boolean;
}

export interface JobManagerSnapshot extends HostPort {
  name: string;
  role: "leader" | "standby" | "starting" | "unreachable" | "unknown";
  /** Whether ZooKeeper names it as the leader, even if it is dead. */
  isPublished: boolean;
  /** Its place in the election, from 0; known only with fast failover under a supervisor. */
  position?: number;
  /** Whether its session is closed when it dies; absent if that is not known. */
  hasFastFailover?: boolean;
  /** Whether this standby is known to be unable to recover the jobs. */
  cannotRecover?: boolean;
  /** Why it is unreachable. */
  failure?: string;
  supervisor?: SupervisorReport;
}

export interface TaskManagerSnapshot extends Partial<RegisteredTaskManager> {
  name: string;
  /** `dead`: its supervisor has seen it exit, but Flink still lists it. */
  state: "registered" | "unregistered" | "dead" | "unknown";
  supervisor?: SupervisorReport;
}

interface FlinkElection {
  leader?: PublishedLeader;
  /** The sessions of the candidates, in the order in which they lead. */
  queue: readonly string[];
  failedJobs?: readonly FailedJob[];
  /** Those of this cluster come first. */
  reports: readonly SupervisorReport[];
  /** Those of other clusters with the same ID. */
  strangers: readonly SupervisorReport[];
  application?: FlinkSnapshot["application"];
  failure?: string;
}

const TIMEOUT_MS = 5000;
/** Flink itself caches the details of a job for this time. */
const HEALTH_MAX_AGE_MS = 3000;
const PARALLEL_JOBS = 8;

/** Collects snapshots from ZooKeeper and Flink's REST API. It changes nothing. */
export class FlinkCollector implements AsyncDisposable {
  readonly flink: FlinkInstallation;
  readonly #services: HighAvailabilityServices;
  readonly #signal: AbortSignal;
  #health = new Map<string, { health: JobHealth; atMs: number }>();

  /** Without `services`, it opens a session, and must be disposed. */
  constructor(
    flink: FlinkInstallation,
    { services, signal }: { services?: HighAvailabilityServices; signal: AbortSignal },
  ) {
    this.flink = flink;
    this.#signal = signal;
    this.#services = services ??
      openZooKeeperServices(flink.configuration, { logger: SILENT_LOGGER });
  }

  /** Rejects only with the signal's reason: all other errors are part of the snapshot. */
  async collect(): Promise<FlinkSnapshot> {
    const { configuration: { zookeeper, highAvailability, confDir }, workerHosts } = this.flink;
    const limit = { limitMs: TIMEOUT_MS, tls: zookeeper.tls, signal: this.#signal };
    const [election, jobsOfOtherVersion, servers] = await Promise.all([
      this.#readElection(),
      // The election shows the failure.
      this.#read((zk, signal) => storedJobs(zk, jobParents(this.flink).other, { signal })).catch(
        () => undefined,
      ),
      Promise.all(
        zookeeper.servers.map(async (server) => ({
          name: formatHostPort(server),
          state: await stateOf(server, limit),
        })),
      ).then((asked) => markExternal(asked, { confDir, signal: this.#signal })),
    ]);
    const published = await this.#locateLeader(election);
    const addresses = new Set([...this.flink.jobManagers, ...published ? [published] : []]);
    const jobManagers = await Promise.all(
      [...addresses].map((address) => this.#describe(address, { election, published })),
    );
    const leader = jobManagers.find(({ role }) => role === "leader");
    const [{ registered, ...work }, foreignAddress] = await Promise.all([
      leader ? this.#askLeader(leader) : { registered: undefined },
      election.leader && findForeignAddress(election.leader, { jobManagers, signal: this.#signal }),
    ]);
    this.#signal.throwIfAborted();
    return {
      clusterId: highAvailability.clusterId,
      mode: "zookeeper",
      election: election.failure
        ? { kind: "unreachable", cause: election.failure }
        : { kind: "seen" },
      masters: [],
      servers,
      leader: election.leader,
      foreignAddress,
      application: election.application,
      jobsOfOtherVersion,
      candidates: election.queue.length,
      failedJobs: election.failedJobs,
      jobManagers,
      unlisted: this.#findUnlisted(election, jobManagers),
      taskManagers: matchTaskManagers(registered, election.reports).filter((
        { state, supervisor },
      ) => state === "registered" || !election.strangers.includes(supervisor!)),
      workerHosts,
      ...work,
    };
  }

  /** One JobManager, without waiting for the others. */
  async jobManager(address: HostPort): Promise<JobManagerSnapshot> {
    const election = await this.#readElection();
    const published = await this.#locateLeader(election);
    return await this.#describe(address, { election, published });
  }

  /** The published leader, without a request to Flink. */
  async leader(): Promise<HostPort & { sessionId: string } | undefined> {
    const election = await this.#readElection();
    const address = await this.#locateLeader(election);
    return address && { ...address, sessionId: election.leader!.leaderSessionId };
  }

  /** Of all supervisors, also those that are no longer in `conf`; undefined without ZooKeeper. */
  async reports(): Promise<Record<"own" | "strangers", readonly SupervisorReport[]> | undefined> {
    const { failure, reports, strangers } = await this.#readElection();
    if (failure) return undefined;
    return { own: reports.filter((one) => !strangers.includes(one)), strangers };
  }

  /** Collects until a snapshot is accepted or the time is over, and returns the last one. */
  async until(
    accepts: (snapshot: FlinkSnapshot) => boolean,
    { timeoutMs, intervalMs = 500 }: { timeoutMs: number; intervalMs?: number },
  ): Promise<FlinkSnapshot> {
    const signal = this.#signal;
    return await poll(() => this.collect(), accepts, { timeoutMs, intervalMs, signal });
  }

  /** With the arguments, which a snapshot leaves out. */
  async application(): Promise<Application | undefined> {
    const { namespace } = this.flink.configuration.zookeeper;
    return (await this.#read((zk, signal) => readApplication(zk, namespace, { signal })))
      ?.application;
  }

  restApi(address: HostPort): RestApi {
    return new RestApi(address, { flink: this.flink, signal: this.#signal });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#services[Symbol.asyncDispose]();
  }

  #read<T>(read: (zk: ZooKeeper, signal: AbortSignal) => Promise<T>): Promise<T> {
    return abandonAfter(
      async (signal) => await read(await this.#services.zookeeper!.connected(signal), signal),
      { act: "Reading the election", timeoutMs: TIMEOUT_MS, signal: this.#signal },
    );
  }

  async #readElection(): Promise<FlinkElection> {
    try {
      return await this.#read((zk, signal) => readElection(zk, this.flink, { signal }));
    } catch (error) {
      const { value } = this.#services.connection;
      const failure = "lastError" in value && value.lastError || failureText(error);
      return { queue: [], reports: [], strangers: [], failure };
    }
  }

  #findUnlisted(
    { reports, strangers, queue }: FlinkElection,
    jobManagers: readonly JobManagerSnapshot[],
  ): UnlistedJobManager[] {
    const listed = jobManagers.slice(0, this.flink.jobManagers.length);
    const published = jobManagers.find(({ isPublished }) => isPublished);
    const isListed = (name: string): boolean => listed.some((one) => isSameName(one.name, name));
    const owner = reports.find(({ sessions }) => sessions.includes(queue[0]!));
    const supervised = reports.filter((one) =>
      one.kind === "jobmanager" && (strangers.includes(one) || !isListed(one.name))
    ).map((one) => ({
      name: one.name,
      leads: owner
        ? one === owner
        : isSameName(one.name, published?.name ?? "") && !isListed(one.name),
      isStranger: strangers.includes(one),
    }));
    if (
      owner || !published || listed.includes(published) || supervised.some(({ leads }) => leads)
    ) {
      return supervised;
    }
    // Without a supervisor, the published address can also be that of a load balancer in front of a listed one.
    const isOneMore = published.role === "leader" &&
      queue.length > listed.filter(({ role }) => role !== "unreachable").length;
    return isOneMore
      ? [...supervised, { name: published.name, leads: true, isStranger: false }]
      : supervised;
  }

  /** Flink may publish another name than conf/masters has, or an IP address. */
  async #locateLeader({ leader, queue, reports }: FlinkElection): Promise<HostPort | undefined> {
    const published = leader && publishedAddress(leader);
    if (published === undefined) return undefined;
    const { host, port } = published;
    const candidates = this.flink.jobManagers.filter((address) => address.port === port);
    const owner = reports.find(({ sessions }) => sessions.includes(queue[0]!))?.name;
    const named = candidates.find((address) =>
      isSameName(formatHostPort(address), owner ?? formatHostPort({ host, port }))
    );
    if (named) return named;
    const hosts = candidates.map(({ host }) => host);
    const [alias] = await hostsNamed(host, hosts, { signal: this.#signal });
    return candidates.find(({ host }) => host === alias) ?? published;
  }

  async #describe(
    address: HostPort,
    { election, published }: { election: FlinkElection; published?: HostPort },
  ): Promise<JobManagerSnapshot> {
    const isLeader = (name: string) => !!published && isSameName(name, formatHostPort(published));
    const isPublished = isLeader(formatHostPort(address));
    const found = await this.#askJobManager(address, { election, isPublished });
    const { role, supervisor: own } = found;
    if (role !== "standby" || own === undefined) return found;
    const leader = election.reports.find(({ name }) => isLeader(name));
    const obstacle = own.recoveryFailure ?? own.storage?.find(({ problem }) => problem) ??
      (leader && unsharedStorage(own, leader));
    return obstacle ? { ...found, cannotRecover: true } : found;
  }

  async #askJobManager(
    address: HostPort,
    { election, isPublished }: { election: FlinkElection; isPublished: boolean },
  ): Promise<JobManagerSnapshot> {
    const name = formatHostPort(address);
    const supervisor = election.reports.find((report) => isSameName(report.name, name));
    const known = { ...address, name, isPublished, supervisor };
    const failure = await ping(address, { signal: this.#signal }).catch(failureText);
    if (failure) return { ...known, role: "unreachable", failure };
    if (election.failure) return { ...known, role: "unknown" };
    const role = isPublished ? "leader" : "standby";
    if (supervisor === undefined) {
      return { ...known, role, hasFastFailover: await this.#usesRelay(address) };
    }
    const position = election.queue.findIndex((session) => supervisor.sessions.includes(session));
    if (position >= 0) return { ...known, role, position, hasFastFailover: true };
    // The relay cannot see the session of a JobManager that encrypts its connection.
    const hasUnknownSession = election.queue.some((session) =>
      !election.reports.some(({ sessions }) => sessions.includes(session))
    );
    return hasUnknownSession && supervisor.pid !== null && supervisor.sessions.length === 0
      ? { ...known, role, hasFastFailover: false }
      : { ...known, role: "starting" };
  }

  /** Recognizes a JobManager under `masterd run` by the addresses of the relay. */
  async #usesRelay(address: HostPort): Promise<boolean | undefined> {
    const { servers } = this.flink.configuration.zookeeper;
    try {
      const [first] = (await this.restApi(address).quorum()).split(/[,/]/);
      const { host, port } = parseHostPort(first!.trim(), { defaultPort: 2181 });
      return isLoopback(host) && !servers.some((server) => server.port === port);
    } catch {
      return undefined;
    }
  }

  async #askLeader(
    leader: HostPort,
  ): Promise<
    Pick<FlinkSnapshot, "jobs" | "restFailure" | "tlsRemedy" | "healthFailure"> & {
      registered?: RegisteredTaskManager[];
    }
  > {
    const api = this.restApi(leader);
    try {
      const [jobs, registered] = await Promise.all([api.jobs(), api.taskManagers()]);
      return { registered, ...await this.#withHealth(jobs, api) };
    } catch (error) {
      if (!(error instanceof TlsError)) return { restFailure: failureText(error) };
      const isRefused = error.kind === "refused" || error.kind === "closed";
      return {
        restFailure: isRefused
          ? "Flink refuses the TLS handshake"
          : failureText(error).split(": ")[0],
        tlsRemedy: tlsRemedy(error.kind, this.flink),
      };
    }
  }

  async #withHealth(
    jobs: FlinkJob[],
    api: RestApi,
  ): Promise<Pick<FlinkSnapshot, "jobs" | "healthFailure">> {
    const keyOf = (job: FlinkJob) => `${job.id} ${job.state} ${hasWaitingTasks(job)}`;
    const known = this.#health = new Map(
      [...this.#health].filter(([, { atMs }]) => monotonicNow() - atMs < HEALTH_MAX_AGE_MS),
    );
    const unknown = jobs.filter((job) =>
      ["RUNNING", "RESTARTING", "FAILED"].includes(job.state) && !known.has(keyOf(job))
    );
    const healthFailure = await inParallel(unknown, PARALLEL_JOBS, async (job) => {
      // A failed job is reported also without its cause.
      const health = await api.health(job).catch((error) =>
        job.state === "FAILED" ? {} : Promise.reject(error)
      );
      known.set(keyOf(job), { health, atMs: monotonicNow() });
    }).catch(failureText) ?? undefined;
    return {
      jobs: jobs.map((job) => ({ ...job, ...known.get(keyOf(job))?.health })),
      healthFailure,
    };
  }
}

/** Whether a JobManager leads, or could take over now. */
export function isReady({ role, cannotRecover }: JobManagerSnapshot): boolean {
  return role === "leader" || role === "standby" && !cannotRecover;
}

async function readElection(
  zk: ZooKeeper,
  flink: FlinkInstallation,
  options: { signal: AbortSignal },
): Promise<FlinkElection> {
  const { namespace } = flink.configuration.zookeeper;
  const { latch, connectionInfo } = electionLayout(namespace);
  const [failedJobs, nodes, published, all, record] = await Promise.all([
    readFailedJobs(zk, namespace, options),
    readLatchNodes(zk, { latch }, options),
    orGone(zk.getData(connectionInfo, options)),
    readReports(zk, namespace, options),
    readApplication(zk, namespace, options),
  ]);
  const queue = nodes.map(({ owner }) => formatSessionId(owner));
  const leader = published && isPublisher(nodes[0]?.owner, published.stat.ephemeralOwner)
    ? decodeLeaderInformation(published.data)
    : undefined;
  const application = record &&
    {
      jobId: record.application.jobId,
      end: record.application.end,
      hasEnded: hasEnded(record.application),
      jars: record.application.program?.jars,
      upgrade: record.application.upgrade?.step,
      ...record.application.mismatch &&
        { mismatch: record.application.mismatch, origin: record.application.origin },
    };
  const foreign = new Set(findStrangers(all, flink));
  const strangers = newestReports([...foreign]);
  return {
    failedJobs,
    queue,
    reports: [...newestReports(all.filter((one) => !foreign.has(one))), ...strangers],
    strangers,
    application,
    leader: leader && { ...leader, address: shortText(leader.address) },
  };
}

function matchTaskManagers(
  registered: readonly RegisteredTaskManager[] | undefined,
  reports: readonly SupervisorReport[],
): TaskManagerSnapshot[] {
  const unmatched = new Map(registered?.map((entry) => [entry.id, entry]));
  const supervised = reports.filter(({ kind }) => kind === "taskmanager").map(
    (supervisor): TaskManagerSnapshot => {
      const entry = unmatched.get(supervisor.resourceId ?? "");
      if (entry) unmatched.delete(entry.id);
      const missing = registered ? "unregistered" : "unknown";
      return { ...entry, name: supervisor.name, state: entry ? "registered" : missing, supervisor };
    },
  );
  const names = new Set(supervised.map(({ name }) => name));
  const others = [...unmatched.values()].map((entry): TaskManagerSnapshot => (
    {
      ...entry,
      name: entry.id,
      state: names.has(entry.id.replace(/-[0-9a-f]{6}$/, "")) ? "dead" : "registered",
    }
  ));
  return [...supervised, ...others].sort((one, other) => one.name < other.name ? -1 : 1);
}
