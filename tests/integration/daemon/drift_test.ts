import assert from "node:assert/strict";
import type { Finding } from "../../../src/diagnosis/rules/finding.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";
import { fullTest } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const COMMAND = "masterd.jobmanager.command: sh conf/app.sh";

async function writeProgram({ home }: TestMaster, version: number): Promise<void> {
  const path = `${home.homeDir}/conf/app.sh`;
  await Deno.writeTextFile(path, `trap : HUP; while :; do sleep 1; done # ${version}\n`);
  await Deno.chmod(path, 0o644);
}

fullTest(
  "a stale configuration is reported until it is replaced, applied or declared",
  async () => {
    await using cluster = await twoMasters({ sessionTimeout: "30 s" });
    const { masters: [a, b], shared } = cluster;
    const findings = async () => {
      const { text } = await a.home.run("status", "--json");
      const all: Finding[] = JSON.parse(/^\{.*/m.exec(text)![0]).findings;
      return all.map(({ sentence, advice }) => `${sentence}. ${advice}`).join("\n");
    };
    const shows = (pattern: RegExp, read = findings) => until(read, (text) => pattern.test(text));
    await a.configure(
      `${COMMAND} new\nheartbeat.interval: 500 ms\nmasterd.notify: tee -a ${shared}/events`,
    );
    await b.configure(`${COMMAND} old`);
    await writeProgram(a, 1);
    await writeProgram(b, 2);
    a.start();
    await a.becomes("leader");
    b.start();
    await b.becomes("standby");
    await shows(/differently: masterd.jobmanager.command and conf\/app.sh on .*masterd apply/);
    assert.equal((await a.home.run("status", "--wait=60")).code, 0);
    await shows(
      /masterd_finding\{name="configuration-differs"/,
      async () =>
        await (await fetch(`http://127.0.0.1:${b.port}/metrics`, { signal: testTimeout() })).text(),
    );
    await shows(/configuration-differs/, () => Deno.readTextFile(`${shared}/events`));

    await b.configure("masterd.drift.ignore: masterd.jobmanager.command");
    await writeProgram(a, 2);
    await shows(/^The configuration on disk .*: conf\/app.sh on .*program reload/);
    const { code, text } = await a.home.run("program", "reload");
    assert.equal(code, 0, text);
    await until(findings, (text) => !text.includes("configur"));

    await b.home.start("taskmanager").waitForLine("registered with leader");
    await b.configure(`${COMMAND} new\nmasterd.taskmanager.command: sleep 1000`);
    await shows(
      new RegExp(`in use: .*command on localhost:${b.port}; .* on the worker .*masterd apply`),
    );
  },
);
