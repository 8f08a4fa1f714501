import assert from "node:assert/strict";
import { appendFile, mkdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { fullStep } from "../support/full_run.ts";
import { Deployment, exists } from "./deployment.ts";
import { lines } from "./installation.ts";
import { clusterConf } from "./ssh_cluster.ts";

const KEY = /^masterd\.jobmanager\.files-from: "?([^"\n]*)/m;

Deno.test("a deployment that adds saved files compares the hosts", async (t) => {
  await using deployment = await Deployment.create();
  const { source } = deployment;
  const file = source.path("conf", "flink-conf.yaml");
  await source.configure({
    "flink-conf.yaml": clusterConf(),
    masters: lines("n1:8081", "n2:8081"),
  });
  const deploy = async (code: number, ...args: string[]): Promise<string> => {
    const outcome = await deployment.run(...args);
    assert.equal(outcome.code, code, outcome.errors);
    return [...outcome.lines, outcome.errors].join("\n");
  };
  const put = async (host: string, name: string, content: string): Promise<void> => {
    await mkdir(dirname(deployment.on(host, name)), { recursive: true });
    await writeFile(deployment.on(host, name), content);
  };
  const list = async (paths: string): Promise<void> => {
    const text = (await readFile(file, "utf8")).replace(/^masterd.jobmanager.files: .*\n/m, "");
    await writeFile(file, `${text}masterd.jobmanager.files: ${paths}\n`);
  };
  const choice = async () =>
    KEY.exec(await readFile(deployment.on("n2", "conf", "flink-conf.yaml"), "utf8"))?.[1];
  await deploy(0);

  await t.step("the same files need no choice", async () => {
    for (const host of ["n1", "n2"]) await put(host, "same/it's a\nfile", "1");
    await put("n1", "same/lost+found/part", "of the host");
    await list("same/, missing");
    assert.match(await deploy(0), /All hosts have the same files/);
    assert.equal(await choice(), undefined);
  });

  await t.step("different ones are shown, until a host is chosen", async () => {
    await put("n1", "data/db", "");
    await put("n2", "data/db", "production\n");
    await utimes(deployment.on("n2", "data/db"), 1e9, 1e9);
    await list("same/, data/");
    const text = await deploy(1);
    assert.match(text, /^ {2}n1: 1 file \(0 B\), changed 2/m);
    assert.match(text, /^ {2}n2: 1 file \(11 B\), changed 2001-09-09T01:46:40Z$/m);
    assert.match(await deploy(1, "--files-from", "n3"), /n3 has no master/);
    assert.match(await deploy(0, "--files-from", "n2", "--dry-run"), /Would set .*: n2:data/);
    assert.doesNotMatch(await readFile(file, "utf8"), KEY);
    await deploy(0, "--files-from", "n2");
    assert.equal(await choice(), "n2:data");
  });

  await fullStep(t, "a later path does not inherit that choice", async () => {
    await put("n1", "key", "one");
    await put("n2", "key", "two");
    await list("same/, data/, key");
    assert.match(await deploy(1), /different files in .*key:/);
    await rm(deployment.on("n2", "key"));
    assert.match(await deploy(1, "--files-from", "n2"), /n2 has no files/);
    assert.match(await deploy(0), /The first start uses .*key of n1/);
    assert.equal(await choice(), "n1:key");
  });

  await fullStep(t, "a later choice shows the files, and needs some", async () => {
    await list("key");
    assert.match(await deploy(1, "--files-from", "n2"), /n2 has no files/);
    assert.match(await deploy(0, "--files-from", "n1"), /uses .*key of n1: 1 file \(3 B\)/);
    await list("same/, data/, key");
    await put("n2", "key", "one");
    await deploy(0, "--files-from", "n2");
  });

  await fullStep(t, "paths that are deployed may differ", async () => {
    await put("n2", "same/new", "");
    await appendFile(file, "env.log.max: 3\n");
    await deploy(0);
    assert.ok(await exists(deployment.on("n1", "data/db")));
  });
});
