/**
 * Combines each lasting trouble with each event, and judges the result by what a client gets and what the hosts hold.
 * @module
 */
import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { inParallel } from "../../../src/base/async/in_parallel.ts";
import { fullTest, shortOrFull } from "../../support/full_run.ts";
import { rights, whyNot } from "../../support/hosts/namespaces.ts";
import { TEST_TIMEOUT_MS, testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { Site } from "./site.ts";

type Step = (site: Site) => unknown;

/** Only the full run has an idle machine, on which these times mean something. */
const OUTAGE_LIMIT_MS = shortOrFull(Infinity, 30_000);
const REPAIR_LIMIT_MS = shortOrFull(TEST_TIMEOUT_MS, 40_000);
/** Longer than the session, and than a host check needs to fail. */
const SETTLE_MS = 14_000;
/** A pair mostly waits, for about half a minute. */
const PARALLEL_PAIRS = 3;
/** Deno cannot attribute a leak to one of several concurrent steps. It still checks the whole test. */
const CONCURRENT = { sanitizeOps: false, sanitizeResources: false, sanitizeExit: false };
const SHORT_RUN = "a busy mount and a switchover";

/** With each of these, one host can still serve. */
const TROUBLES: Record<string, Step> = {
  "no trouble": () => {},
  "a busy mount": (site) => site.flag(site.first, "busy"),
  "a failing host check": (site) => site.flag(site.first, "sick"),
  "a broken standby": (site) => site.flag(site.second, "broken"),
  "a crash loop"(site) {
    site.flag(site.first, "broken");
    site.crashCommand(site.first);
  },
  async "a dead link"(site) {
    site.flag(site.first, "draining");
    await site.setLink(site.first, "down");
  },
  async "the fifth pulled cable"(site) {
    for (const host of [...site.masters, ...site.masters]) {
      await site.setLink(host, "down");
      await until(() => site.server(), (name) => name !== undefined && name !== host.name);
      await site.setLink(host, "up");
      await until(() => site.server(3000), Boolean);
    }
    await site.setLink(site.first, "down");
  },
};

/** An operator's command may fail, but must do no harm. */
const EVENTS: Record<string, Step> = {
  "no event": () => {},
  "a switchover": (site) => site.run("switchover"),
  "a restart of the program": (site) => site.run("program restart"),
  "a stop of the program": (site) => site.run("program stop").then(() => site.run("program start")),
  "a crash of the command": (site) => site.crashCommand(site.first),
};

/** The leader cannot refuse these, so a busy mount stays. See "When two copies can run" in docs/guarantees.md. */
const FORCING_EVENTS: Record<string, Step> = {
  "a restart of the master": (site) => site.restartMaster(site.first, "SIGTERM"),
  "a crash of the master": (site) => site.restartMaster(site.first, "SIGKILL"),
  async "a partition"(site) {
    await site.first.isolate();
    await delay(SETTLE_MS, { signal: testTimeout() });
    await site.first.plug();
    site.restartOutage();
  },
};

/** `isHeld`: a former leader keeps its mount, and can say so. */
async function judge(
  site: Site,
  { mayMountTwice, isHeld }: { mayMountTwice: boolean; isHeld: boolean },
): Promise<void> {
  site.forgetServer();
  if (isHeld) {
    await until(
      async () => (await site.run("status 2>&1")).lines.join("\n"),
      (text) => text.includes(`the cleanup on ${site.first.name}`),
    );
  } else {
    await until(
      () => site.server(shortOrFull(2000, SETTLE_MS)) ?? site.longestOutageMs > OUTAGE_LIMIT_MS,
      Boolean,
    );
    const { longestOutageMs: ms } = site;
    assert.ok(ms <= OUTAGE_LIMIT_MS, `no service for ${ms} ms`);
  }
  if (site.mounts.length > 1) assert.equal((await site.run("status")).code, 1);

  await site.repair();
  await until(
    async () => {
      assert.deepEqual(site.mounts, [site.server()]);
      return (await site.run("status")).lines.join("\n");
    },
    (text) => text.includes(`service is up on ${site.server()}`),
    { limitMs: REPAIR_LIMIT_MS, intervalMs: 1000 },
  );
  assert.deepEqual([...site.overlaps].filter((what) => what !== "mount" || !mayMountTwice), []);
}

async function withSite(test: Step): Promise<void> {
  await using site = await Site.start();
  try {
    await test(site);
  } catch (error) {
    console.log(site.logs);
    throw error;
  }
}

function runPair(trouble: string, event: string): Promise<void> {
  return withSite(async (site) => {
    await TROUBLES[trouble]!(site);
    await (EVENTS[event] ?? FORCING_EVENTS[event]!)(site);
    const keepsMount = trouble === "a busy mount" && event in FORCING_EVENTS;
    const isSilent = event === "a partition";
    await judge(site, { mayMountTwice: keepsMount && isSilent, isHeld: keepsMount && !isSilent });
  });
}

Deno.test(`one host serves after each pair${whyNot}`, { ignore: !rights }, async (test) => {
  const events = Object.keys({ ...EVENTS, ...FORCING_EVENTS });
  const pairs = Object.keys(TROUBLES)
    .flatMap((trouble) =>
      events.map((event) => ({ trouble, event, name: `${trouble} and ${event}` }))
    )
    .filter(({ name }) => shortOrFull(name === SHORT_RUN, true));
  await inParallel(pairs, shortOrFull(1, PARALLEL_PAIRS), async ({ trouble, event, name }) => {
    await test.step({ ...CONCURRENT, name, fn: () => runPair(trouble, event) });
  });
});

fullTest(
  `a leader without a link stays until it can unmount${whyNot}`,
  { ignore: !rights },
  () =>
    withSite(async (site) => {
      site.flag(site.first, "busy");
      await site.setLink(site.first, "down");
      await until(
        () => site.logs,
        (text) => text.includes("keeping leadership to prevent a second mount"),
      );
      await until(
        async () => (await site.run("status 2>&1")).lines.join("\n"),
        (text) => /critical: .*keeps leadership until its after-stop hook succeeds/.test(text),
      );
      assert.deepEqual(site.mounts, [site.first.name]);
      site.unflag(site.first, "busy");
      await until(() => site.server(), (name) => name === site.second.name);
      assert.deepEqual([...site.overlaps], []);
    }),
);
