import assert from "node:assert/strict";
import { secretOf, tokenCluster } from "../support/daemons/tokens.ts";
import { freePorts } from "../support/ports.ts";
import { TestProcess } from "../support/process.ts";
import { until } from "../support/until.ts";
import { violationsOf } from "./accessibility.ts";
import { Chromium } from "./chromium.ts";

Deno.test("the page signs in and switches over behind a proxy with basic authentication", async () => {
  await using cluster = await tokenCluster("masterd.anonymous-read: false\n");
  const [first, second] = cluster.ports;
  const leader = await cluster.leader(first);
  cluster.master(second);
  const [port] = freePorts(1);
  const file = `${cluster.home.homeDir}/haproxy.cfg`;
  await Deno.writeTextFile(
    file,
    `global
  maxconn 100
userlist people
  user ann insecure-password secret
listen masterd
  mode http
  bind localhost:${port}
  option forwardfor
  http-request auth unless { http_auth(people) }
  server first localhost:${first}
`,
  );
  await using _proxy = TestProcess.start("/usr/sbin/haproxy", { args: ["-f", file] });
  await until(() => cluster.statusOf(port!, "/"), (status) => status === 401);
  await using browser = await Chromium.start();
  await using page = await browser.page();
  const enter = async (input: string, name: string) => {
    await until(
      () => page.evaluate(`document.activeElement.checkVisibility() && document.activeElement.id`),
      (id) => id === input,
    );
    await page.write(secretOf(name));
    await page.press("Enter");
  };

  await page.show(`http://ann:secret@localhost:${port}/`);
  await enter("read-token", "wrong");
  await page.untilText("#sign-in-error", /refused/);
  assert.deepEqual(await violationsOf(page), []);
  await enter("read-token", "read");
  await page.untilText("#masters", new RegExp(`Next in the queue localhost:${second}`));
  await page.untilText("h1", /cluster_one/);

  await page.evaluate(`document.getElementById("switchover").click()`);
  await enter("token", "read");
  await page.untilText("#question-error", /prometheus lacks the role operate/);
  await enter("token", "operate");
  await page.untilText("#switchover-result", /switched over/);
  await page.untilText("#journal", /switchover requested: ann/);
  await leader.waitForLine(/audit - switchover requested by=ann .*forwardedFor=/);
});
