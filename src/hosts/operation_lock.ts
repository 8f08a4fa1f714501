/**
 * Lets only one operation at a time restart or deploy a cluster. The lock is an ephemeral node, which its holder
 * rewrites every second: so a second operation can tell a killed holder from a running one before any session expires.
 * Without ZooKeeper an operation runs unlocked, because it may be the repair, and takes the lock as soon as it can.
 * @module
 */
import * as v from "valibot";
import { isFinal, isZkError, type NodeData, orGone, type ZooKeeper } from "#zookeeper";
import { abandonAfter, abortable } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { poll, sleep } from "../base/async/delay.ts";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { Count, Printable, tryParse } from "../base/schema.ts";
import type { Configuration } from "../config/configuration.ts";
import { CONNECT_TIMEOUT_MS, openZooKeeper } from "../coordination/command_session.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { electionLayout } from "../election/layout.ts";
import { bootId } from "../os/boot_id.ts";
import { readStartTime } from "../os/processes.ts";
import { localUser } from "../os/user_name.ts";
import { OperationError } from "./errors.ts";
import type { Output } from "./host_calls.ts";

type Holder = v.InferOutput<typeof Holder>;
const Holder = v.object({
  command: Printable,
  user: Printable,
  host: Printable,
  bootId: Printable,
  pid: Count,
  startTime: Count,
  /** By the clock of the holder; only for messages. */
  since: Printable,
});

export interface LockOptions {
  /** The command of masterd that holds the lock. */
  command: string;
  /** By default, that of a cluster of masters. */
  path?: string;
  output: Pick<Output, "printError">;
  signal: AbortSignal;
}

const RENEW_MS = 1000;
/** Outlasts an election among ZooKeeper's servers, which the holder itself may restart. */
const SILENCE_MS = 8000;
/** For a holder on this host whose process is not visible. /proc can hide those of other users. */
const LOCAL_SILENCE_MS = 2500;
/** The first attempt delays the operation. */
const FIRST_CONNECT_MS = 3000;
const STEP_LIMIT_MS = SILENCE_MS + 5000;
const SESSION_TIMEOUT_MS = 20_000;

export class OperationLock implements AsyncDisposable {
  readonly #configuration: Configuration;
  readonly #options: LockOptions;
  readonly #path: string;
  readonly #own: Holder;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();
  readonly #either: AnySignal;
  #zk: ZooKeeper | undefined;
  #isHeld = false;
  #attempt: Promise<Holder | undefined> | undefined;
  #renewing: Promise<void> | undefined;

  /** Throws if another operation is running. */
  static async take(configuration: Configuration, options: LockOptions): Promise<OperationLock> {
    const lock = new OperationLock(configuration, options, await describeSelf(options.command));
    if (configuration.highAvailability.mode.kind !== "zookeeper") return lock;
    try {
      const other = await abortable(lock.#claim(FIRST_CONNECT_MS), options.signal);
      if (other !== undefined) throw refusal(other, "Nothing was changed");
    } catch (error) {
      await lock[Symbol.asyncDispose]();
      throw error;
    }
    lock.#renewing = lock.#renew();
    return lock;
  }

  private constructor(configuration: Configuration, options: LockOptions, own: Holder) {
    this.#configuration = configuration;
    this.#options = options;
    this.#path = options.path ?? electionLayout(configuration.zookeeper.namespace).operation;
    this.#own = own;
    this.#either = new AnySignal([options.signal, this.#lost.signal]);
  }

  /** Aborts with the signal of the operation, and when another operation turns out to have the lock. */
  get signal(): AbortSignal {
    return this.#either.signal;
  }

  /** Whether the last attempt to write the lock has succeeded. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** For an operation that has waited for ZooKeeper: the first attempt may have met a restart of its servers. */
  async confirm(): Promise<void> {
    if (this.#renewing === undefined) return;
    await abortable(this.#claim(FIRST_CONNECT_MS).then((other) => this.#yield(other)), this.signal);
    this.signal.throwIfAborted();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#released.abort();
    this.#either[Symbol.dispose]();
    await Promise.all([this.#renewing, this.#attempt]);
    await this.#zk?.[Symbol.asyncDispose]();
  }

  /** It continues after Ctrl-C, because a rollback may follow. */
  async #renew(): Promise<void> {
    const { signal } = this.#released;
    while (!this.#lost.signal.aborted) {
      await sleep(RENEW_MS, signal);
      if (signal.aborted) return;
      this.#yield(await this.#claim(CONNECT_TIMEOUT_MS));
    }
  }

  #yield(other: Holder | undefined): void {
    if (other !== undefined) this.#lost.abort(refusal(other, "This command stops here"));
  }

  /** Returns the running operation that has the lock instead. No failure of ZooKeeper is an obstacle. */
  #claim(connectMs: number): Promise<Holder | undefined> {
    const { signal } = this.#released;
    const limit = { act: "Locking the cluster", timeoutMs: STEP_LIMIT_MS, signal };
    return this.#attempt ??= this.#session(connectMs)
      .then((zk) => abandonAfter((signal) => this.#write(zk, signal), limit))
      .then((other) => {
        this.#isHeld = other === undefined;
        return other;
      }, () => void (this.#isHeld = false))
      .finally(() => this.#attempt = undefined);
  }

  async #session(timeoutMs: number): Promise<ZooKeeper> {
    if (this.#zk !== undefined && !isFinal(this.#zk.state)) return this.#zk;
    const { zookeeper } = this.#configuration;
    // A server on a host that is powered off must leave time for the next one.
    const times = { sessionTimeoutMs: SESSION_TIMEOUT_MS, connectionTimeoutMs: timeoutMs / 3 };
    return this.#zk = await openZooKeeper(
      { ...zookeeper, ...times },
      {
        timeoutMs,
        // A name can have an IPv4 and an IPv6 address.
        attempts: 2 * zookeeper.servers.length,
        signal: this.#released.signal,
      },
    );
  }

  /** Creates no parent: without one, no master has ever run, and a mistyped cluster ID must leave no nodes. */
  async #write(zk: ZooKeeper, signal: AbortSignal): Promise<Holder | undefined> {
    const [path, data] = [this.#path, encodeJson(this.#own)];
    const acl = nodeAcl(this.#configuration.zookeeper);
    while (true) {
      const node = await orGone(zk.getData(path, { signal }));
      try {
        if (node === undefined) {
          return void await zk.create(path, data, { mode: "ephemeral", acl, signal });
        }
        const { version, ephemeralOwner } = node.stat;
        if (ephemeralOwner === zk.credentials.id) {
          return void await zk.setData(path, data, { version, signal });
        }
        const holder = tryParse(Holder, parseObject(node.data));
        const verdict = holder ? await this.#judge(holder, { zk, node, signal }) : "dead";
        if (verdict === "running") return holder;
        if (verdict === "dead") await zk.delete(path, { version, signal });
      } catch (error) {
        const isRace = isZkError(error, "NodeExists", "BadVersion") ||
          node !== undefined && isZkError(error, "NoNode");
        if (!isRace) throw error;
      }
    }
  }

  async #judge(
    holder: Holder,
    { zk, node: { stat }, signal }: { zk: ZooKeeper; node: NodeData; signal: AbortSignal },
  ): Promise<"running" | "dead" | "gone"> {
    const isLocal = holder.host === this.#own.host && holder.bootId === this.#own.bootId;
    if (isLocal && readStartTime(holder.pid) === holder.startTime) {
      // The node of an earlier session of this process is an obstacle only until that expires.
      return holder.since === this.#own.since && holder.pid === Deno.pid ? "dead" : "running";
    }
    const awaitChange = (timeoutMs: number) =>
      poll(() => zk.exists(this.#path, { signal }), (now) => now?.mzxid !== stat.mzxid, {
        timeoutMs,
        intervalMs: 100,
        signal,
      });
    let now = await awaitChange(LOCAL_SILENCE_MS);
    if (!isLocal && now?.mzxid === stat.mzxid) {
      this.#options.output.printError(`Waiting for a sign of life from ${describe(holder)}.`);
      now = await awaitChange(SILENCE_MS - LOCAL_SILENCE_MS);
    }
    if (now?.czxid !== stat.czxid) return "gone";
    return now.mzxid === stat.mzxid ? "dead" : "running";
  }
}

async function describeSelf(command: string): Promise<Holder> {
  return {
    command,
    user: await localUser() ?? `uid ${Deno.uid()}`,
    host: Deno.hostname(),
    bootId: bootId() ?? "",
    pid: Deno.pid,
    startTime: readStartTime(Deno.pid) ?? 0,
    since: new Date().toISOString(),
  };
}

function describe({ command, user, host, pid, since }: Holder): string {
  return `masterd ${command} of ${user} on ${host} (pid ${pid}, since ${since})`;
}

function refusal(other: Holder, outcome: string): OperationError {
  return new OperationError(
    `${outcome}, because another operation is running: ${describe(other)}. ` +
      "Wait for its end, or interrupt it, and repeat this command.",
  );
}
