/** Follows Flink's example as the README and its own page have it, in a copy of the project with free ports. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { fullTest } from "../support/full_run.ts";
import { TestDirectory } from "../support/test_directory.ts";
import { freePorts } from "../support/ports.ts";
import { requirePrograms } from "../support/programs.ts";
import { until } from "../support/until.ts";

requirePrograms(["curl"]);

const ROOT = new URL("../../", import.meta.url).pathname;
const COPIED = [
  "deno.json",
  "deno.lock",
  "main.ts",
  "bin",
  "conf",
  "examples",
  "src",
  "third_party",
  "tools",
];
const FILES = { text: "conf/masters", yaml: "conf/flink-conf.yaml", ini: "conf/zoo.cfg" };
const DENO_DIR = Deno.env.get("DENO_DIR") ?? `${ROOT}.cache/deno`;
const PORTS = /\b(2181|8081|8082)\b/g;

interface Block {
  kind: string;
  text: string;
}

/** A clone in which the ports of the example are replaced, also in the pages. */
class Clone implements AsyncDisposable {
  readonly #directory: TestDirectory;
  readonly #ports: Map<string, number>;

  private constructor(directory: TestDirectory) {
    const ports = freePorts(3);
    this.#directory = directory;
    this.#ports = new Map(["2181", "8081", "8082"].map((port, index) => [port, ports[index]!]));
  }

  static async create(): Promise<Clone> {
    const clone = new Clone(await TestDirectory.create({}));
    for (const name of COPIED) await cp(ROOT + name, clone.path(name), { recursive: true });
    for (const name of Object.values(FILES)) {
      await Deno.writeTextFile(clone.path(name), await clone.#localized(name));
    }
    // As on a machine without Java, even if this one has Debian's ZooKeeper.
    await clone.follow(`echo "masterd.zookeeper.server: embedded" >>${FILES.yaml}`);
    return clone;
  }

  path(name: string): string {
    return this.#directory.path(name);
  }

  async #localized(name: string): Promise<string> {
    const text = await Deno.readTextFile(ROOT + name);
    return text.replace(PORTS, (port) => String(this.#ports.get(port)));
  }

  async blocksOf(page: string, { from = "", to = "$(?![^])" } = {}): Promise<Block[]> {
    const [part] = new RegExp(`${from}.*?${to}`, "s").exec(await this.#localized(page))!;
    return [...part.matchAll(/^```(\w+)\n(.*?)\n```/gms)]
      .map(([, kind, text]) => ({ kind: kind!, text: text! }));
  }

  async run(commands: string): Promise<{ success: boolean; output: string }> {
    const { success, stdout } = await new Deno.Command("bash", {
      args: ["-euo", "pipefail", "-c", `exec 2>&1\n${commands}`],
      cwd: this.path(""),
      env: { MASTERD_DENO: Deno.execPath(), DENO_DIR, MASTERD_START_TIMEOUT: "300" },
    }).output();
    return { success, output: new TextDecoder().decode(stdout) };
  }

  /** Repeats a request, because the reader types it only after some seconds. */
  async follow(commands: string, shown = ""): Promise<void> {
    const fits = ({ success, output }: { success: boolean; output: string }) =>
      success && patternOf(shown).test(output);
    const result = commands.startsWith("curl ")
      ? await until(() => this.run(commands), fits)
      : await this.run(commands);
    assert.ok(fits(result), `${commands}\n${result.output}`);
  }

  /** The lines of a block that its file lacks. */
  async lacks({ kind, text }: Block): Promise<string[]> {
    const file = await Deno.readTextFile(this.path(FILES[kind as keyof typeof FILES]));
    return text.split("\n").filter((line) => !file.split("\n").includes(line));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.run("bin/stop-cluster.sh || true; bin/stop-zookeeper-quorum.sh");
    await this.#directory[Symbol.asyncDispose]();
  }
}

/** Matches output that has the lines in this order, with any text for an ellipsis and any port of the range. */
function patternOf(shown: string): RegExp {
  const parts = shown.split(/[\n…]/).map((part) => part.replace(/[^\w ]/g, "\\$&"));
  return new RegExp(parts.join(".*").replace("50000", "500(?:[01]\\d|2[0-5])"), "s");
}

fullTest("the commands of docs/flink-example.md print what the page shows", async () => {
  await using clone = await Clone.create();
  const blocks = await clone.blocksOf("docs/flink-example.md");
  for (const file of blocks.splice(0, 3)) assert.deepEqual(await clone.lacks(file), []);
  assert.ok(blocks.length > 0);
  for (const [index, { kind, text }] of blocks.entries()) {
    const next = blocks[index + 1];
    if (kind === "sh") await clone.follow(text, next?.kind === "text" ? next.text : "");
  }
});

Deno.test("Flink's example in the README starts a cluster that answers", async () => {
  await using clone = await Clone.create();
  const [masters, keys, commands] = await clone.blocksOf("README.md", {
    from: "## Flink's example",
    to: "\n## ",
  });
  const portRange = keys!.text.split("\n").at(-1)!;
  assert.deepEqual(await clone.lacks(masters!), []);
  assert.deepEqual(await clone.lacks(keys!), [portRange]);
  await clone.follow(`echo '${portRange}' >>${FILES.yaml}`);
  await clone.follow(commands!.text, '"rpcPort":50000…"role":');
});

fullTest("a storageDir without Hadoop gives the cause once, and leaves no daemon", async () => {
  await using clone = await Clone.create();
  const storeIn = (place: string) =>
    clone.follow(`sed -i 's|^\\(.*storageDir:\\).*|\\1 ${place}|' ${FILES.yaml}`);
  await storeIn("hdfs:///flink/recovery");
  await clone.follow(`echo "masterd.cluster.managed: true" >>${FILES.yaml}`);
  const { success, output } = await clone.run("env -u HADOOP_CONF_DIR bin/start-cluster.sh");
  assert.equal(success, false);
  assert.equal(output.match(/no Hadoop configuration/g)?.length, 1, output);
  assert.equal((await clone.run("find run -name '*.pid'")).output, "");
  await storeIn(/without Hadoop, write (\S+)/.exec(output)![1]!);
  await clone.follow("bin/start-cluster.sh --wait");
});

fullTest("masters start if only their own environment has Hadoop's configuration", async () => {
  await using clone = await Clone.create();
  await clone.follow(`
    sed -i 's|^\\(.*storageDir:\\).*|\\1 hdfs:///flink/recovery|' ${FILES.yaml}
    mkdir hadoop
    echo '<configuration><property><name>fs.defaultFS</name><value>webhdfs://localhost:1</value>
      </property></configuration>' >hadoop/core-site.xml
    sed -i "2i export HADOOP_CONF_DIR=$PWD/hadoop" bin/jobmanager.sh`);
  await clone.follow(
    "bin/start-cluster.sh",
    "warning: cannot read ZooKeeper\nStarting standalonesession\nStarting taskexecutor",
  );
});

fullTest("a storage without Hadoop stops no earlier daemon, even a frozen one", async () => {
  await using clone = await Clone.create();
  await clone.follow(`
    echo "masterd.cluster.managed: true" >>${FILES.yaml}
    bin/start-cluster.sh
    bin/jobmanager.sh stop
    sed -i 's|^\\(.*storageDir:\\).*|\\1 hdfs:///flink/recovery|' ${FILES.yaml}`);
  const start = () => clone.run("env -u HADOOP_CONF_DIR bin/start-cluster.sh");
  const besideMaster = await start();
  assert.equal(besideMaster.success, false);
  assert.doesNotMatch(besideMaster.output, /no master can use|Stopping/);

  await clone.follow("bin/jobmanager.sh stop-all; kill -STOP $(cut -f 1 run/*zookeeper*.pid)");
  const besideServer = await start();
  await clone.follow("kill -CONT $(cut -f 1 run/*zookeeper*.pid)");
  assert.match(besideServer.output, /no master can use/);
  assert.doesNotMatch(besideServer.output, /Stopping/);
});
