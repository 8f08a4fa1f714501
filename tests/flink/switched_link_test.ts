import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { findProcesses } from "../../src/hosts/daemons/process_table.ts";
import { FLINK_DAEMONS } from "../../src/flink/distribution.ts";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { freePorts } from "../support/ports.ts";
import { TestDirectory } from "../support/test_directory.ts";
import { fullStep } from "../support/full_run.ts";

Deno.test("commands find the daemons after the link to the installation was changed", async (test) => {
  const [port] = freePorts(1);
  await using flink = await fakeFlink(`localhost:${port}`, { jobManagers: 1 });
  await using directory = await TestDirectory.create({});
  const [link, patch, other] = ["flink", "patch", "other"].map((name) => directory.path(name));
  await flink.write("conf/workers", "localhost");
  await flink.write("conf/zoo.cfg", `clientPort=${port}`, "server.0=localhost:2888:3888");
  const addSetting = (home: string, line: string) =>
    Deno.writeTextFile(`${home}/conf/config.yaml`, `${line}\n`, { append: true });
  await addSetting(flink.home, "masterd.zookeeper.server: embedded");
  for (const copy of [patch!, other!]) await cp(flink.home, copy, { recursive: true });
  await addSetting(other!, "high-availability.cluster-id: /other");
  const pointTo = async (target: string) => {
    await Deno.symlink(target, `${link}.new`);
    await Deno.rename(`${link}.new`, link!);
  };
  const countProcesses = async () =>
    (await findProcesses(["jobmanager", "taskmanager", FLINK_DAEMONS.jobmanager.mainClass]))
      .filter(({ argv }) => [flink.home, link].some((home) => argv.includes(`${home}/conf`)))
      .length;
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-zookeeper-quorum"));
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  await flink.masterd("start-zookeeper-quorum");
  await pointTo(patch!);

  await test.step("no daemon starts twice, and another cluster stops none", async () => {
    await flink.masterd("start-cluster");
    const text = await flink.masterd(`start-cluster --flink ${link}`, 1);
    assert.ok(text.includes(`Run masterd stop-cluster --flink '${flink.home}'`), text);
    await flink.masterd(`stop-cluster --flink ${other}`);
    await flink.masterd("status --wait 120");
  });
  await test.step("stop-cluster stops those that were started in the old directory", async () => {
    assert.ok(await countProcesses() >= 3);
    await flink.masterd(`stop-cluster --flink ${link}`);
    assert.equal(await countProcesses(), 0);
  });
  await fullStep(test, "it also stops those that were started through the link", async () => {
    await pointTo(flink.home);
    await flink.masterd(`start-cluster --flink ${link}`);
    await pointTo(patch!);
    await flink.masterd(`stop-cluster --flink ${link}`);
    assert.equal(await countProcesses(), 0);
  });
  await fullStep(test, "it fails if the old configuration is gone", async () => {
    await flink.masterd("start-cluster");
    // With a running job, the command would already fail before it stops the TaskManagers.
    await flink.write("replies.json", JSON.stringify({ "/jobs/overview": { jobs: [] } }));
    await Deno.rename(`${flink.home}/conf`, `${flink.home}/gone`);
    try {
      assert.match(await flink.masterd(`stop-cluster --flink ${link}`, 1), /still in the election/);
    } finally {
      await Deno.rename(`${flink.home}/gone`, `${flink.home}/conf`);
    }
  });
  await test.step("a server is only named, because its data is in the old directory", async () => {
    const text = await flink.masterd(`stop-zookeeper-quorum --flink ${link}`, 1);
    assert.ok(text.includes(`Run masterd stop-zookeeper-quorum --flink '${flink.home}'`), text);
  });
});
