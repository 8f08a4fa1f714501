/** Runs Java beside a running server, to find out whether its next start would work. */
import { basename } from "node:path";
import { StartError } from "../../base/start_error.ts";
import { javaOptionsOf } from "../../config/zoo_cfg/apache_server.ts";
import type { ApacheCopy } from "../../zookeeper_daemon/apache_choice.ts";
import { damagedJar, type NextStart } from "../../zookeeper_daemon/next_start.ts";
import { javaCommand } from "../daemons/java_command.ts";
import { call } from "../units/systemd.ts";

/** Options that would take the ports, files or memory of the running server. */
const EXCLUSIVE_OPTION =
  /^-(?:javaagent|agent|Xrun|Xlog|Dcom\.sun\.management|XX:.*(?:PreTouch|FlightRec))/;

/** Throws unless the shipped jars are intact, and Java accepts its options. */
export async function tryJava(apache: ApacheCopy, start: NextStart): Promise<void> {
  for (const jar of apache.shipped ? apache.jars : []) {
    // Loading node:crypto for sha256() would take longer than all checksums.
    const sum = new Uint8Array(await crypto.subtle.digest("SHA-256", await Deno.readFile(jar)));
    if (sum.toHex() !== apache.shipped!.sums.get(basename(jar))) throw damagedJar(jar);
  }
  await call([...await sharingJava(apache, start), "-version"]).catch((cause) => {
    throw new StartError(`Java does not start: ${cause.message}`, { cause });
  });
}

/** The command of the server's Java, without the options that only one process can have. */
export async function sharingJava(
  apache: ApacheCopy,
  { zooCfg, environment }: NextStart,
): Promise<string[]> {
  const { JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS, JVMFLAGS } = environment;
  const flags = [JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS, JVMFLAGS].join(" ").split(/\s+/)
    .filter((flag) => !EXCLUSIVE_OPTION.test(flag));
  return [
    ...["env", "-u", "JAVA_TOOL_OPTIONS", "-u", "JDK_JAVA_OPTIONS"],
    ...await javaCommand(apache, {
      environment: { ...environment, JVMFLAGS: flags.join(" ") },
      options: javaOptionsOf(zooCfg),
    }),
  ];
}
