import assert from "node:assert/strict";
import type { BrowserPage } from "./browser_page.ts";
import { LONG_SESSION_MS, SHORT_SESSION } from "../support/daemons/local_cluster.ts";
import { stateCluster } from "../support/daemons/state_api.ts";
import { untilHeartbeats } from "../support/prometheus_text.ts";
import { Chromium } from "./chromium.ts";
import { fullTest } from "../support/full_run.ts";

Deno.test("the open page of a standby shows the new leader after the old one is killed", async () => {
  // The guard of the command closes the session. With a short one, a stall could end the term before the kill.
  await using cluster = await stateCluster(
    `high-availability.zookeeper.client.session-timeout: ${LONG_SESSION_MS} ms
masterd.jobmanager.command: sleep 600
`,
  );
  const [first, second] = cluster.ports;
  const leader = cluster.master(first);
  await cluster.untilStatus(first, ({ role }) => role === "leader");
  cluster.master(second);
  await cluster.untilStatus(second, ({ role }) => role === "standby");
  await using browser = await Chromium.start();
  await using page = await browser.page();
  await page.show(`http://localhost:${second}/`);
  await page.untilText(
    "#masters",
    new RegExp(`^Leads localhost:${first} .*Next in the queue localhost:${second}`),
  );
  await untilHeartbeats(first, second);
  await record(page);
  await leader.kill();
  await page.untilText("#masters", new RegExp(`^Leads localhost:${second} this page`));
  await page.untilText("#history", /without service, after a crash/);
  const deadIsNext = new RegExp(
    `localhost:${first} is next in the queue|Next in the queue localhost:${first}`,
  );
  assert.deepEqual((await recorded(page)).filter((text) => deadIsNext.test(text)), []);
});

fullTest(
  "the page of a frozen leader does not say that all is well once another one leads",
  async () => {
    await using browser = await Chromium.start();
    await using cluster = await stateCluster(SHORT_SESSION);
    await using tabs = new AsyncDisposableStack();
    const pages = new Map<number, BrowserPage>();
    for (const port of cluster.ports) {
      cluster.master(port);
      await cluster.untilStatus(port, ({ role }) => role === "leader" || role === "standby");
      pages.set(port, tabs.use(await browser.livePage(`http://localhost:${port}/`)));
    }
    // The start of a browser tab can outlast a short session, so either master may lead by now.
    const promise = /If the master localhost:(\d+) fails, localhost:(\d+) can take over/;
    const [, ...ports] = promise.exec(
      await pages.get(cluster.ports[0])!.untilText("#verdict", promise),
    )!;
    const [first, second] = ports.map(Number) as [number, number];
    const [leader, page] = [cluster.masters.get(first)!, pages.get(first)!];
    await untilHeartbeats(first, second);
    await record(page);
    Deno.kill(leader.pid, "SIGSTOP");
    try {
      await cluster.untilStatus(second, ({ role }) => role === "leader");
      await page.untilText("#link", /^Disconnected/);
    } finally {
      Deno.kill(leader.pid, "SIGCONT");
    }
    await page.untilText("#masters", new RegExp(`^Leads localhost:${second}.*Next in the queue`));
    const views = await recorded(page);
    const claim = new RegExp(`(All is well:|Leads|is up on) localhost:${first}`);
    const thawed = views.findLastIndex((text) => /^Disconnected/.test(text));
    assert.deepEqual(views.slice(thawed).filter((text) => claim.test(text)), []);
  },
);

fullTest("a page that is opened later has the current time", async () => {
  await using cluster = await stateCluster();
  const [port] = cluster.ports;
  await cluster.leader(port);
  await using browser = await Chromium.start();
  await using first = await browser.livePage(`http://localhost:${port}/`);
  await first.untilText("#masters", /For ([6-9]|\d\d) s|min/);
  const openedAt = Math.floor(Date.now() / 1000) * 1000;
  await using second = await browser.page();
  await second.call("Emulation.setTimezoneOverride", { timezoneId: "UTC" });
  await second.call("Page.addScriptToEvaluateOnNewDocument", { source: RECORDER });
  await second.show(`http://localhost:${port}/`);
  await second.untilText("#link", /^Live.*\d\d:\d\d:\d\d/);
  const [time] = (await recorded(second)).flatMap((text) =>
    /^Live.*? (\d\d:\d\d:\d\d)/.exec(text)?.[1] ?? []
  );
  const DAY_MS = 86_400_000;
  const aheadMs = (Date.parse(`1970-01-01T${time}Z`) - openedAt % DAY_MS + DAY_MS) % DAY_MS;
  assert.ok(aheadMs < DAY_MS / 2, `${time} is before ${new Date(openedAt).toISOString()}`);
});

fullTest(
  "the page shows that the only standby is in maintenance, also during a pause and without a leader",
  async () => {
    await using cluster = await stateCluster();
    const [first, second] = cluster.ports;
    const leader = await cluster.leader(first);
    cluster.master(second);
    await cluster.untilStatus(second, ({ role }) => role === "standby");
    await using browser = await Chromium.start();
    await using page = await browser.livePage(`http://localhost:${second}/`);
    await page.untilText("#verdict", new RegExp(`localhost:${second} can take over`));
    const ending = new RegExp(`masterd maintenance off localhost:${second}`);

    await cluster.operate(`maintenance on localhost:${second}`);
    assert.doesNotMatch(
      await page.untilText("#verdict", /Planned work.*is in maintenance/),
      /All is well|`|\dZ/,
    );
    assert.match(await page.text("#verdict"), ending);
    assert.equal(await page.evaluate(`document.querySelectorAll("#verdict .ok").length`), 0);
    await page.untilText("#switchover-obstacle", /no standby/);

    await cluster.operate("pause");
    const text = await page.untilText("#verdict", /masterd resume to end the pause/);
    assert.match(text, ending);
    assert.equal(text.match(/are paused|is paused/g)?.length, 1, text);
    await cluster.operate("resume");

    await record(page);
    await leader.kill();
    await page.untilText("#verdict", /About maintenance-without-leader/);
    assert.deepEqual(
      (await recorded(page)).filter((text) => /No master is running/.test(text)),
      [],
    );
  },
);

/** Keeps every text that the page shows, because some wrong ones would last only for a moment. */
const RECORDER = `
  globalThis.views = [];
  new MutationObserver(() => {
    const text = document.querySelector("main")?.innerText.replace(/\\s+/g, " ").trim() ?? "";
    if (text !== views.at(-1)) views.push(text);
  }).observe(document, { subtree: true, childList: true, characterData: true });
`;

async function record(page: BrowserPage): Promise<void> {
  await page.evaluate(RECORDER);
}

async function recorded(page: BrowserPage): Promise<string[]> {
  return await page.evaluate("views") as string[];
}
