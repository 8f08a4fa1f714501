import assert from "node:assert/strict";
import { until } from "../support/until.ts";
import { violationsOf } from "./accessibility.ts";
import type { BrowserPage } from "./browser_page.ts";
import { Chromium } from "./chromium.ts";
import { ClusterServer } from "./cluster_server.ts";
import {
  DEGRADED,
  FAILOVER,
  HEALTHY,
  hostile,
  JOURNAL,
  NO_QUORUM,
  reporting,
  TAKEN_OVER,
} from "./example_clusters.ts";

const NETWORK_ERROR = /^Failed to load resource: net::ERR_/;
const HOSTILE =
  `<img src=x onerror="document.title='taken'"><script>document.title="taken"</script>'"`;

Deno.test("the page of a scripted master", async (test) => {
  await using browser = await Chromium.start();

  await test.step("an open page follows a failover", async () => {
    await using server = new ClusterServer(HEALTHY);
    await using page = await browser.livePage(server.url);
    await page.setView({ width: 1280, isCalm: false });
    await page.untilText("#masters", /Leads db-1\.example:8081/);
    assert.match(await page.text("#verdict"), /^All is well.* If the host of db-1\S+ fails, db-2/);
    assert.match(await title(page), /^db-1\.example:8081 leads/);

    const servers = [
      { name: "zk-1:2181", state: "leader" },
      { name: "zk-2:2181", state: "unreachable" },
    ];
    server.setCluster({ ...HEALTHY, servers, program: "postgres", virtualIps: ["10.0.0.9"] });
    await page.untilText("#servers", /zk-1:2181\W+leader.*zk-2:2181\W+unreachable/);
    assert.match(await page.text("#masters"), /Virtual IP 10\.0\.0\.9 Program postgres/);
    assert.deepEqual(await violationsOf(page), []);

    server.setCluster(FAILOVER);
    await page.untilText("#masters", /Vacant No leader/);
    assert.match(await title(page), /^! No leader/);
    assert.match(await page.text("#verdict"), /^Critical There is no leader/);
    assert.match(await page.text("#live"), /^The service has been down since [\d:]{8}: no master/);
    assert.match(await page.text("#workers"), /Unknown/);

    server.setCluster(TAKEN_OVER);
    await page.untilText("#masters", /Leads db-2\.example:8081/);
    assert.match(await title(page), /^! db-2\.example:8081 leads/);
    assert.match(await page.text("#live"), /^The service is up on db-2.* cut off Master db-1/);
    assert.match(await page.text("#history"), /db-2\.example:8081 .*41 ms without service/);
    assert.deepEqual(page.complaints, []);
  });

  await test.step("the lease on the page counts down until it is renewed", async () => {
    await using server = new ClusterServer(HEALTHY);
    await using page = await browser.livePage(server.url);
    const left = async () =>
      Number(await page.evaluate(`document.querySelector("[role=meter]").ariaValueNow`));
    const first = await until(left, (value) => value > 0);
    await until(left, (value) => value < first);
    server.sendLease(9400, 9500);
    await until(left, (value) => value > first);
  });

  await test.step("a disconnected page shows that its data is stale, and how old it is, until it reconnects", async () => {
    await using server = new ClusterServer(HEALTHY);
    await using page = await browser.livePage(server.url);
    server.sendEvent(JOURNAL[0]!);
    await page.untilText("#journal", /no leader is known/);
    await server.stop();
    const text = await page.untilText("#link", /^Disconnected/);
    assert.match(text, /db-2\.example:8081 .*does not answer\. This data is .* old/);
    assert.match(text, /Other masters: db-1\.example:8081 db-3\.example:8081/);
    assert.match(await title(page), /^Disconnected from db-2\.example:8081/);
    assert.match(await page.text("#masters"), /^Last known leader db-1\.example:8081/);
    assert.equal(await page.text("#verdict"), "");
    assert.match(await page.text("#live"), /^The state of the service is unknown/);
    assert.doesNotMatch(await page.text("#live"), /so far|Leads|Next in the queue|being renewed/);

    server.start();
    await page.untilText("#link", /^Live/);
    assert.match(await title(page), /leads/);
    assert.equal(server.resumed[0], null);
    assert.match(server.resumed.at(-1)!, /\.1$/);
    assert.deepEqual(page.complaints.filter((text) => !NETWORK_ERROR.test(text)), []);
  });

  await test.step("a page without an event stream polls instead, and links to the entry of a finding", async () => {
    await using server = new ClusterServer(HEALTHY);
    server.isFull = true;
    await using page = await browser.page();
    await page.show(server.url);
    await page.untilText("#link", /^Polling every two seconds/);
    server.setCluster({ ...NO_QUORUM, ...reporting({ ...NO_QUORUM.verdict, name: "no-quorum" }) });
    await page.untilText("#verdict", /ZooKeeper is unreachable.*About no-quorum/);
    assert.equal(
      await page.evaluate("document.querySelector('#verdict a').pathname"),
      "/findings/no-quorum",
    );
    assert.deepEqual(await violationsOf(page), []);
  });

  await test.step("the page displays HTML from other parties as text and runs no script in it", async () => {
    await using server = new ClusterServer(hostile(HOSTILE));
    await using page = await browser.livePage(server.url);
    server.sendEvent({ kind: "leader", message: HOSTILE });
    await page.untilText("#journal", /onerror/);
    for (
      const part of ["service", "masters", "workers", "state", "history", "verdict", "journal"]
    ) {
      assert.ok((await page.text(`#${part}`)).includes(`<img src=x onerror=`), part);
    }
    assert.equal(
      await page.evaluate("document.querySelectorAll('#live img, #live script').length"),
      0,
    );
    assert.doesNotMatch(await title(page), /^taken/);
    assert.deepEqual(page.complaints, []);
  });

  await test.step("the page of a master without ZooKeeper shows only the last known leader", async () => {
    await using server = new ClusterServer(NO_QUORUM);
    await using page = await browser.livePage(server.url);
    const text = await page.untilText("#masters", /Last known leader/);
    assert.doesNotMatch(text, /Leads|Next|Missing|Vacant|No leader/);
    assert.match(text, /Standby without ZooKeeper db-2\.example:8081.* Unknown db-3\.example:8081/);
    assert.match(await title(page), /^! Last known leader: db-1\.example:8081/);
    server.setCluster({ ...NO_QUORUM, leader: null });
    await page.untilText("#masters", /Leader unknown/);
    assert.match(await title(page), /^! Leader unknown/);
  });

  await test.step("without JavaScript the page shows the role and leader that its master reports", async () => {
    await using server = new ClusterServer(HEALTHY);
    await using page = await browser.page();
    await page.call("Emulation.setScriptExecutionDisabled", { value: true });
    await page.show(server.url);
    const text = await page.untilText("#plain", /With JavaScript/);
    assert.match(text, /db-2\.example:8081 Role standby Leader http:\/\/db-1\.example:8081/);
  });

  await test.step("during a failure, the page shows no dead leader as healthy, and understates no gap", async () => {
    const [first, ...standbys] = HEALTHY.masters;
    await using server = new ClusterServer({
      ...HEALTHY,
      masters: [{ ...first!, isSilent: true }, ...standbys],
    });
    await using page = await browser.livePage(server.url);
    await page.untilText("#masters", /^Leader does not answer db-1\.example:8081/);
    assert.equal(await page.evaluate(`document.querySelectorAll(".leader, .active").length`), 0);
    assert.match(await title(page), /db-1\.example:8081 does not answer/);
    assert.deepEqual(await violationsOf(page), []);

    server.setCluster({ ...FAILOVER, masters: HEALTHY.masters });
    await page.untilText(
      "#masters",
      /Former leader db-1.* Next in the queue db-2.* Number 2 in the queue db-3/,
    );

    const [elected, ...others] = FAILOVER.masters;
    const [newest, before, ...older] = HEALTHY.history;
    server.setCluster({
      ...FAILOVER,
      masters: [{ ...elected!, isStarting: true }, ...others],
      history: [{ ...newest!, gapMs: null }, { ...before!, endedAt: null }, ...older],
    });
    await page.untilText("#masters", /Elected, starts the command db-2.*Next in the queue db-3/);
    const history = await page.text("#history");
    assert.match(history, /1 gap of unknown length; .*No leader now.*for at most/);
    assert.doesNotMatch(history, /so far/);
  });

  await test.step("the page shows every finding, a pause once, commands as code, and times in the browser's zone", async () => {
    const third = {
      name: "no-quorum",
      severity: "critical",
      sentence: "Since 2026-11-23T02:00:00Z, `masterd history --since 2026-11-23T02:00:00Z` fails",
      advice: null,
      consequences: [{
        severity: "warning",
        sentence: "`masterd status` fails, too",
        advice: null,
      }],
    } as const;
    await using server = new ClusterServer({
      ...DEGRADED,
      ...reporting(third, ...DEGRADED.findings),
    });
    await using page = await browser.livePage(server.url);
    await page.call("Emulation.setTimezoneOverride", { timezoneId: "Asia/Tokyo" });
    server.sendEvent({ kind: "pause", message: "`masterd pause` ran at 2026-11-23T02:10:00.000Z" });
    await page.untilText("#journal", /masterd pause ran at 11:10:00$/);
    const text = await page.text("#verdict");
    assert.match(
      text,
      /Since 11:00:00, masterd history --since 2026-11-23T02:00:00Z fails masterd status fails/,
    );
    assert.match(text, /The storage s3:.* fails/);
    assert.deepEqual(text.match(/paused since \S+|is paused/g), ["paused since 11:10:00"]);
    assert.doesNotMatch(await page.text("#live"), /`/);
    assert.deepEqual(await violationsOf(page), []);

    // Without a leader to ask, no finding may mention the pause.
    server.setCluster({ ...NO_QUORUM, paused: DEGRADED.paused });
    await page.untilText("#verdict", /unreachable.*Failover is paused By root@db-1 since 11:10:00/);
    await server.stop();
    await page.untilText("#verdict", /^At 11:14:07: Critical ZooKeeper is unreachable/);
  });

  await test.step("the entry of a finding is readable on a phone", async () => {
    await using server = new ClusterServer(DEGRADED);
    await using page = await browser.livePage(server.url);
    await page.setView({ width: 320, isPhone: true });
    await page.untilText("#verdict", /About paused/);
    await page.evaluate(`document.querySelector("a[href='findings/paused']").click()`);
    assert.doesNotMatch(
      await page.untilText("main", /^paused Severity: .*Remedy: .*masterd resume/),
      /`/,
    );
    await until(() => page.evaluate("document.readyState"), (state) => state === "complete");
    assert.deepEqual(
      await page.evaluate("[document.documentElement.scrollWidth, visualViewport.scale]"),
      [320, 1],
    );
    assert.deepEqual(await violationsOf(page), []);
    assert.deepEqual(page.complaints, []);
  });

  await test.step("the page of a leader stops believing it when its lease ends without news", async () => {
    await using server = new ClusterServer(TAKEN_OVER);
    await using page = await browser.livePage(server.url);
    // Polls never end, so only the lease can tell.
    await page.evaluate("globalThis.fetch = () => new Promise(() => {}), undefined");
    server.sendLease(100, 3000);
    await page.untilText("#masters", /^Last known leader db-2/);
    assert.doesNotMatch(await page.text("#live"), /is up on|can take over/);
    server.sendLease(60_000, 60_000);
    await page.untilText("#masters", /^Leads db-2/);

    const [own, ...others] = TAKEN_OVER.masters;
    server.setCluster({ ...TAKEN_OVER, masters: [{ ...own!, role: "standby" }, ...others] });
    await page.untilText("main", /^Live .*Last known leader db-2/);
  });
});

async function title(page: BrowserPage): Promise<string> {
  return await page.evaluate("document.title") as string;
}
