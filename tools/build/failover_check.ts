/**
 * Tests a binary with one failover: `failover_check.ts BINARY [JARS]`, where JARS is the directory that it must contain.
 * A build may use a runtime on which no other test has run.
 * @module
 */
import { execFile } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";

const LIMIT_MS = 60_000;
const CLEANUP_LIMIT_MS = 15_000;
const NOBODY = 65534;
const PROGRAMS = ["bash", "flock", "setsid", "setpriv", "grep", "sleep"];

/** A temporary directory in which commands run without root, and without the variables of the user's own cluster. */
class Sandbox implements Disposable {
  readonly path = Deno.makeTempDirSync({ prefix: "masterd-build-" });
  readonly #user = Deno.uid() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;

  async prepare(binary: string): Promise<void> {
    await Deno.copyFile(binary, `${this.path}/masterd`);
    await Deno.chmod(`${this.path}/masterd`, 0o755);
    if (this.#user) await Deno.chown(this.path, NOBODY, NOBODY);
  }

  async run(script: string, signal: AbortSignal): Promise<string> {
    const options = { ...this.#user, cwd: this.path, signal };
    const args = ["-i", `PATH=${Deno.env.get("PATH")}`, "bash", "-ec", script];
    return (await promisify(execFile)("env", args, options)).stdout;
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.path, { recursive: true });
  }
}

function freePorts(): number[] {
  using stack = new DisposableStack();
  return [1, 2, 3].map(() => stack.use(Deno.listen({ hostname: "127.0.0.1", port: 0 })).addr.port);
}

/** What this machine lacks for the test. Finding that out does not run the binary, so its defects cause no skip. */
async function findObstacle(
  sandbox: Sandbox,
  binary: string,
  signal: AbortSignal,
): Promise<string> {
  try {
    freePorts();
    await sandbox.prepare(binary);
    return await sandbox.run(
      `for name in ${
        PROGRAMS.join(" ")
      }; do type -P $name >/dev/null || echo "$name is missing"; done
      [[ -x $PWD/masterd ]] || echo "programs cannot run in $PWD; set TMPDIR to another directory"
      [[ -r /proc/self/stat ]] || echo "/proc is not mounted"`,
      signal,
    );
  } catch (error) {
    return `an ordinary user cannot run it in ${sandbox.path}: ${(error as Error).message}`;
  }
}

async function failOver(sandbox: Sandbox, signal: AbortSignal): Promise<void> {
  const [first, second, zookeeper] = freePorts();
  const run = (script: string) => sandbox.run(script, signal);
  const waitFor = async (condition: string) => {
    while (await run(`${condition} || echo no`)) await delay(100, undefined, { signal });
  };
  // Each run of the command notes whether the previous one has ended.
  await run(
    `echo 'exec 9>>runs; flock -n 9 && echo alone >&9 || echo overlap >&9; exec sleep 120' >job`,
  );
  await run(
    `./masterd init localhost:${first} localhost:${second} --zookeeper-port ${zookeeper} --config-dir conf \
      --no-workers --skip-checks --failover-time 20s --command 'bash job' -D masterd.zookeeper.server=embedded`,
  );
  await run("bin/start-cluster.sh");
  await waitFor("[[ -s runs ]]");
  // A nearly full disk makes the status unhealthy, but is no defect of the binary.
  const readLeader = async (): Promise<number> => {
    await run("./masterd leader --wait 60");
    const { masters } = JSON.parse(await run("./masterd status --json || true"));
    return masters.find(({ role }: { role: string }) => role === "leader")?.pid ??
      await readLeader();
  };
  Deno.kill(await readLeader(), "SIGKILL");
  await waitFor("(($(grep -c . runs) > 1))");
  await readLeader();
  if (await run("cat runs") !== "alone\nalone\n") {
    throw new Error("The command did not run exactly once on each leader");
  }
}

/**
 * Does not rely on the binary, which may be defective. Only its processes work in the directory. Their own user looks
 * for them, because root in a container may not inspect them.
 */
const KILL_PROCESSES = `directory=$PWD found=yes; cd /
while [[ $found ]]; do
  found=
  for process in /proc/[0-9]*; do
    [[ $process/cwd -ef $directory ]] && found=yes && kill -KILL "\${process#/proc/}" || true
  done
  sleep 0.1
done`;

async function verifyJars(sandbox: Sandbox, jars: string, signal: AbortSignal): Promise<void> {
  const sums = await sandbox.run(
    "./masterd unpack unpacked; cd unpacked/bin/lib/zookeeper; sha256sum -- *.jar",
    signal,
  );
  if (sums !== await Deno.readTextFile(`${jars}/SHA256SUMS`)) {
    throw new Error("The jars that it unpacks do not match third_party/zookeeper/SHA256SUMS");
  }
}

async function main(binary: string, jars?: string): Promise<number> {
  const interruption = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(name, () => interruption.abort(`it was interrupted`));
  }
  setTimeout(() => interruption.abort(`it took more than ${LIMIT_MS / 1000} s`), LIMIT_MS);
  const { signal } = interruption;
  using sandbox = new Sandbox();
  const obstacle = await findObstacle(sandbox, binary, signal);
  if (obstacle !== "") {
    console.error(`Warning: ${binary} was not tested with a failover: ${obstacle.trim()}`);
    return 0;
  }
  try {
    if (jars) {
      await verifyJars(sandbox, jars, signal);
      console.log(`${binary}: unpacked and verified the jars of Apache ZooKeeper`);
    }
    await failOver(sandbox, signal);
    console.log(`${binary}: passed a failover test in ${Math.round(performance.now() / 1000)} s`);
    return 0;
  } catch (error) {
    console.error(
      await sandbox.run("tail -n 20 log/* || true", AbortSignal.timeout(CLEANUP_LIMIT_MS)),
    );
    console.error(
      `${binary} has failed the failover test: ${signal.reason ?? (error as Error).message}`,
    );
    console.error(
      "The binary was kept, but do not use it on hosts. make dist packs a tested runtime.",
    );
    return 1;
  } finally {
    await sandbox.run(KILL_PROCESSES, AbortSignal.timeout(CLEANUP_LIMIT_MS));
  }
}

Deno.exit(await main(Deno.args[0]!, Deno.args[1]));
