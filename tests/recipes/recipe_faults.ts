import assert from "node:assert/strict";
import { RANKS } from "../../src/election/fitness.ts";
import { resolve } from "node:path";
import { freePorts } from "../support/ports.ts";
import { until } from "../support/until.ts";
import { EXPIRING, type TestMaster, twoMasters } from "../support/daemons/two_masters.ts";
import { asNobody } from "../support/privileges.ts";
import { firstOrAll, shortOrFull } from "../support/full_run.ts";

const EXAMPLES = resolve(import.meta.dirname!, "../../examples");
export const IS_ROOT = Deno.uid() === 0;
export const USERS = IS_ROOT ? firstOrAll(1, ["an ordinary user", "root"]) : ["an ordinary user"];

/** Keeps one copy of the program busy. */
export interface Load extends AsyncDisposable {
  /** The latest wall clock time at which that copy is known to have worked; 0 before its first reply. */
  lastActive(): number;
}

export interface Recipe {
  name: string;
  /** The faults for CI. The full run has all. */
  shortFaults: readonly (keyof typeof FAULTS)[];
  /** Adapts a file of the recipe to a free port and a temporary directory. */
  localize(text: string, place: { port: number; shared: string }): string;
  rootSettings?: string;
  prepare?(shared: string): Promise<void>;
  load(port: number): Load;
  /** Runs after each fault, with the port of the new leader. */
  verify?(port: number): Promise<void>;
}

interface Fault {
  cause(leader: TestMaster): Promise<unknown> | void;
  /** By default, the master continues by itself. */
  repair?: "restart" | ((leader: TestMaster) => Promise<void> | void);
}

const FAULTS = {
  "a switchover": {
    cause: async ({ home }) => {
      const { text } = await until(() => home.run("switchover"), ({ code }) => code !== 1);
      assert.match(text, /switched over from .* ms$/m);
    },
  },
  "kill -9 of the command": {
    cause: async (leader) => Deno.kill(Number((await leader.status()).command!.pid), "SIGKILL"),
  },
  "kill -9 of the guard": {
    cause: async (leader) => Deno.kill(await leader.guardPid(), "SIGKILL"),
  },
  "kill -9 of the daemon": { cause: ({ process }) => process.signal("SIGKILL"), repair: "restart" },
  "kill -9 of daemon and guard": {
    cause: async (leader) => {
      const pids = [leader.process.pid, await leader.guardPid()];
      // Neither may notice the death of the other.
      for (const pid of pids) Deno.kill(pid, "SIGSTOP");
      for (const pid of pids) Deno.kill(pid, "SIGKILL");
    },
    repair: "restart",
  },
  "a frozen daemon": {
    cause: ({ process }) => process.signal("SIGSTOP"),
    repair: ({ process }) => process.signal("SIGCONT"),
  },
  "a partition": {
    cause: ({ link }) => link.setMode("drop"),
    repair: ({ link }) => link.setMode("pass"),
  },
} satisfies Record<string, Fault>;

/** Lets every failure of the command move it to the other master. */
const MOVES = ["restart-attempts=1", "stable-after=1 h", "cool-down=100 ms"]
  .flatMap((setting) => ["-D", `masterd.jobmanager.${setting}`]);

/** Checks after each fault that the old copy has not worked since the next master was elected. */
export async function runFaults(recipe: Recipe, user: string): Promise<void> {
  await using cluster = await twoMasters(EXPIRING);
  const { shared, masters } = cluster;
  const ports = new Map(freePorts(2).map((port, index) => [masters[index]!, port]));
  // PostgreSQL would recognize a second copy by its shared memory, which it cannot on another host.
  const ownIpc = IS_ROOT && await succeeds("unshare", "--ipc", "true") ? ["unshare", "--ipc"] : [];
  const prefix = [...ownIpc, ...(user === "root" ? [] : asNobody)];
  for (const [master, port] of ports) {
    const { homeDir } = master.home;
    const directory = `${homeDir}/conf`;
    for (const { name } of Deno.readDirSync(`${EXAMPLES}/${recipe.name}`)) {
      const text = await Deno.readTextFile(`${EXAMPLES}/${recipe.name}/${name}`);
      await Deno.writeTextFile(`${directory}/${name}`, recipe.localize(text, { port, shared }));
    }
    await master.configure(await Deno.readTextFile(`${directory}/settings.yaml`));
    await Deno.chmod(homeDir, 0o755);
    if (user === "root") await master.configure(recipe.rootSettings ?? "");
    else if (IS_ROOT) await succeeds("chown", "-R", "65534", homeDir);
  }
  await recipe.prepare?.(shared);
  let [leader, standby] = masters;
  leader.start(prefix, ...MOVES);
  await leader.becomes("leader");
  standby.start(prefix, ...MOVES);
  const faults: Record<string, Fault> = FAULTS;
  for (const name of shortOrFull<readonly string[]>(recipe.shortFaults, Object.keys(faults))) {
    const { cause, repair } = faults[name]!;
    await standby.becomes("standby");
    // A leader restarts its command if the standby is still cooling down.
    await cluster.bothQueued(RANKS.recovering);
    const load = recipe.load(ports.get(leader)!);
    try {
      await until(() => load.lastActive(), (time) => time > 0);
      await cause(leader);
      await standby.becomes("leader");
    } finally {
      await load[Symbol.asyncDispose]();
    }
    const overlapMs = Math.floor(load.lastActive()) - standby.timeOf("leadership acquired");
    assert.ok(overlapMs <= 0, `After ${name}, the old copy worked ${overlapMs} ms too long`);
    await recipe.verify?.(ports.get(standby)!);
    if (repair === "restart") leader.start(prefix, ...MOVES);
    else await repair?.(leader);
    [leader, standby] = [standby, leader];
  }
  for (const { process } of [standby, leader]) await process.stop();
}

export async function succeeds(...[program, ...args]: string[]): Promise<boolean> {
  return (await new Deno.Command(program!, { args, cwd: "/" }).output()).success;
}
