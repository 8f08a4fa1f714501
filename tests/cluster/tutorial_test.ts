/** Follows the tutorial with --command. These hosts have no systemd; tests/packages follows it with --unit. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { until } from "../support/until.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { requirePrograms } from "../support/programs.ts";

requirePrograms(["nginx", "curl", "java"]);

const PROJECT = new URL("../..", import.meta.url).pathname;
/** tools/test/suite.sh builds it. */
const BINARY = Deno.env.get("MASTERD_TEST_BINARY") ?? `${PROJECT}dist/masterd`;
/** Stands in for systemd, which would start the daemons. */
const START = "./masterd start-cluster --wait";
const NGINX_CONF = `user root root;
events {}
http { server { listen 80; root /var/www/html; index index.nginx-debian.html; } }`;

/** The shell blocks of the tutorial, in their order. The test waits for conditions instead of sleeping. */
async function readBlocks(): Promise<string[]> {
  const page = await Deno.readTextFile(`${PROJECT}docs/tutorial.md`);
  return [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) =>
    block!.replace(/^sleep .*\n/m, "")
  );
}

/** The hosts have the packages of this machine, but not its users, and an empty /var after each boot. */
async function prepareNginx(host: Host, installBlock: string): Promise<void> {
  await Deno.writeTextFile(host.path("/opt/nginx.conf"), NGINX_CONF);
  await host.root("mount", "--bind", "/opt/nginx.conf", "/etc/nginx/nginx.conf");
  await host.root("mkdir", "-p", "/var/www/html", "/var/log/nginx", "/var/lib/nginx");
  await host.root("sh", "-ec", installBlock.replace(/^(apt-get|systemctl) .*\n/gm, ""));
}

Deno.test({
  name: "the commands of the tutorial lead root through a switchover, a crash and a lost host",
  ignore: rights?.user !== "root",
  async fn() {
    await using network = await Network.start({ hosts: 3 });
    const operator = network.host(1);
    const blocks = await readBlocks();
    const next = () => blocks.shift()!;
    const attempt = (commands: string) => operator.run(`set -e; cd /opt/masterd\n${commands}`);
    const succeed = async (commands: string) => {
      const { code, lines, errors } = await attempt(commands);
      assert.equal(code, 0, `${commands}\n${lines.join("\n")}\n${errors}`);
      return lines.join("\n");
    };
    const untilPrints = (commands: string, expected: RegExp) =>
      until(
        () => attempt(commands),
        ({ code, lines }) => code === 0 && expected.test(lines.join("\n")),
        { intervalMs: 500 },
      );

    const installBlock = next();
    for (const host of network.hosts) await prepareNginx(host, installBlock);
    assert.match(next(), /^make build\n/);
    await cp(BINARY, operator.path("/opt/masterd/masterd"));
    const withUnit = next();
    assert.ok((await Deno.readTextFile(`${PROJECT}README.md`)).includes(withUnit));
    await succeed(next());
    assert.equal(next(), "./masterd install-units\n");
    await succeed(START);
    assert.match(await succeed(next()), /^(host\d):8081 +leader .* running .*^\1$/ms);
    assert.match(await succeed(next()), /^host2$/m);

    const [, pid] = /^host2:8081 .* running +(\d+) /m.exec(await succeed("./masterd status"))!;
    const [kill, request] = next().split("\n");
    await succeed(kill!.replace("PID", pid!));
    await untilPrints(request!, /^host[13]$/);
    await succeed(START);

    await succeed(next());
    await network.host(3).kill();
    await untilPrints(next(), /^host[12]$.* expired\b.* crashed\b/ms);
    await network.host(3).boot();
    await prepareNginx(network.host(3), installBlock);
    await succeed(START);
    await succeed(next());
    assert.deepEqual(blocks, []);
  },
});
