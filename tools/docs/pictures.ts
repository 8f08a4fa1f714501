/** Generates the pictures of the web page for the documentation. Argument: the output directory. */
import type { ClusterDocument } from "../../src/api/cluster_document.ts";
import { Chromium } from "../../tests/browser/chromium.ts";
import { ClusterServer } from "../../tests/browser/cluster_server.ts";
import {
  DEGRADED,
  FAILOVER,
  HEALTHY,
  JOURNAL,
  NO_QUORUM,
} from "../../tests/browser/example_clusters.ts";

type Scheme = "light" | "dark";

const PICTURES: readonly [name: string, cluster: ClusterDocument, width: number, scheme: Scheme][] =
  [
    ["healthy", HEALTHY, 1280, "light"],
    ["failover", FAILOVER, 1280, "dark"],
    ["degraded", DEGRADED, 380, "dark"],
    ["no-quorum", NO_QUORUM, 380, "light"],
  ];

const [directory] = Deno.args;
if (directory === undefined) throw new Error("Usage: pictures.ts DIRECTORY");
await using browser = await Chromium.start();
for (const [name, cluster, width, scheme] of PICTURES) {
  await using server = new ClusterServer(cluster);
  await using page = await browser.page();
  await page.setView({ width, scheme });
  await page.show(server.url);
  JOURNAL.forEach((event) => server.sendEvent(event));
  await page.untilText("#journal", /connected to ZooKeeper/);
  await page.picture(`${directory}/${name}.webp`);
}
