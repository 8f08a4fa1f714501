import assert from "node:assert/strict";
import { abortable, aborted } from "../../../../src/base/async/abortable.ts";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import { runTogether } from "../../../../src/base/async/run_together.ts";
import type { Configuration } from "../../../../src/config/configuration.ts";
import { unknownService } from "../../../../src/diagnosis/service.ts";
import { electionLayout } from "../../../../src/election/layout.ts";
import type { FollowedValues } from "../../../../src/master/master_observer.ts";
import { NOTHING_ANNOUNCED } from "../../../../src/master/notify/changes.ts";
import { testEvent } from "../../../../src/master/notify/event.ts";
import { masterView } from "../../../../src/master/notify/master_view.ts";
import { Notifier } from "../../../../src/master/notify/notifier.ts";
import { encodeRecord, newRecord } from "../../../../src/master/notify/shared_record.ts";
import { testConfiguration } from "../../../support/examples/configuration.ts";
import { STATUS } from "../../../support/examples/node_status.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";
import { recordedLog } from "../../../support/recorded_log.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";

const CONFIGURATION: Configuration = {
  ...testConfiguration(),
  notify: { argv: ["true"], timeoutMs: 60_000 },
};

Deno.test("An unfinished ok from before a reboot is not sent while the service is out", async () => {
  const zk = new FakeZooKeeper();
  zk.connect(10_000);
  const path = electionLayout(CONFIGURATION.zookeeper.namespace).notify;
  const source = { clusterId: "/c", reportedBy: "b:8081" };
  const event = {
    ...testEvent(source),
    event: "verdict",
    severity: "ok",
    finding: "well",
  } as const;
  await zk.createPath(path);
  await zk.setData(path, encodeRecord({ ...newRecord(), pending: [{ member: "gone@1", event }] }));
  const { logger, lines } = recordedLog();
  const view = masterView({
    status: () => ({ ...STATUS, role: "standby", leader: null }),
    snapshot: () => undefined,
  }, {
    leader: new LatestValue(undefined),
    zookeeper: { connected: () => Promise.resolve(zk.asZooKeeper) },
  } as unknown as FollowedValues);
  const notifier = new Notifier({ configuration: () => CONFIGURATION, logger }, view);
  const first = () => lines.find((line) => line.includes("notification sent"));
  await runTogether([
    (signal) => notifier.run(signal),
    (signal) => until(first, Boolean, { signal }),
  ], testTimeout());
  assert.match(first()!, /-no-leader/);
});

Deno.test("An alarm does not end with a leader that only the record still names", async () => {
  const zk = new FakeZooKeeper();
  zk.connect(10_000);
  const leader = { sessionId: "gone", name: "b:8081", epoch: "7" };
  const path = electionLayout(CONFIGURATION.zookeeper.namespace).notify;
  await zk.createPath(path);
  await zk.setData(
    path,
    encodeRecord({ ...newRecord(), announced: { ...NOTHING_ANNOUNCED, leader } }),
  );
  const session = Promise.withResolvers();
  const log = recordedLog();
  const view = masterView({
    status: () => ({ ...STATUS, role: "standby", leader: null }),
    snapshot: () => undefined,
  }, {
    leader: new LatestValue(undefined),
    zookeeper: {
      connected: (signal: AbortSignal) => abortable(session.promise, signal),
    },
  } as unknown as FollowedValues);
  const notifier = new Notifier({ configuration: () => CONFIGURATION, logger: log.logger }, view);
  const sent = () => log.lines.filter((line) => line.includes("notification sent"));
  await runTogether([(signal) => notifier.run(signal), async (signal) => {
    await until(sent, ({ length }) => length > 0, { signal });
    session.resolve(zk.asZooKeeper);
    await until(sent, ({ length }) => length > 1, { signal });
  }], testTimeout());
  assert.deepEqual(sent().map((line) => /\bid=\w+-(\S+)/.exec(line)?.[1]), [
    "no-leader",
    "no-leader",
  ]);
});

Deno.test("Retries do not hold up the events that wait in the shared record", async () => {
  const zk = new FakeZooKeeper();
  zk.connect(10_000);
  const { logger, lines } = recordedLog();
  const view = masterView({ status: () => STATUS, snapshot: () => undefined }, {
    leader: new LatestValue(undefined),
    zookeeper: { connected: () => Promise.resolve(zk.asZooKeeper) },
  } as unknown as FollowedValues);
  const path = electionLayout(CONFIGURATION.zookeeper.namespace).notify;
  await zk.createPath(path);
  const pending = [{ member: "gone@1", event: { ...testEvent(view.source), id: "old" } }];
  await zk.setData(path, encodeRecord({ ...newRecord(), pending }));
  const notify = {
    argv: ["sh", "-c", 'test "$MASTERD_EVENT_ID" != old'],
    timeoutMs: 60_000,
  } as const;
  const configuration = () => ({ ...CONFIGURATION, notify });
  const notifier = new Notifier({ configuration, logger, maxDelayMs: 1 }, view);
  const count = (text: string) => lines.filter((line) => line.includes(text)).length;
  await runTogether([
    (signal) => notifier.run(signal),
    (signal) => until(() => count("notification sent"), Boolean, { signal }),
  ], testTimeout());
  assert.equal(count("notification lost"), 1);
  assert.equal(count("pauseMs=15000"), 0);
});

/** The first event of a service that misses a server, and was last announced as degraded, while another cluster restarts it. */
async function duringServerRestart(state: "up" | "down"): Promise<string> {
  const zk = new FakeZooKeeper();
  zk.connect(10_000);
  await zk.createPath("/notify/~operation@servers-0000000001");
  const verdict = { ...NOTHING_ANNOUNCED.verdict, problems: ["service degraded"] };
  await zk.setData(
    "/notify",
    encodeRecord({ ...newRecord(), announced: { ...NOTHING_ANNOUNCED, verdict } }),
  );
  const { logger, lines } = recordedLog();
  const notifier = new Notifier(
    { configuration: () => CONFIGURATION, logger },
    {
      source: { clusterId: "/c", reportedBy: "a:8081" },
      sessions: { connected: () => Promise.resolve(zk.asZooKeeper) },
      recordPath: () => "/notify",
      leader: () => undefined,
      observe: () => ({
        leadership: { kind: "unknown" },
        service: { ...unknownService(""), state },
        findings: [{ name: "servers-missing", severity: "warning", sentence: "", advice: null }],
        problems: ["servers-missing"],
      }),
      follow: (_, signal) => aborted(signal),
    },
  );
  const first = () => lines.find((line) => line.includes("notification sent"));
  await runTogether([
    (signal) => notifier.run(signal),
    (signal) => until(first, Boolean, { signal }),
  ], testTimeout());
  return first()!;
}

Deno.test("Work of another cluster on ZooKeeper excuses a missing server, but no outage", async () => {
  const [up, down] = await Promise.all([duringServerRestart("up"), duringServerRestart("down")]);
  assert.match(up, /-info-servers-missing/);
  assert.match(down, /-warning-servers-missing/);
});
