import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import type { CommandContext } from "../../../src/cli/command_context.ts";
import { findDirectories } from "../../../src/cli/configuration_files.ts";
import { parseOptions } from "../../../src/cli/options.ts";
import { COMMON } from "../../../src/cli/common_options.ts";
import { TestDirectory } from "../../support/test_directory.ts";

function findIn(context: object, words: readonly string[] = []) {
  const options = parseOptions(words, COMMON);
  return findDirectories({ environment: {}, options, ...context } as CommandContext);
}

const find = (workingDirectory: string, programFile: string, words?: readonly string[]) =>
  findIn({ workingDirectory, programFile }, words);

Deno.test("findDirectories() looks for conf in the working directory, next to the program, then in /etc/masterd", async () => {
  await using directory = await TestDirectory.create({
    "here/conf/config.yaml": "",
    "opt/conf/flink-conf.yaml": "",
    "other/conf/nginx.conf": "",
  });
  const root = directory.path();
  const program = `${root}/opt/masterd`;
  const at = (name: string) => ({ confDir: `${root}/${name}/conf`, homeDir: `${root}/${name}` });
  assert.deepEqual(find(`${root}/here`, program), at("here"));
  assert.deepEqual(find(root, program), at("opt"));
  // A directory of another program that is also called conf.
  assert.deepEqual(find(`${root}/other`, program), at("opt"));
  assert.deepEqual(find(`${root}/here`, program, ["-c", "../opt/conf"]), at("opt"));
});

Deno.test("findDirectories() refuses a MASTERD_HOME with an unexpanded shell variable", async () => {
  await using directory = await TestDirectory.create({ "conf/masters": "" });
  const root = directory.path();
  const environment = { MASTERD_HOME: "~/masterd", HOME: "/home/ann" };
  const context = { environment, workingDirectory: root };
  assert.throws(() => findIn(context, ["-c", "conf"]), {
    message: 'environment MASTERD_HOME: "~/masterd" is taken literally, because no shell ' +
      "replaces ~; write /home/ann/masterd",
  });
});

Deno.test("findDirectories() uses the installation, not the version inside it, as home", async () => {
  await using directory = await TestDirectory.create({
    "opt/conf/masters": "",
    "opt/versions/1/conf/masters": "",
  });
  const root = directory.path();
  const { confDir, homeDir } = find("/", `${root}/opt/versions/1/masterd`);
  assert.deepEqual([confDir, homeDir], [`${root}/opt/conf`, `${root}/opt`]);
});

Deno.test("findDirectories() returns conf in the working directory if there is none", async () => {
  await using directory = await TestDirectory.create();
  const root = directory.path();
  // This machine may have its own masterd installation.
  const { confDir } = find(root, `${root}/masterd`);
  assert.ok([`${root}/conf`, "/etc/masterd"].includes(confDir), confDir);
});

Deno.test("findDirectories() pairs /etc/masterd with /var/lib/masterd in a package", () => {
  const installed = { kind: "system", directory: "/usr/lib/masterd" };
  for (
    const environment of [
      {},
      { MASTERD_CONF_DIR: "/etc/masterd/" },
      { MASTERD_HOME: "/var/lib/masterd" },
    ]
  ) {
    const context = { environment, workingDirectory: "/missing", package: installed };
    assert.deepEqual(
      findIn(context),
      { confDir: "/etc/masterd", homeDir: "/var/lib/masterd", package: installed },
    );
  }
});

Deno.test(
  "findDirectories() keeps the paths of a single binary with /etc/masterd until it installs itself",
  () => {
    const homeOf = (command: string) =>
      findIn({ isSingleBinary: true, command, workingDirectory: "/" }, ["-c", "/etc/masterd"])
        .homeDir;
    // masterd may be installed on the machine that runs the tests.
    const installed = existsSync("/etc/state") ? "/etc" : "/var/lib/masterd";
    const current = existsSync("/var/lib/masterd/masterd") ? installed : "/etc";
    assert.deepEqual(["jobmanager", "zookeeper", "init"].map(homeOf), [
      current,
      current,
      installed,
    ]);
  },
);
