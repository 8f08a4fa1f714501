import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import type { Host } from "../support/hosts/host.ts";
import { userName } from "../support/hosts/identities.ts";
import { install, quoted } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";
import { requirePrograms } from "../support/programs.ts";
import { firstOrAll, shortOrFull } from "../support/full_run.ts";

requirePrograms(["nginx", "redis-server", "node", "curl", "java", "/usr/lib/postgresql"]);

const EXAMPLES = new URL("../../examples", import.meta.url).pathname;
const HOME = "/opt/masterd";
const POSTGRESQL_15 = "/usr/lib/postgresql/15";
const POSTGRESQL = `/usr/lib/postgresql/${[...Deno.readDirSync("/usr/lib/postgresql")][0]!.name}`;
const PSQL = `PGPASSWORD=secret ${POSTGRESQL}/bin/psql -XAt -h localhost -U ${
  userName === "root" ? "nobody" : userName
} postgres -c`;
/** Two hosts need one JVM instead of three. */
const HOSTS = shortOrFull(["host1", "host2"], ["host1", "host2", "host3"]);
const POLL = { intervalMs: 500 };

/** The commands are for a shell in masterd's directory. */
interface Recipe {
  /** What the README requires of each host, as root. */
  prepare?(shared: string): string;
  /** Applies what the README says about other cases. */
  adapt?(commands: string): string;
  /** Runs on each leader before it hands over. */
  write?: string;
  /** Succeeds on the next leader if the program works there. */
  verify: string;
}

const RECIPES: Record<string, Recipe> = {
  "nginx": { verify: 'curl -s "$(./masterd leader --service)" | grep "^$(hostname) "' },
  "scheduled-job": {
    prepare: () => `mkdir -p /opt/app/bin && cd /opt/app/bin &&
      printf '#!/bin/sh\\ntouch /tmp/report\\n' >report && chmod +x report`,
    write: "echo 1 | ./masterd state put last-run -",
    verify: 'test -e /tmp/report && [ "$(./masterd state get last-run)" -gt 1 ]',
  },
  "redis": {
    write: "redis-cli -e -p 6380 set greeting hello",
    verify: "redis-cli -p 6380 get greeting | grep hello",
  },
  "queue": { verify: "grep -x 1 state/queue/completed.log && curl -f localhost:7000/jobs" },
  "postgresql": {
    prepare: (shared) =>
      `mkdir -p /srv/shared && mount --bind ${shared} /srv/shared && chmod 777 /srv/shared`,
    adapt(commands) {
      // Without a terminal, initdb reads the password from its input.
      const initdb = "printf 'secret\\nsecret\\n' | setsid -w";
      if (userName !== "root") return `${initdb} ${commands}`;
      return `${initdb} setpriv --reuid=nobody --regid=nogroup --clear-groups ${commands}`
        .replace(/^cat .*/m, "$&\necho 'masterd.jobmanager.user: nobody' >>conf/flink-conf.yaml");
    },
    write: `${PSQL} 'CREATE TABLE IF NOT EXISTS answers AS SELECT 42'`,
    verify: `${PSQL} 'TABLE answers' | grep 42`,
  },
};

function shell(host: Host, commands: string) {
  // When it runs from the sources, init would otherwise find the conf of the repository.
  return host.run(`set -e; cd ${HOME}; export MASTERD_HOME="$PWD"\n${commands}`);
}

async function eventually(host: Host, commands: string): Promise<void> {
  await until(() => shell(host, commands), ({ code }) => code === 0, POLL);
}

/**
 * The commands up to the start of the cluster, and those that use it. tests/systemd/unit_recipes.sh
 * runs those with `--unit`, which need systemd.
 */
async function readCommands(name: string): Promise<string[]> {
  const blocks = (await Deno.readTextFile(`${EXAMPLES}/${name}/README.md`)).split("```\n");
  return blocks.find((block) => block.includes("./masterd init ") && !block.includes("--unit"))!
    .replace("host1 host2 host3", HOSTS.join(" "))
    // These hosts share the devices of the machine that runs the tests.
    .replace(" --watchdog", "")
    // They have no systemd either.
    .replace("./masterd install-units", "./masterd start-cluster --wait")
    .split(/(?<=^\.\/masterd start-cluster .*\n)/m);
}

for (const [name, recipe] of firstOrAll(1, Object.entries(RECIPES))) {
  const { prepare, adapt = String, write = "", verify } = recipe;
  Deno.test({
    name: `after the commands in the README of ${name}, each host can take over${whyNot}`,
    ignore: !rights,
    async fn() {
      await using network = await Network.start({ hosts: HOSTS.length });
      const { hosts } = network;
      const operator = network.host(1);
      for (const host of hosts) {
        await host.root("sh", "-c", prepare?.(quoted(network.shared)) ?? "");
      }
      await install(operator, HOME, { conf: {} });
      await cp(EXAMPLES, operator.path(`${HOME}/examples`), { recursive: true });
      const [setup, use = ""] = await readCommands(name);
      const version = `s|${POSTGRESQL_15}|${POSTGRESQL}|`;
      await shell(operator, `sed -i '${version}' examples/postgresql/settings.yaml`);

      const { code, errors } = await shell(
        operator,
        adapt(setup!.replace(POSTGRESQL_15, POSTGRESQL)),
      );
      assert.equal(code, 0, errors);
      assert.doesNotMatch(errors, /is ignored, because/);
      await eventually(operator, use);

      const { lines } = await shell(operator, "./masterd status --roles | grep leader | cut -f 1");
      let leader = hosts.find(({ name }) => name === lines[0])!;
      for (const next of hosts.filter((host) => host !== leader)) {
        await eventually(leader, write);
        await eventually(operator, `./masterd switchover --to ${next.name}:8081`);
        await eventually(next, verify);
        leader = next;
      }
    },
  });
}
