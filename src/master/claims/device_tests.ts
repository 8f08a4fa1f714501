/**
 * Finds an unusable or wrong fence device before it is needed. Some devices allow one session at a time. So the tests
 * run one after the other, are repeated before they report a failure, and stop during a takeover.
 * @module
 */
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { runTasks } from "../../base/async/run_together.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeError } from "../../base/log/logger.ts";
import type { HighAvailabilityServices } from "../../coordination/services.ts";
import type { FencePolicy } from "../../supervisor/fencing/rule.ts";
import type { FencingStatus } from "../../supervisor/fencing/status.ts";
import { deviceKey, judgeDevice } from "../../supervisor/fencing/verdict.ts";
import { byHost, type Power, type PowerOptions, wrongDevice } from "./power.ts";
import type { Trials } from "./trials.ts";
import type { WrongDevices } from "./wrong_devices.ts";

export interface DeviceTestsOptions extends Pick<PowerOptions, "others" | "isSilent" | "logger"> {
  power: Power;
  wrongDevices: WrongDevices;
  trials: Pick<Trials, "concern">;
  services: Pick<HighAvailabilityServices, "zookeeper">;
  policy: FencePolicy | undefined;
  hasWatchdog: boolean;
}

/** Of one host, with its current file. */
interface Test {
  master: string;
  /** Absent while the file is unread or unusable. */
  key?: string;
  /** Absent until it is known. */
  result?: { problem?: string };
  /** In a row. */
  failures: number;
  lastAt: number;
  retryAt?: number;
}

const FILES_INTERVAL_MS = 10_000;
const TEST_INTERVAL_MS = 600_000;
const RETEST_INTERVAL_MS = 60_000;
const ATTEMPTS = 3;
/** It grows with each failure, and is random, so that two masters do not meet again. */
const RETRY_MS = 5000;
const WRITE_LIMIT_MS = 5000;

export class DeviceTests {
  readonly isSuspended: LatestValue<boolean> = new LatestValue(false);
  readonly #options: DeviceTestsOptions;
  #tests = new Map<string, Test>();

  constructor(options: DeviceTestsOptions) {
    this.#options = options;
    for (const [host, master] of byHost(options.others())) this.#tests.set(host, untested(master));
  }

  get status(): Pick<FencingStatus, "devices" | "untested" | "hasFallback"> {
    const { wrongDevices, policy, hasWatchdog } = this.#options;
    const hasFallback = Boolean(policy?.fallback && hasWatchdog);
    const lossNeeds = hasFallback ? "watchdog" : "operator";
    const [devices, untested]: [FencingStatus["devices"], string[]] = [[], []];
    for (const [host, { key, result }] of this.#tests) {
      const wrong = key === undefined ? undefined : wrongDevices.find(key);
      if (wrong) devices.push({ host, problem: wrongDevice(host, wrong), lossNeeds });
      else if (result) devices.push({ host, problem: result.problem });
      else untested.push(host);
    }
    return {
      devices,
      untested: untested.length > 0 ? untested : undefined,
      ...hasFallback && { hasFallback },
    };
  }

  /** Runs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#readFiles(signal);
    await runTasks({
      files: async (signal) => {
        while (true) await delay(FILES_INTERVAL_MS, { signal }).then(() => this.#readFiles(signal));
      },
      tests: async (signal) => {
        while (true) {
          await this.isSuspended.until((is) => !is, { signal });
          await runTasks({
            takeover: (signal) => this.isSuspended.until(Boolean, { signal }),
            tests: (signal) => this.#keepTesting(signal),
          }, signal);
          signal.throwIfAborted();
        }
      },
    }, signal);
  }

  /** A deployment or a rollback changes them without a reload, and the next attempt to fence would use them. */
  async #readFiles(signal: AbortSignal): Promise<void> {
    const { power } = this.#options;
    const tests = new Map<string, Test>();
    for (const [host, master] of await abortable(power.listedMasters(), signal)) {
      const last = this.#tests.get(host);
      try {
        const key = deviceKey(host, await abortable(power.open(host), signal));
        tests.set(host, last?.key === key ? last : { ...untested(master), key });
      } catch (error) {
        signal.throwIfAborted();
        const test = { ...untested(master), result: last?.result };
        this.#report(host, test, describeError(error));
        tests.set(host, test);
      }
    }
    this.#tests = tests;
  }

  async #keepTesting(signal: AbortSignal): Promise<never> {
    while (true) {
      for (const [host, test] of this.#tests) {
        if (this.#dueAt(test) <= monotonicNow()) await this.#test(host, test, signal);
      }
      const nextAt = Math.min(...this.#tests.values().map((test) => this.#dueAt(test)));
      await delay(Math.max(1, Math.min(nextAt - monotonicNow(), FILES_INTERVAL_MS)), { signal });
    }
  }

  #dueAt({ key, result, lastAt, retryAt }: Test): number {
    if (key === undefined) return Infinity;
    const wrong = this.#options.wrongDevices.find(key);
    if (wrong?.isAfterOff) return Infinity;
    return retryAt ?? lastAt + (wrong || result?.problem ? RETEST_INTERVAL_MS : TEST_INTERVAL_MS);
  }

  async #test(host: string, test: Test, signal: AbortSignal): Promise<void> {
    const problem = await this.#judge(host, test, signal).then(() => undefined, describeError);
    signal.throwIfAborted();
    test.lastAt = monotonicNow();
    test.failures = problem === undefined ? 0 : test.failures + 1;
    const isRepeated = problem !== undefined && test.failures < ATTEMPTS;
    const pauseMs = RETRY_MS * test.failures * (1 + Math.random());
    test.retryAt = isRepeated ? test.lastAt + pauseMs : undefined;
    if (!isRepeated) this.#report(host, test, problem);
  }

  async #judge(host: string, { master, failures }: Test, signal: AbortSignal): Promise<void> {
    const { power, wrongDevices, trials, isSilent, services } = this.#options;
    const device = await abortable(power.open(host, { isPatient: failures > 0 }), signal);
    const key = deviceKey(host, device);
    const verdict = await judgeDevice(device, {
      isSilent: (signal) => isSilent(master, signal),
      signal,
    });
    if (verdict === "wrong") {
      wrongDevices.add({ host, device: key, isAfterOff: trials.concern(key) });
    }
    if (verdict !== "right" || !wrongDevices.find(key)) return;
    // Without ZooKeeper, the next test does that.
    await abandonAfter(
      async (signal) =>
        wrongDevices.acquit(await services.zookeeper!.connected(signal), key, signal),
      { act: "Recording the test", timeoutMs: WRITE_LIMIT_MS, signal },
    ).catch(() => {});
  }

  #report(host: string, test: Test, problem: string | undefined): void {
    if (problem && !test.result?.problem) {
      this.#options.logger.warn("cannot use a fence device", { host, problem });
    }
    test.result = { problem };
  }
}

function untested(master: string): Test {
  return { master, failures: 0, lastAt: -Infinity };
}
