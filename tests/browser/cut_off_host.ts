/** Watches the pages of the cluster of tests/systemd/web_page.sh while the leader's host is cut off from the others, but not from the browser. */
import assert from "node:assert/strict";
import { violationsOf } from "./accessibility.ts";
import type { BrowserPage } from "./browser_page.ts";
import { Chromium } from "./chromium.ts";
import { until } from "../support/until.ts";

const HOSTS = [1, 2, 3];
const SERVING = /^The service is up on host(\d):8081, at 10\.77\.0\.100/;

async function ip(host: number, command: string): Promise<string> {
  const args = ["-n", `host${host}`, ...command.split(" ")];
  const { success, stdout } = await new Deno.Command("ip", { args, stderr: "inherit" }).output();
  assert.ok(success, command);
  return new TextDecoder().decode(stdout);
}

/** A wrong hardware address loses packets without an error, as a broken link does. */
async function setLinks(host: number, state: "cut" | "whole"): Promise<void> {
  for (const other of HOSTS.filter((one) => one !== host)) {
    for (const [from, to] of [[host, other], [other, host]] as const) {
      const address = `02:00:00:00:00:${state === "cut" ? "99" : `0${to}`}`;
      await ip(from, `neighbour replace 10.77.0.${to} lladdr ${address} dev eth0`);
    }
  }
}

async function untilServing(
  page: BrowserPage,
  isWanted: (host: number) => boolean,
): Promise<number> {
  const read = async () => Number(SERVING.exec(await page.text("#service"))?.[1] ?? 0);
  const host = await until(read, (host) => host > 0 && isWanted(host));
  assert.match(await ip(host, "address show dev eth0"), /10\.77\.0\.100/);
  return host;
}

async function inspect(page: BrowserPage, name: string): Promise<void> {
  const directory = Deno.env.get("PICTURES");
  for (const width of [320, 1280]) {
    await page.setView({ width });
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, name);
    if (directory) await page.picture(`${directory}/${name}-${width}.png`);
  }
  assert.doesNotMatch(await page.text("#live"), /`|\d\dT\d\d:/, name);
  assert.deepEqual(await violationsOf(page), [], name);
  console.log(`ok: ${name}: ${await page.text("#service")} | ${await page.text("#verdict")}`);
}

await using browser = await Chromium.start();
await using tabs = new AsyncDisposableStack();
const pages = new Map<number, BrowserPage>();
for (const host of HOSTS) {
  const page = tabs.use(await browser.page());
  await page.call("Security.setIgnoreCertificateErrors", { ignore: true });
  await page.show(`https://10.77.0.${host}:8081/`);
  await page.untilText(
    "#verdict",
    /All is well.* If the host of host\d:8081 fails, .* can take over/,
  );
  pages.set(host, page);
}

const old = await untilServing(pages.get(1)!, () => true);
const [alone, connected] = [pages.get(old)!, pages.get(old % 3 + 1)!];
await connected.untilText(
  "#masters",
  /^Leads .*Virtual IP 10\.77\.0\.100 Program units nginx\.service \(active\)/,
);
await inspect(connected, "healthy");

await setLinks(old, "cut");
const next = await untilServing(connected, (host) => host !== old);
assert.doesNotMatch(
  await alone.text("#live"),
  /All is well|can take over|The service is up|Leads /,
);
await connected.untilText(
  "#verdict",
  new RegExp(`host${old} is down or cut off.*No failover is possible .* quorum`),
);
await connected.untilText(
  "#masters",
  new RegExp(`^Leads host${next}:8081 .*nginx\\.service \\(active\\).*Missing host${old}`),
);
await connected.untilText("#servers", new RegExp(`host${old}:\\d+\\W+unreachable`));
await inspect(connected, "majority");
await alone.untilText(
  "#service",
  new RegExp(`unknown: .*host${old}:8081 has lost ZooKeeper and given up 10\\.77\\.0\\.100`),
);
await alone.untilText("#switchover-obstacle", /not current/);
assert.doesNotMatch(await ip(old, "address show dev eth0"), /10\.77\.0\.100/);
await inspect(alone, "cut-off");

// The cut-off host is not offered, and its silent ZooKeeper server does not make the request late.
const last = HOSTS.find((host) => host !== old && host !== next)!;
await connected.evaluate(`document.getElementById("switchover").click()`);
assert.equal(await connected.text("#target"), `host${last}:8081`);
await connected.write(Deno.env.get("TOKEN")!);
await connected.press("Enter");
assert.match(await connected.untilText("#switchover-result", /Dismiss/), /Done switched over/);
await untilServing(connected, (host) => host === last);
await inspect(connected, "switched");

await setLinks(old, "whole");
for (const page of pages.values()) {
  await page.untilText("#verdict", new RegExp(`^All is well: host${last}:8081 .* 2 standbys`));
}
console.log("ok: all pages have recovered");
