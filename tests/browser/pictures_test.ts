import assert from "node:assert/strict";
import type { ClusterDocument } from "../../src/api/cluster_document.ts";
import { violationsOf } from "./accessibility.ts";
import type { BrowserPage } from "./browser_page.ts";
import { Chromium } from "./chromium.ts";
import { ClusterServer } from "./cluster_server.ts";
import { DEGRADED, FAILOVER, HEALTHY, JOURNAL, LARGE, NO_QUORUM } from "./example_clusters.ts";
import { firstOrAll } from "../support/full_run.ts";

const SITUATIONS: Readonly<Record<string, ClusterDocument>> = {
  "failover": FAILOVER,
  "large": LARGE,
  "healthy": HEALTHY,
  "no-quorum": NO_QUORUM,
  "degraded": DEGRADED,
};

for (const [name, cluster] of firstOrAll(2, Object.entries(SITUATIONS))) {
  Deno.test(`the page of a cluster that is ${name} fits the window, is accessible and logs no errors`, async () => {
    await using server = new ClusterServer({ ...cluster, switchover: true });
    await using browser = await Chromium.start();
    await using page = await browser.page();
    await page.setView({ width: 1280 });
    await page.show(server.url);
    await page.untilText("#verdict", /./);
    JOURNAL.forEach((event) => server.sendEvent(event));
    await page.untilText("#journal", /connected to ZooKeeper/);
    for (const width of [320, 1280]) {
      const schemes = ["light", "dark"] as const;
      for (const scheme of firstOrAll(1, width === 320 ? schemes : schemes.toReversed())) {
        await page.setView({ width, scheme });
        assert.deepEqual(await violationsOf(page), [], `${width} ${scheme}`);
        assert.equal(await overflow(page), 0, `${width} ${scheme}`);
      }
    }
    assert.deepEqual(page.complaints, []);
  });
}

/** Returns by how many pixels the page is wider than the window. */
async function overflow(page: BrowserPage): Promise<unknown> {
  return await page.evaluate(
    "Math.max(0, document.documentElement.scrollWidth - document.documentElement.clientWidth)",
  );
}
