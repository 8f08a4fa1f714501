import {
  isZkError,
  joinPath,
  orGone,
  retryOnConnectionLoss,
  type TransactionStep,
  type ZooKeeper,
} from "#zookeeper";
import { abandonAfter } from "../../base/async/abortable.ts";
import { poll } from "../../base/async/delay.ts";
import { encodeJson } from "../../base/json_document.ts";
import { nodeAcl } from "../../coordination/zookeeper_access.ts";
import { applicationPath } from "../../election/layout.ts";
import { OperationError } from "../../hosts/errors.ts";
import {
  type Application,
  argumentsPath,
  dismissalPath,
  encodeApplication,
  readApplication,
} from "../application.ts";
import { refusal } from "../errors.ts";
import type { FlinkInstallation } from "../installation.ts";
import { fixedSettings } from "./fixed_settings.ts";
import { flinkNode, jobParents, pointersPath, type StoredJob, storedJobs } from "./stored_jobs.ts";

const TIMEOUT_MS = 20_000;
const LOCKED = "Another masterd job command is running";
const REPLACED = "Another command has started the cluster in the meantime.";

/** The nodes of an application, for commands. Each change reads first, so it can be repeated after a lost reply. */
export class ApplicationStore {
  readonly #zk: ZooKeeper;
  readonly #flink: FlinkInstallation;
  readonly #namespace: string;
  readonly #path: string;
  readonly #signal: AbortSignal;

  constructor(zk: ZooKeeper, { flink, signal }: { flink: FlinkInstallation; signal: AbortSignal }) {
    this.#zk = zk;
    this.#flink = flink;
    this.#namespace = flink.configuration.zookeeper.namespace;
    this.#path = applicationPath(this.#namespace);
    this.#signal = signal;
  }

  async read(): Promise<Application | undefined> {
    return (await this.#request((signal) => this.#read(signal)))?.application;
  }

  /** Keeps other commands away until this session ends. It waits for the session of one that was killed. */
  async lock({ timeoutMs }: { timeoutMs: number }): Promise<void> {
    const acl = nodeAcl(this.#flink.configuration.zookeeper);
    const attempt = () =>
      this.#request(async (signal) => {
        const lock = { mode: "ephemeral", acl, signal } as const;
        await this.#zk.create(`${this.#path}/lock`, new Uint8Array(), lock).catch((error) => {
          if (!isZkError(error, "NodeExists")) throw error;
        });
        return await this.#lockOwner(signal) === "this";
      });
    if (!await poll(attempt, Boolean, { timeoutMs, intervalMs: 500, signal: this.#signal })) {
      throw refusal(LOCKED);
    }
  }

  async requireUnlocked(): Promise<void> {
    if (await this.#request((signal) => this.#lockOwner(signal)) === "other") throw refusal(LOCKED);
  }

  /** Changes fields of this start, and keeps what supervisors have written meanwhile. */
  async update({ id }: Application, change: Partial<Application>): Promise<void> {
    await this.#request(async (signal) => {
      const found = await this.#read(signal);
      if (found?.application.id !== id) throw new OperationError(REPLACED);
      const data = encodeApplication({ ...found.application, ...change });
      await this.#zk.setData(this.#path, data, { version: found.stat.version, signal });
    });
  }

  /** For a start whose job was not submitted yet, and will get the current settings. */
  recordSettings(application: Application): Promise<void> {
    return this.update(application, { settings: fixedSettings(application, this.#flink) });
  }

  /** Records another start; undefined stands for a session cluster. No JobManager may run. */
  async replace(previous: Application | undefined, next: Application | undefined): Promise<void> {
    const [zk, path, inner] = [this.#zk, this.#path, argumentsPath(this.#namespace)];
    const acl = nodeAcl(this.#flink.configuration.zookeeper);
    await this.#request(async (signal) => {
      const found = await this.#read(signal);
      if (found?.application.id === next?.id) return;
      if (found?.application.id !== previous?.id) throw new OperationError(REPLACED);
      const version = found?.stat.version;
      const dismissal = dismissalPath(this.#namespace);
      const steps: TransactionStep[] = [];
      for (const path of [inner, dismissal]) {
        if (await zk.exists(path, { signal })) steps.push({ kind: "delete", path });
      }
      await zk.createPath(this.#namespace, { acl, signal });
      if (next) {
        const data = encodeApplication({ ...next, settings: fixedSettings(next, this.#flink) });
        steps.push(
          found ? { kind: "setData", path, data, version } : { kind: "create", path, data, acl },
          {
            kind: "create",
            path: inner,
            data: encodeJson({ id: next.id, arguments: next.arguments }),
            acl,
          },
        );
      } else {
        steps.push(
          { kind: "delete", path, version },
          { kind: "create", path: dismissal, data: new Uint8Array(), acl },
        );
      }
      await zk.multi(steps, { signal });
    });
  }

  /** The jobs that the next leader would recover, or those that it would not see. */
  jobs(version: "own" | "other" = "own"): Promise<StoredJob[]> {
    return this.#request((signal) =>
      storedJobs(this.#zk, jobParents(this.#flink)[version], { signal })
    );
  }

  /** The number of the checkpoint that a leader would recover, which can be the origin. Undefined if Flink has no such job. */
  lastCheckpoint({ jobId }: Application): Promise<number | undefined> {
    const path = pointersPath(this.#namespace, jobId);
    return this.#request(async (signal) => {
      await this.#zk.sync(path, { signal });
      const { children } = await orGone(this.#zk.getChildren(path, { signal })) ?? {};
      return children && Math.max(0, ...children.map((name) => Number(name) || 0));
    });
  }

  /** Keeps the next leader from recovering the job. Its checkpoints stay in the storage. */
  async forgetJob({ jobId }: Application): Promise<void> {
    // Flink 2.3 also stores the application.
    const applications = flinkNode(this.#flink, "applications");
    await this.#request((signal) => this.#deleteTree(applications, signal));
    await this.forgetSessionJob(jobId);
  }

  /** The same for one of several jobs. */
  async forgetSessionJob(jobId: string): Promise<void> {
    const parents = [...Object.values(jobParents(this.#flink)), joinPath(this.#namespace, "jobs")];
    for (const parent of parents) {
      await this.#request((signal) => this.#deleteTree(joinPath(parent, jobId), signal));
    }
  }

  #read(signal: AbortSignal) {
    return readApplication(this.#zk, this.#namespace, { signal });
  }

  async #lockOwner(signal: AbortSignal): Promise<"this" | "other" | undefined> {
    const stat = await this.#zk.exists(`${this.#path}/lock`, { signal });
    return stat && (stat.ephemeralOwner === this.#zk.credentials?.id ? "this" : "other");
  }

  async #deleteTree(path: string, signal: AbortSignal): Promise<void> {
    for (const name of (await orGone(this.#zk.getChildren(path, { signal })))?.children ?? []) {
      await this.#deleteTree(joinPath(path, name), signal);
    }
    await orGone(this.#zk.delete(path, { signal }));
  }

  #request<T>(step: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const attempt = (signal: AbortSignal): Promise<T> =>
      retryOnConnectionLoss(() => step(signal), { signal })
        // A supervisor has written meanwhile, or a JobManager that tries to recover a job has locked its node.
        .catch((error) =>
          isZkError(error, "BadVersion", "NotEmpty") ? attempt(signal) : Promise.reject(error)
        );
    return abandonAfter(attempt, {
      act: "A request to ZooKeeper",
      timeoutMs: TIMEOUT_MS,
      signal: this.#signal,
    });
  }
}
