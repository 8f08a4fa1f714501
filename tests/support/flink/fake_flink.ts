import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { APPLICATION_DAEMON, FLINK_DAEMONS } from "../../../src/flink/distribution.ts";
import { ownProgram } from "../../../src/os/own_program.ts";
import { freePorts } from "../ports.ts";
import { TestProcess } from "../process.ts";
import { removeDirectory } from "../remove_directory.ts";

const FAKE = join(import.meta.dirname!, "fake_jobmanager.ts");

/** A directory that looks like a Flink. */
export async function fakeFlink(quorum: string, { jobManagers = 3, hasMemory = true } = {}) {
  const home = await Deno.makeTempDir({ prefix: "masterd flink " });
  const ports = freePorts(jobManagers);
  const write = async (name: string, ...lines: string[]) => {
    await Deno.mkdir(dirname(join(home, name)), { recursive: true });
    await Deno.writeTextFile(join(home, name), `${lines.join("\n")}\n`, { mode: 0o755 });
  };
  for (const name of ["bin/flink-console.sh", "lib/flink-dist-1.jar", "conf/workers"]) {
    await write(name);
  }
  await write("bin/java", "#!/bin/sh");
  const scripts = { "jobmanager": FLINK_DAEMONS.jobmanager, "standalone-job": APPLICATION_DAEMON };
  for (const [name, { mainClass }] of Object.entries(scripts)) {
    await write(
      `bin/${name}.sh`,
      "#!/bin/sh",
      `exec '${Deno.execPath()}' run --allow-all '${FAKE}' ${mainClass} --configDir "$FLINK_CONF_DIR" "$@"`,
    );
  }
  await write(
    "bin/taskmanager.sh",
    "#!/bin/sh",
    "for word; do case $word in taskmanager.resource-id=*) file=registered/${word#*=} ;; esac; done",
    '[ "${FLINK_CONF_DIR##*/}" = conf ] || cd "$FLINK_CONF_DIR"',
    `trap 'rm "$file"; exit 143' TERM`,
    'mkdir -p registered && touch "$file" && echo registered',
    "while :; do sleep 0.2; done",
  );
  await write("conf/masters", ...ports.map((port) => `localhost:${port}`));
  await write(
    "conf/config.yaml",
    "high-availability.type: zookeeper",
    `high-availability.zookeeper.quorum: ${quorum}`,
    "high-availability.storageDir: gs://only/for/flink",
    `env.java.home: ${home}`,
    ...hasMemory
      ? ["jobmanager", "taskmanager"].map((kind) => `${kind}.memory.process.size: 1g`)
      : [],
  );
  /** Lets applications leave checkpoints and savepoints in this directory. */
  const keepState = async () => {
    await write("checkpoint");
    await Deno.mkdir(`${home}/checkpoints`);
    await write(
      "conf/config.yaml",
      await Deno.readTextFile(`${home}/conf/config.yaml`),
      `execution.checkpointing.dir: ${home}/checkpoints`,
      `execution.checkpointing.savepoint-dir: ${home}/savepoints`,
    );
  };
  const masterd = async (line: string, code = 0) => {
    const env = { PATH: `${home}/bin:${Deno.env.get("PATH")}` };
    await using process = TestProcess.start(ownProgram()[0]!, {
      args: line.split(" "),
      cwd: home,
      env,
    });
    assert.equal((await process.ends({ limitMs: 240_000 })).code, code, process.text);
    // The two streams arrive in any order, even within a report.
    return ["stdout", "stderr"]
      .flatMap((stream) => process.lines.filter(({ from }) => from === stream))
      .map(({ text }) => text).join("\n");
  };
  return {
    home,
    ports,
    write,
    keepState,
    masterd,
    [Symbol.asyncDispose]: () => removeDirectory(home),
  };
}
