/**
 * Tests whether a running master could start and connect again. The master does that itself, because only it has its
 * user and its sandbox. The test runs when somebody asks, and reads a file only after a change.
 * @module
 */
import type { ConfigurationReport } from "../../api/configuration_report.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeError } from "../../base/log/logger.ts";
import type { Content, Need } from "../../diagnosis/preflight/start_needs.ts";
import { expiryWarning } from "../../net/tls/expiry.ts";
import { stampOf } from "./named_files.ts";

interface Result extends Content {
  stamp: string;
  error?: string;
  retryAt?: number;
}

/** A failure can end without a change of the file, for example if the process had no free descriptor. */
const RETRY_MS = 10_000;

export class StartCheck {
  readonly #needs: readonly Need[];
  readonly #results = new WeakMap<Need, Result>();

  constructor(needs: readonly Need[]) {
    this.#needs = needs;
  }

  /** Makes one call to the disk at a time, so that a disk that hangs occupies only one thread. */
  async run(): Promise<Pick<ConfigurationReport, "unusable" | "expiring">> {
    const [unusable, expiring] = [new Set<string>(), new Set<string>()];
    const queue = [...this.#needs];
    for (const need of queue) {
      const { error, certificates = [], needs = [] } = await this.#resultOf(need);
      if (error !== undefined) unusable.add(error);
      for (const { isValid, text } of certificates.flatMap((one) => expiryWarning(one) ?? [])) {
        (isValid ? expiring : unusable).add(text);
      }
      queue.push(...needs);
    }
    return { unusable: [...unusable], expiring: [...expiring] };
  }

  async #resultOf(need: Need): Promise<Result> {
    let stamp = "";
    for (const path of need.paths) {
      if (path !== undefined) stamp += await Deno.stat(path).then(stampOf, String);
    }
    const known = this.#results.get(need);
    if (known?.stamp === stamp && monotonicNow() < (known.retryAt ?? Infinity)) return known;
    const result: Result = await Promise.try(need.read).then(
      (content) => ({ ...content, stamp }),
      (error) => ({ stamp, error: describeError(error), retryAt: monotonicNow() + RETRY_MS }),
    );
    this.#results.set(need, result);
    return result;
  }
}
