import assert from "node:assert/strict";
import { cp, rename } from "node:fs/promises";
import { until } from "../support/until.ts";
import type { Host } from "../support/hosts/host.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { requirePrograms } from "../support/programs.ts";

requirePrograms(["nginx", "curl", "java"]);

const PROJECT = new URL("../..", import.meta.url).pathname;
const STAGE = "/home/masterd-0.4.0";
const POLL = { intervalMs: 500 };

/** The shell blocks of the tutorial, in their order. */
async function readBlocks(): Promise<string[]> {
  const page = await Deno.readTextFile(`${PROJECT}docs/tutorial.md`);
  return [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block!);
}

/** Stands in for `make dist`, which takes minutes. */
async function provideTarball(host: Host): Promise<void> {
  await install(host, STAGE, { conf: {} });
  await rename(host.path(`${STAGE}/conf`), host.path(`${STAGE}/conf.example`));
  await cp(`${PROJECT}conf`, host.path(`${STAGE}/conf.example`), { recursive: true });
  await cp(`${PROJECT}examples`, host.path(`${STAGE}/examples`), { recursive: true });
  const { code, errors } = await host.run("tar -czf masterd-0.4.0.tar.gz masterd-0.4.0");
  assert.equal(code, 0, errors);
}

Deno.test({
  name: `the commands of the tutorial lead through a switchover, a crash and a lost host${whyNot}`,
  ignore: !rights,
  async fn() {
    await using network = await Network.start({ hosts: 3 });
    const operator = network.host(1);
    const blocks = await readBlocks();
    const next = () => blocks.shift()!;
    const attempt = (commands: string) =>
      operator.run(`set -e; [ ! -d masterd ] || cd masterd\n${commands}`);
    const succeed = async (commands: string) => {
      const { code, lines, errors } = await attempt(commands);
      assert.equal(code, 0, `${commands}\n${lines.join("\n")}\n${errors}`);
      return lines.join("\n");
    };

    // The hosts have the packages of this machine.
    assert.match(next(), /^sudo apt-get install /);
    assert.match(next(), /^make dist /);
    await provideTarball(operator);
    await succeed(next());
    await succeed(next());
    assert.match(await succeed(next()), /^host\d:8081 +leader .* running .*^host\d \d+$/ms);
    assert.match(await succeed(next()), /^switched over .*^host2 \d+$/ms);

    const [, pid] = /^host2:8081 .* running +(\d+) /m.exec(await succeed("./masterd status"))!;
    assert.match(await succeed(next().replace("PID", pid!)), /^host[13] \d+$/m);
    await succeed(next());

    await succeed(next());
    await network.host(3).kill();
    const afterLoss = next();
    // The tutorial says to repeat this block if it was too early. A leader serves before it writes the history.
    const { lines } = await until(
      () => attempt(afterLoss),
      ({ code, lines }) => code === 0 && lines.some((line) => line.endsWith(" expired")),
      POLL,
    );
    assert.match(lines.join("\n"), /^host[12] \d+$.* expired$.* crashed$/ms);
    await network.host(3).boot();
    await succeed(next());

    // These hosts have no systemd. tests/packages runs this command.
    assert.deepEqual(blocks, ["./masterd install-units\n"]);
  },
});
