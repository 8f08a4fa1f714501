import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { canMount } from "../../support/private_mount.ts";
import { TestProcess } from "../../support/process.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const CHILD = `${import.meta.dirname}/hung_directory_child.ts`;

Deno.test({
  name: "a working directory that hangs does not block the thread of Flink's lease (needs root)",
  ignore: Deno.uid() !== 0 || !canMount || !existsSync("/dev/fuse"),
}, async () => {
  await using home = await TestDirectory.create({
    "lib/flink-dist-1.20.5.jar": "",
    "work/file": "",
    "conf/masters": "localhost:8081\nlocalhost:8082\n",
    "conf/workers": "localhost\n",
  });
  await home.write(
    "conf/config.yaml",
    "high-availability.type: zookeeper\nhigh-availability.zookeeper.quorum: localhost:2181\n" +
      `high-availability.storageDir: file://${home.path("ha")}\n`,
  );
  const child = [Deno.execPath(), "run", "-A", "--no-check", CHILD, home.path()];
  await using process = TestProcess.start("unshare", {
    args: ["--mount", "sh", "-c", 'exec "$@" <>/dev/fuse', "sh", ...child],
  });
  assert.equal((await process.ends()).code, 0, process.text);
  assert.match(process.text, /^marks: 1$/m);
});
