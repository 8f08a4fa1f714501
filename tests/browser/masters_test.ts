import { SHORT_SESSION } from "../support/daemons/local_cluster.ts";
import { stateCluster } from "../support/daemons/state_api.ts";
import { untilHeartbeats } from "../support/prometheus_text.ts";
import { Chromium } from "./chromium.ts";

Deno.test("the open page of a standby shows the new leader after the old one is killed", async () => {
  await using cluster = await stateCluster(SHORT_SESSION);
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
  await leader.kill();
  await page.untilText("#masters", new RegExp(`^Leads localhost:${second} this page`));
  await page.untilText("#history", /without service, after a crash/);
});
