import { join } from "node:path";
import { TestProcess } from "../support/process.ts";
import { findJava } from "../support/zookeeper_installation.ts";

// Hadoop's web server generates classes, which newer Java versions allow only with these options.
const JVM_OPTIONS = ["--add-opens=java.base/java.lang=ALL-UNNAMED", "-Xmx768m", "-XX:+UseSerialGC"];

export interface HdfsClusterOptions {
  properties?: Readonly<Record<string, string | number | boolean>>;
  krb5Conf?: string;
  /** The directory of ssl-server.xml. */
  resources?: string;
}

/** A real Hadoop cluster with two name nodes, the first of them active, and two data nodes. */
export class HdfsCluster implements AsyncDisposable {
  readonly #process: TestProcess;
  /** The directory of its core-site.xml and hdfs-site.xml. */
  readonly confDir: string;

  /** @throws {Error} if `MASTERD_HADOOP_JARS` does not contain the jars */
  static async start(
    { properties = {}, krb5Conf, resources = "." }: HdfsClusterOptions = {},
  ): Promise<HdfsCluster> {
    const jars = Deno.env.get("MASTERD_HADOOP_JARS");
    if (!jars) {
      throw new Error("MASTERD_HADOOP_JARS is not set: run tools/test/run.sh");
    }
    const directory = await Deno.makeTempDir({ prefix: "masterd-hdfs-" });
    const program = new URL("./java/HdfsCluster.java", import.meta.url).pathname;
    const process = TestProcess.start(findJava(), {
      args: [...JVM_OPTIONS, ...(krb5Conf ? [`-Djava.security.krb5.conf=${krb5Conf}`] : []), ...[
        "-cp",
        `${resources}:${join(jars, "*")}`,
        program,
        directory,
      ], ...Object.entries(properties).map((property) => property.join("="))],
      cwd: directory,
      // The superuser.
      env: { HADOOP_USER_NAME: "masterd" },
    });
    const cluster = new HdfsCluster(process, directory);
    await process.waitForLine((line) => line === "ready", { limitMs: 120_000 });
    return cluster;
  }

  private constructor(process: TestProcess, directory: string) {
    this.#process = process;
    this.confDir = directory;
  }

  /** Sends a command, and waits until it is executed. */
  async order(words: string): Promise<void> {
    const from = this.#process.lines.length;
    // On a busy machine, the cluster needs minutes to create thousands of files.
    const done = this.#process.waitForLine(/^(ok|failed) /, { from, limitMs: 240_000 });
    await this.#process.writeLine(words);
    const { text } = await done;
    if (text !== `ok ${words}`) throw new Error(text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.kill();
    await Deno.remove(this.confDir, { recursive: true });
  }
}
