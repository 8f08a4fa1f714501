import assert from "node:assert/strict";
import { closedCluster, secretOf, tokenCluster } from "../support/daemons/tokens.ts";
import { freePorts } from "../support/ports.ts";
import { TestProcess } from "../support/process.ts";
import { until } from "../support/until.ts";
import { violationsOf } from "./accessibility.ts";
import { Chromium } from "./chromium.ts";
import { fullTest } from "../support/full_run.ts";

fullTest(
  "the page signs in and switches over behind a proxy with basic authentication",
  async () => {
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
        () =>
          page.evaluate(`document.activeElement.checkVisibility() && document.activeElement.id`),
        (id) => id === input,
      );
      await page.write(secretOf(name));
      await page.press("Enter");
    };

    await page.show(`http://ann:secret@localhost:${port}/`);
    await enter("read-token", "“read”");
    await page.untilText("#sign-in-error", /^A token has only ASCII/);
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
  },
);

Deno.test("the page of a closed cluster links to HTTPS instead of asking for a token", async () => {
  await using cluster = await closedCluster();
  const [first, second] = cluster.ports;
  await cluster.leader(first);
  cluster.master(second);
  await using browser = await Chromium.start();
  await using page = await browser.page();
  await page.call("Security.setIgnoreCertificateErrors", { ignore: true });
  const untilFocused = (wanted: string) =>
    until(
      () => page.evaluate(`document.activeElement.checkVisibility() && document.activeElement.id`),
      (id) => id === wanted,
    );
  const openDialog = async () => {
    await page.untilText("#masters", new RegExp(`Next in the queue localhost:${second}`));
    await page.evaluate(`document.getElementById("switchover").click()`);
  };
  // Chromium resolves this name to the loopback interface, but the page takes it for another machine.
  const remote = `//remote.localhost:${first}/`;

  await page.show(`http://localhost:${first}/`);
  await openDialog();
  await untilFocused("token");
  await page.show(`http:${remote}`);
  await until(() => page.evaluate("location.href"), (url) => url === `http:${remote}`);
  await openDialog();
  await untilFocused("https-link");
  assert.deepEqual(await violationsOf(page), []);

  const conf = cluster.path("conf/flink-conf.yaml");
  await Deno.writeTextFile(conf, "masterd.anonymous-read: false\n", { append: true });
  for (const master of cluster.masters.values()) Deno.kill(master.pid, "SIGHUP");
  await until(() => cluster.statusOf(first, "/metrics"), (status) => status === 401);
  await page.show(`http:${remote}`);
  await page.untilText("#plain-title", /requires a token/);
  await untilFocused("https-link");
  assert.equal(await page.evaluate(`document.getElementById("sign-in").hidden`), true);

  await page.press("Enter");
  await untilFocused("read-token");
  assert.equal(await page.evaluate("location.href"), `https:${remote}`);
  await page.write(secretOf("read"));
  await page.press("Enter");
  await openDialog();
  await untilFocused("token");
  await page.write(secretOf("operate"));
  await page.press("Enter");
  await page.untilText("#switchover-result", /switched over/);
});
