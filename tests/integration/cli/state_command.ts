import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { SOURCE_PROGRAM } from "../../support/daemons/program.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";
import { LocalCluster } from "../../support/daemons/local_cluster.ts";
import { STORAGE_DIR } from "../../support/daemons/state_api.ts";

/** The result of a command. */
export interface Run {
  code: number;
  out: string;
  errors: string;
}

export interface RunningCommand {
  child: Deno.ChildProcess;
  /** Its standard input. */
  input: WritableStreamDefaultWriter<Uint8Array>;
  ended: Promise<Run>;
}

/** A cluster without a token. */
export function plainCluster(conf = ""): Promise<LocalCluster> {
  return LocalCluster.create({
    server: { kind: quickKind },
    sessionTimeout: "10 s",
    conf: `high-availability.storageDir: ${STORAGE_DIR}\n${conf}`,
  });
}

/** Runs `masterd state` with these arguments and this standard input. */
export async function state(
  cluster: LocalCluster,
  words: readonly string[],
  input = "",
): Promise<Run> {
  const { input: writer, ended } = startState(cluster, words);
  // A command that fails does not read its input.
  await writer.write(new TextEncoder().encode(input)).catch(() => {});
  await writer.close().catch(() => {});
  return await ended;
}

/** Starts `masterd state`. Unlike a `TestProcess`, it passes input and output on unchanged. */
export function startState(cluster: LocalCluster, words: readonly string[]): RunningCommand {
  const child = new Deno.Command("setpriv", {
    args: ["--pdeathsig", "KILL", "--", ...SOURCE_PROGRAM, "state", ...words],
    cwd: cluster.home.homeDir,
    env: { MASTERD_HOME: cluster.home.homeDir },
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const input = child.stdin.getWriter();
  const ended = endOf(child);
  cluster.use({
    async [Symbol.asyncDispose]() {
      try {
        child.kill("SIGKILL");
      } catch {
        // It has already exited.
      }
      await Promise.allSettled([ended, input.abort()]);
    },
  });
  return { child, input, ended };
}

async function endOf(child: Deno.ChildProcess): Promise<Run> {
  const timer = setTimeout(() => child.kill("SIGKILL"), TEST_TIMEOUT_MS);
  try {
    const [{ code }, out, errors] = await Promise.all([
      child.status,
      new Response(child.stdout).text(),
      new Response(child.stderr).text(),
    ]);
    return { code, out, errors };
  } finally {
    clearTimeout(timer);
  }
}
