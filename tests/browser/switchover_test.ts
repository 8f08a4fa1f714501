import assert from "node:assert/strict";
import { TICKET_MS } from "../../src/switchover/switchover_service.ts";
import { delay } from "../../src/base/async/delay.ts";
import type { ClusterDocument } from "../../src/api/cluster_document.ts";
import { secretOf, tokenCluster } from "../support/daemons/tokens.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { violationsOf } from "./accessibility.ts";
import type { BrowserPage } from "./browser_page.ts";
import { Chromium } from "./chromium.ts";
import { ClusterServer } from "./cluster_server.ts";
import { DEGRADED, FAILOVER, HEALTHY, NO_QUORUM } from "./example_clusters.ts";
import { fullStep, fullTest } from "../support/full_run.ts";

const RESULT = "#switchover-result";
const TOKEN = secretOf("operate");

Deno.test("a switchover on the page of a scripted master", async (test) => {
  await using browser = await Chromium.start();

  await test.step("a switchover can be started from the keyboard, with the token, after a confirmation", async () => {
    await using server = new ClusterServer({ ...HEALTHY, switchover: true });
    await using page = await browser.livePage(server.url);
    await page.untilText("#masters", /Leads/);
    await tabTo(page, "switchover");
    await page.press("Enter");
    await until(() => focused(page), (id) => id === "token");
    assert.match(await page.text("#question"), /db-1\.example:8081 stops its program/);
    assert.deepEqual(await violationsOf(page), []);
    await page.press("Escape");
    await until(() => focused(page), (id) => id === "switchover");
    assert.deepEqual(server.asked, []);

    // The audit blocks the page, which then takes its data for stale.
    server.setCluster({ ...HEALTHY, switchover: true });
    await until(
      () => page.evaluate(`document.getElementById("switchover").ariaDisabled`),
      (value) => value === "false",
    );
    await page.press("Enter");
    await until(() => focused(page), (id) => id === "token");
    await page.evaluate(`document.getElementById("target").value = "db-3.example:8081"`);
    await page.write("“right”");
    await page.press("Enter");
    await page.untilText("#question-error", /^A token has only ASCII .* without quotes/);
    await page.write("wrong");
    await page.press("Enter");
    await page.untilText("#question-error", /The token was refused/);
    await until(() => focused(page), (id) => id === "token");
    await page.write("right");
    await tabTo(page, "confirm");
    await page.press(" ");
    await page.untilText("#switchover-result", /switched over/);
    assert.deepEqual(server.asked, [
      { token: "right", body: { to: "db-3.example:8081", epoch: "4294967311", ticket: "ticket" } },
    ]);
    assert.deepEqual(await page.evaluate("[document.cookie, localStorage.length]"), ["", 0]);
  });

  await test.step("the result of a switchover has a time, shows a failure as one, and goes away", async () => {
    await using server = new ClusterServer({ ...HEALTHY, switchover: true });
    await using page = await browser.livePage(server.url);
    const cases = [
      [200, { outcome: "done", message: "moved" }, "ok", "Done moved"],
      [409, { outcome: "refused", message: "run `x`" }, "warning", "Nothing was changed run x"],
      [
        503,
        { outcome: "undone", message: "late" },
        "critical",
        "The switchover has not succeeded late",
      ],
      [504, "a proxy's page", "critical", "The outcome is unknown .*504. Check which master leads"],
    ] as const;
    for (const [status, body, severity, text] of cases) {
      server.switchoverAnswer = { status, body };
      await openDialog(page, "right");
      await page.press("Enter");
      await page.untilText(RESULT, new RegExp(`^\\d\\d:\\d\\d:\\d\\d ${text} Dismiss$`));
      const look = await page.evaluate(`document.querySelector("${RESULT} > div").className`);
      assert.equal(look, `verdict ${severity}`);
    }
    assert.deepEqual(await violationsOf(page), []);
    await page.evaluate(`document.querySelector("${RESULT} button").click()`);
    await page.untilText(RESULT, /^$/);

    await openDialog(page, "right");
    await page.press("Enter");
    await page.untilText(RESULT, /unknown/);
    await page.evaluate(`{
    const now = performance.now.bind(performance);
    performance.now = () => now() + 300_000;
  }`);
    await page.untilText(RESULT, /^$/);
  });

  await test.step("the page says why it cannot switch over", async () => {
    await using server = new ClusterServer(HEALTHY);
    await using page = await browser.livePage(server.url);
    const button = `document.getElementById("switchover")`;
    await page.untilText("#switchover-obstacle", /requires masterd\.token-file/);
    assert.equal(await page.evaluate(`${button}.checkVisibility()`), false);
    const cases: [ClusterDocument, RegExp][] = [
      [FAILOVER, /there is no leader/],
      [DEGRADED, /paused until masterd resume/],
      [NO_QUORUM, /not current/],
      [{ ...HEALTHY, masters: HEALTHY.masters.slice(0, 1) }, /no standby/],
    ];
    for (const [cluster, reason] of cases) {
      server.setCluster({ ...cluster, switchover: true });
      await page.untilText("#switchover-obstacle", reason);
      assert.equal(await page.evaluate(`${button}.checkVisibility()`), true);
      await page.evaluate(`${button}.click()`);
      assert.equal(await page.evaluate(`document.getElementById("question").open`), false);
    }
    server.setCluster({ ...HEALTHY, switchover: true });
    await page.untilText("#switchover-obstacle", /^$/);
  });

  await fullStep(
    test,
    "a switchover runs immediately although the browser has six tabs of its master",
    async () => {
      await using server = new ClusterServer({ ...HEALTHY, switchover: true });
      await using tabs = new AsyncDisposableStack();
      await using oldest = await browser.livePage(server.url);
      for (let count = 1; count < 6; count++) tabs.use(await browser.livePage(server.url));
      await until(() => server.streamCount, (count) => count === 3);
      await oldest.untilText("#link", /^Polling/);
      await openDialog(oldest, "right");
      await oldest.press("Enter");
      assert.match(await oldest.untilText(RESULT, /Dismiss/), /Done switched over/);
      await tabs.disposeAsync();
      await oldest.untilText("#link", /^Live/);
    },
  );
});

fullTest("a confirmation applies only to the leadership that the dialog has named", async () => {
  await using cluster = await tokenCluster();
  const [first, second] = cluster.ports;
  await cluster.leader(first);
  cluster.master(second);
  await using browser = await Chromium.start();
  await using page = await browser.livePage(`http://localhost:${first}/`);
  const epochNow = async () => (await cluster.status(second)).leader?.epoch;
  const moveTo = async (port: number): Promise<void> => {
    await cluster.operate(`switchover --to localhost:${port}`);
    await page.untilText("#question-change", new RegExp(`localhost:${port} leads now`));
    await cluster.untilStatus(
      second,
      ({ leader }) => leader?.address.endsWith(`:${port}`) === true,
    );
  };

  await openDialog(page, TOKEN);
  await moveTo(second);
  const before = await epochNow();
  await page.press("Enter");
  await page.untilText(
    RESULT,
    new RegExp(`localhost:${second} \\(epoch ${before}\\) is already the leader`),
  );

  // The same master leads again, but the operator has not seen what has happened meanwhile.
  await openDialog(page, TOKEN);
  await moveTo(first);
  await moveTo(second);
  const epoch = await epochNow();
  await page.press("Enter");
  await page.untilText(RESULT, /Nothing was changed Leadership has changed/);
  assert.equal(await epochNow(), epoch);
});

fullTest("a switchover whose request is delayed never runs", async () => {
  await using cluster = await tokenCluster();
  const [first, second] = cluster.ports;
  await cluster.leader(first);
  const standby = cluster.master(second);
  await cluster.untilStatus(second, ({ role }) => role === "standby");
  const { epoch } = (await cluster.status(first)).leader!;
  await using browser = await Chromium.start();
  await using delayed = await browser.livePage(`http://localhost:${first}/`);
  await using unanswered = await browser.livePage(`http://localhost:${second}/`);

  // As if it waited for a connection, or in a proxy.
  await delayed.call("Fetch.enable", { patterns: [{ urlPattern: "*/api/v1/switchover" }] });
  const held = delayed.next("Fetch.requestPaused");
  await openDialog(delayed, TOKEN);
  await delayed.press("Enter");
  const { requestId } = await held;
  const expiry = delay(TICKET_MS, { signal: testTimeout() });

  await openDialog(unanswered, TOKEN);
  Deno.kill(standby.pid, "SIGSTOP");
  try {
    await unanswered.press("Enter");
    await unanswered.untilText(RESULT, /Nothing was changed .* not answered in time/);
  } finally {
    Deno.kill(standby.pid, "SIGCONT");
    await expiry;
  }
  await delayed.call("Fetch.continueRequest", { requestId });
  await delayed.untilText(RESULT, /Nothing was changed The request was delayed/);
  await unanswered.untilText("#link", /^Live/);
  assert.equal((await cluster.status(first)).leader?.epoch, epoch);
  assert.doesNotMatch(standby.text, /switchover requested/);
});

/** Opens the dialog as soon as the page allows it, and leaves the focus in the field with the token. */
async function openDialog(page: BrowserPage, token: string): Promise<void> {
  const click =
    `document.getElementById("switchover").click(), document.getElementById("question").open`;
  await until(() => page.evaluate(click), Boolean);
  await page.evaluate(
    `document.getElementById("token").focus(), document.getElementById("token").select()`,
  );
  await page.write(token);
}

async function focused(page: BrowserPage): Promise<unknown> {
  return await page.evaluate("document.activeElement.id");
}

/** Presses Tab until the element has the focus. */
async function tabTo(page: BrowserPage, id: string): Promise<void> {
  for (let stops = 0; stops < 50; stops++) {
    await page.press("Tab");
    if (await focused(page) === id) return;
  }
  assert.fail(`${id} cannot be reached by the Tab key`);
}
