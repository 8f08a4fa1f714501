/** For the tests that kill a command after each of its steps: the kills, a client that writes state, and the checks. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Host } from "../support/hosts/host.ts";
import { quoted } from "../support/hosts/installation.ts";
import { success } from "../support/hosts/namespaces.ts";
import { until } from "../support/until.ts";
import type { Cluster } from "./cluster.ts";

/** The parts of a `Cluster` that are needed, so that a test can also set one up with `init`. */
type Site = Pick<Cluster, "network" | "home" | "run">;

const LIMIT_S = 600;
const TREES = new URL("server_trees.ts", import.meta.url).pathname;
/** A line that announces a step, or a part of a rolling restart. The group is its text without numbers and roles. */
const PROGRESS = "^(Step [0-9]+ of [0-9]+: )(.*)|^()((Restarting|Handing) [^(]*)";

/**
 * Repeats `masterd ARGS` until it succeeds. Each run is killed as soon as it announces work at which no earlier run was
 * killed, or `delayS` later, in the middle of that work. `only` selects the work by a part of its text. Returns the
 * output of each run.
 */
export async function killAfterEachStep(
  site: Site,
  args: string,
  { on, delayS = 0, only = "" }: { on: Host; delayS?: number; only?: string },
): Promise<string[]> {
  const seen = join(site.network.shared, `killed-${crypto.randomUUID()}`);
  const script = `touch ${seen}; progress=${quoted(PROGRESS)}
    exec 3< <(exec ./masterd ${args} 2>&1); pid=$!
    while IFS= read -r line <&3; do
      echo "$line"
      [[ $line =~ $progress ]] || continue
      work=\${BASH_REMATCH[2]}\${BASH_REMATCH[4]}
      [[ $work == *${quoted(only)}* ]] || continue
      ! grep -qxF -e "$work" ${seen} || continue
      echo "$work" >>${seen}; sleep ${delayS}; kill -KILL $pid
    done
    wait $pid`;
  const outputs: string[] = [];
  while (true) {
    const { code, lines } = await site.run(on, script, { limitS: LIMIT_S });
    outputs.push(lines.join("\n"));
    if (code === 0) break;
    assert.equal(code, 128 + 9, outputs.join("\n---\n"));
  }
  assert.ok(outputs.length > 1, `no run was killed:\n${outputs[0]}`);
  return outputs;
}

/** Stores new entries through the master of each of some hosts, and notes those that were acknowledged. */
export class StateWriter implements AsyncDisposable {
  readonly #site: Site;
  readonly #file: string;
  readonly #loops: Promise<unknown>;

  constructor(site: Site, hosts: readonly Host[], { port = 8081 } = {}) {
    const id = crypto.randomUUID().slice(0, 8);
    this.#site = site;
    this.#file = join(site.network.shared, `written-${id}`);
    // A host may get its installation later, and a master gets another RPC port at each start. 22 is a refusal by HTTP.
    const run = quoted(`${site.home}/run`);
    const loop = `until [[ -e ${this.#file}.end ]]; do
      name=w-${id}-$HOSTNAME-$((++count))
      sleep 0.3
      token=(${run}/*-${port}.token)
      [[ -e $token ]] || continue
      [[ $rpc ]] || rpc=$(curl -fs -m 5 "http://$HOSTNAME:${port}/api/v1/status" | grep -oP '"rpcPort": ?\\K\\d+' | head -n 1)
      curl -fs -m 5 -o /dev/null -X PUT -d "$name" -H "Authorization: Bearer $(<"$token")" \
        "http://$HOSTNAME:$rpc/rpc/v1/leaderships/current/state/$name"
      case $? in 0) echo "$name" >>${this.#file} ;; 22) ;; *) rpc= ;; esac
    done 2>/dev/null`;
    this.#loops = Promise.allSettled(hosts.map((host) => host.run(loop, { limitS: 3600 })));
  }

  /** Waits for one more acknowledgement, and asserts that the cluster has all entries. Returns their number. */
  async assertNothingLost(on: Host): Promise<number> {
    const before = (await this.#acknowledged()).length;
    const names = await until(() => this.#acknowledged(), ({ length }) => length > before);
    const { code, lines, errors } = await this.#site.run(on, "./masterd state ls --json");
    assert.equal(code, 0, errors);
    const { entries } = JSON.parse(lines.join("")) as { entries: { name: string }[] };
    const stored = new Set(entries.map(({ name }) => name));
    assert.deepEqual(names.filter((name) => !stored.has(name)), []);
    return names.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.writeTextFile(`${this.#file}.end`, "");
    await this.#loops;
  }

  async #acknowledged(): Promise<string[]> {
    return (await Deno.readTextFile(this.#file).catch(() => "")).split("\n").slice(0, -1);
  }
}

/** Asks each server of the quorum by itself. End the writers first. */
export async function assertEqualTrees(site: Site, on: Host): Promise<void> {
  // The cache of Deno may be a link to a place that the hosts lack.
  const bundle = join(site.network.shared, "server_trees.js");
  await success([Deno.execPath(), "bundle", "--quiet", "--platform=deno", "-o", bundle, TREES]);
  const command = [Deno.execPath(), "run", "--cached-only", "--allow-all", bundle, site.home];
  const { code, lines, errors } = await site.run(on, command.map(quoted).join(" "));
  assert.equal(code, 0, [...lines, errors].join("\n"));
}
