import assert from "node:assert/strict";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { placeAddress } from "../../../src/supervisor/virtual_ip/placement.ts";
import { VirtualIps } from "../../../src/supervisor/virtual_ip/virtual_ips.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const IP = { address: "192.0.2.9", prefixLength: 24, device: "eth0" };
const NEVER = new AbortController().signal;
const LEASE = { deadline: () => Infinity, onRenewal: () => () => {}, lost: NEVER };

/** Only the first order succeeds. The second one fails, and the others wait for `stall`. */
function withFailingRenewals(
  lifetimeS: number,
  link = { isUp: true },
  stall: Promise<void> = Promise.resolve(),
): VirtualIps {
  const done = () => Promise.resolve();
  let orders = 0;
  return new VirtualIps(
    { ips: [IP], removal: "kernel", guard: [], logger: SILENT_LOGGER },
    {
      startGuard: () => ({
        async add() {
          if (++orders === 1) return lifetimeS;
          if (orders > 2) await stall;
          throw new Error("no buffer space");
        },
        exited: done(),
        gone: NEVER,
        isBusy: false,
        send() {},
        kill() {},
        [Symbol.asyncDispose]: done,
      }),
      watchChanges: done,
      findSettingProblem: () => undefined,
      placeAddresses() {
        const links = [{ index: 1, names: [IP.device], hasNeighbors: true, ...link }];
        return Promise.resolve([placeAddress(IP, { addresses: [], links })]);
      },
      removeAddresses: done,
      removeMovedAddresses: done,
      missingCapabilities: () => [],
      requireAnnouncer: done,
      announceAddress: done,
      findConflicts: () => Promise.resolve([]),
      readRoutes: () => Promise.resolve([]),
      watchRouteChanges: done,
      sinceBootMs: () => 0,
    },
  );
}

Deno.test("An address is not missing after a failed renewal, but as soon as its link is down", async () => {
  const link = { isUp: true };
  await using ips = withFailingRenewals(3600, link);
  await using _held = ips.hold(LEASE, testTimeout());
  await until(() => ips.problem, (problem) => problem !== undefined);
  assert.deepEqual(ips.missing, []);
  link.isUp = false;
  await ips.retest();
  assert.deepEqual(ips.missing, [IP.address]);
});

Deno.test("An address that is not renewed is missing when its lifetime ends", async () => {
  await using ips = withFailingRenewals(0.1);
  await using _held = ips.hold(LEASE, testTimeout());
  await until(() => ips.missing, (missing) => missing.includes(IP.address));
});

Deno.test("A failed renewal is no outage for the history while the kernel keeps the address", async () => {
  const link = { isUp: true };
  await using ips = withFailingRenewals(3600, link);
  await using _held = ips.hold(LEASE, testTimeout());
  await until(() => ips.problem, (problem) => problem !== undefined);
  assert.deepEqual([ips.evidence.missingSince.value, ips.allMissingSince], [undefined, undefined]);
  link.isUp = false;
  await until(() => ips.evidence.missingSince.value, Number.isFinite);
});

Deno.test("An address that expires while the next renewal hangs is an outage for the history", async () => {
  const stall = Promise.withResolvers<void>();
  await using ips = withFailingRenewals(1, { isUp: true }, stall.promise);
  await using _held = ips.hold(LEASE, testTimeout());
  await until(() => ips.evidence.missingSince.value, Number.isFinite).finally(stall.resolve);
});
