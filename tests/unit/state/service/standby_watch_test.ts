import assert from "node:assert/strict";
import type { StateAccess } from "../../../../src/state/status.ts";
import { watchAsStandby } from "../../../../src/state/service/standby_watch.ts";
import {
  encodeIdentity,
  markerName,
  newIdentity,
  type StateIdentity,
} from "../../../../src/state/identity.ts";
import { StateError } from "../../../../src/state/errors.ts";
import type { StateReader } from "../../../../src/state/state_reader.ts";
import { MemoryStorage } from "../../../support/memory_storage.ts";
import { until } from "../../../support/until.ts";
import { recordedLog } from "../../../support/recorded_log.ts";
import { runInBackground } from "../../../support/background.ts";
import { NEVER } from "../../../support/fakes/store.ts";

const TIMES = { ...NEVER, startAfterMs: 1, standbyCheckEveryMs: 1, standbyRetryEveryMs: 1 };

class Standby implements AsyncDisposable {
  readonly storage = new MemoryStorage({ url: "file:///state" });
  readonly log = recordedLog();
  readonly #watching: AsyncDisposable;
  identity: StateIdentity | undefined = newIdentity(this.storage);
  isLeading = false;
  rounds = 0;
  looks = 0;
  failure: Error | undefined;
  hasEntries = true;
  access: StateAccess | undefined;

  constructor(options: { requiresEntries?: boolean } = {}) {
    this.#watching = runInBackground((signal) =>
      watchAsStandby({
        openReader: () => this.#open(),
        isLeading: () => {
          this.rounds += 1;
          return this.isLeading;
        },
        requiresEntries: options.requiresEntries ?? false,
        onResult: (access) => this.access = access,
        times: TIMES,
        logger: this.log.logger,
      }, signal)
    );
  }

  get lines(): string {
    return this.log.lines.join("\n");
  }

  mark(): void {
    this.storage.blobs.set(markerName(this.identity!), encodeIdentity(this.identity!));
  }

  async untilNextCheck(): Promise<void> {
    const enough = this.looks + 3;
    await until(() => this.looks, (looks) => looks >= enough);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#watching[Symbol.asyncDispose]();
  }

  #open(): Promise<Pick<StateReader, "storage" | "sharedDirectory">> {
    this.looks += 1;
    if (this.failure !== undefined) return Promise.reject(this.failure);
    const { identity, storage, hasEntries } = this;
    const shared = identity && { identity, hasEntries };
    return Promise.resolve({ storage, sharedDirectory: () => Promise.resolve(shared) });
  }
}

Deno.test("a standby reports once that it could not use the state, and once that it could again", async () => {
  await using standby = new Standby();
  await standby.untilNextCheck();
  assert.match(
    standby.lines,
    /could not use the state as the leader .*does not contain this cluster's state/,
  );
  assert.equal(standby.log.lines.length, 1);
  standby.mark();
  await until(() => standby.log.lines.length, (count) => count === 2);
  assert.match(standby.lines, /could use the state again/);
});

Deno.test("a standby reports nothing while there is no state", async () => {
  await using standby = new Standby();
  standby.identity = undefined;
  await standby.untilNextCheck();
  assert.equal(standby.lines, "");
});

Deno.test("a standby without ZooKeeper reports nothing about the storage", async () => {
  await using standby = new Standby();
  standby.failure = new Error("ZooKeeper is away");
  await standby.untilNextCheck();
  assert.equal(standby.lines, "");
});

Deno.test("a standby reports that it could not use a state whose record in ZooKeeper is broken", async () => {
  await using standby = new Standby();
  standby.mark();
  await until(() => standby.access, (access) => access?.kind === "readable");
  const problem = "The state cannot be used: an import has not finished";
  standby.failure = new StateError("broken", problem);
  await standby.untilNextCheck();
  assert.deepEqual(standby.access, { kind: "unreadable", isNeeded: true, problem });
});

Deno.test("a standby that missed one timeout of the storage still reports that it can read the state", async () => {
  await using standby = new Standby();
  standby.mark();
  await until(() => standby.access, (access) => access?.kind === "readable");
  standby.storage.faults.push({ act: "read", kind: "timeout" }, { act: "read", kind: "timeout" });
  await until(() => standby.storage.faults.length, (count) => count === 0);
  await standby.untilNextCheck();
  assert.equal(standby.lines, "");
  assert.deepEqual(standby.access, { kind: "readable", isNeeded: true });
});

Deno.test("a standby reports storage that is unreachable several times in a row", async () => {
  await using standby = new Standby();
  standby.mark();
  const fault = { act: "read", kind: "unavailable" } as const;
  standby.storage.faults.push(fault, fault, fault);
  assert.match(await standby.log.line(/could not use the state as the leader/), /unavailable/);
});

Deno.test("a standby names the remedy if another user owns the files", async () => {
  await using standby = new Standby();
  standby.mark();
  standby.storage.faults.push({ act: "read", kind: "denied" });
  const line = await standby.log.line(/could not use the state as the leader/);
  assert.match(
    line,
    /this process has the user ID \d+; run masterd with the same user ID on all hosts/,
  );
});

Deno.test("a standby does not warn while nothing needs the state", async () => {
  await using standby = new Standby();
  standby.hasEntries = false;
  const line = await standby.log.line(
    /cannot read the storage of the leader, which holds no state/,
  );
  assert.match(line, /INFO/);
  assert.equal(standby.access?.isNeeded, false);
});

Deno.test("a standby warns before the first entry if a leader requires one", async () => {
  await using standby = new Standby({ requiresEntries: true });
  standby.hasEntries = false;
  assert.match(await standby.log.line(/could not use the state as the leader/), /WARN/);
});

Deno.test("a leader does not run the standby's check", async () => {
  await using standby = new Standby();
  standby.isLeading = true;
  await until(() => standby.rounds, (rounds) => rounds >= 3);
  assert.equal(standby.looks, 0);
});
