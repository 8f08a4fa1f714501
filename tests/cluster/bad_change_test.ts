/**
 * An operator deploys an invalid nginx.conf to three hosts that follow the recipe, with nginx bound to a virtual address.
 * @module
 */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { fullStep, shortOrFull } from "../support/full_run.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { TEST_TIMEOUT_MS } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";

const HOME = "/opt/masterd";
const EXAMPLES = new URL("../../examples", import.meta.url).pathname;
const ADDRESS = "10.77.0.99";
const REQUEST = `curl -fsS -m 10 http://${ADDRESS}:8080/`;
const BREAK = "echo 'mistake on;' >>conf/nginx.conf";
const NGINX_SAYS = /unknown directive "mistake" in \S*conf\/nginx\.conf/;
const FAILURES_MS = shortOrFull(0, 600_000);
const POLL = { intervalMs: 500 };

Deno.test({
  name: `an invalid nginx.conf is refused or undone${whyNot}`,
  // The scripts start masters without capabilities, so only those of root can add an address.
  ignore: !rights || Deno.uid() !== 0,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    const operator = network.host(1);
    const run = async (command: string, expected = 0) => {
      const { code, lines, errors } = await operator.run(`set -e; cd ${HOME}\n${command}`);
      const text = [...lines, errors].join("\n");
      assert.equal(code, expected, `${command}\n${text}`);
      return text;
    };
    const ofAllMasters = (route: string) => run(`curl -fsS -w '\\n' 'host[1-3]:8081/${route}'`);
    // On a busy machine, doctor can get no answer in time, and then says so.
    const completeDiagnosis = () =>
      until(
        () => run("./masterd doctor", 1),
        (text) => NGINX_SAYS.test(text) || !/not fetched|no answer/.test(text),
      );
    const restoreAsPrinted = (report: string) => {
      assert.match(report, /This host still has the rejected files: conf\/nginx.conf/);
      return run(/^ {2}(ssh .*)$/m.exec(report)![1]!);
    };
    await install(operator, HOME, { conf: {} });
    await cp(EXAMPLES, operator.path(`${HOME}/examples`), { recursive: true });
    await run(
      `./masterd init host1 host2 host3 --no-workers --skip-checks --failover-time 20s --virtual-ip ${ADDRESS}/24
      sed 's/listen 8080/listen ${ADDRESS}:8080/' examples/nginx/nginx.conf >conf/nginx.conf
      cat examples/nginx/settings.yaml >>conf/flink-conf.yaml
      ./masterd start-cluster --wait=100`,
    );

    await test.step("a standby passes the validation without the address", async () => {
      const isLeading = (await run(REQUEST)).startsWith("host1");
      assert.match(
        await run(`./masterd switchover ${isLeading ? "host2" : "host1"}`),
        /switched over/,
      );
      assert.doesNotMatch(await ofAllMasters("api/v1/status"), /validationProblem/);
    });

    await test.step("operations are refused with nginx's message, and no request is lost", async () => {
      const results = `${network.shared}/results`;
      const readResults = async () => (await Deno.readTextFile(results)).trim().split("\n");
      const client = operator.run(
        `until [ -e ${results}.end ]; do ${REQUEST}; sleep 0.1; done >${results} 2>&1`,
        { limitS: 600 },
      );
      try {
        const [first] = await until(readResults, (lines) => lines.length > 1);
        const leader = first!.split(" ")[0];
        assert.match(
          await run(`${BREAK}; touch 'conf/new file'; ./masterd deploy-cluster`),
          NGINX_SAYS,
        );
        for (
          const operation of [
            "program reload",
            "program restart",
            "switchover",
            "rolling-restart",
            `maintenance on ${leader} --force`,
          ]
        ) {
          const report = await run(`./masterd ${operation}`, 1);
          assert.match(report, NGINX_SAYS, `${operation}\n${report}`);
        }
        assert.match(await completeDiagnosis(), NGINX_SAYS);
        await restoreAsPrinted(await run("./masterd deploy-cluster --rollback"));
        await run("test ! -e 'conf/new file'");
        await until(
          () => ofAllMasters("api/v1/status"),
          (text) => !text.includes("validationProblem"),
          POLL,
        );
        const lines = await readResults();
        console.log(`${lines.length} requests`);
        assert.deepEqual(lines.filter((line) => !line.startsWith(`${leader} `)), []);
      } finally {
        await Deno.writeTextFile(`${results}.end`, "");
        await client;
      }
    });

    await fullStep(test, "without validation, a rollback brings the service back", async () => {
      await run(`sed -i '/^masterd.jobmanager.validate:/d' conf/flink-conf.yaml
        ./masterd deploy-cluster; ./masterd reload; ${BREAK}; ./masterd deploy-cluster`);
      assert.match(await run("./masterd program restart", 1), NGINX_SAYS);
      const failedAt = performance.now();
      await until(
        () => ofAllMasters("api/v1/status"),
        (text) =>
          performance.now() - failedAt > FAILURES_MS &&
          (text.match(/"crash-loop"/g) ?? []).length >= 2,
        { ...POLL, limitMs: FAILURES_MS + TEST_TIMEOUT_MS },
      );
      assert.match(await completeDiagnosis(), NGINX_SAYS);
      assert.doesNotMatch(await ofAllMasters("api/v1/{status,cluster}"), /mistake/);
      const report = await run("./masterd deploy-cluster --rollback");
      await until(() => run(`${REQUEST} -m 1`), Boolean, POLL);
      await restoreAsPrinted(report);
    });

    await fullStep(test, "no cool-down refuses the next rolling restart", async () => {
      assert.match(await run("./masterd rolling-restart"), /Restarted: 3 daemons/);
    });

    // The remaining steps share this ensemble, because another one would cost three more starts of Java.
    await fullStep(
      test,
      "doctor's advice brings back a server whose host has a new address",
      async () => {
        // Of two servers, the one with the higher number opens the connection, so nobody reaches server 1.
        const [old, fresh] = ["10.77.0.1", "10.77.0.50"];
        await operator.root(
          "sh",
          "-c",
          `ip address delete ${old}/24 dev eth0 && ip address add ${fresh}/24 dev eth0`,
        );
        for (const host of network.hosts) {
          await host.root(
            "sh",
            "-c",
            `names=$(sed 's/^${old} /${fresh} /' /etc/hosts) && echo "$names" >/etc/hosts`,
          );
        }
        const pattern = /restart that server on its host \((.*?), with its number/;
        const report = await until(() => run("./masterd doctor", 1), (text) => pattern.test(text), {
          intervalMs: 3000,
        });
        await run(pattern.exec(report)![1]!.replaceAll("N", "1"));
        await until(() => run("./masterd quorum-status"), (text) => text.includes("2 follow"), {
          intervalMs: 3000,
        });
      },
    );

    await fullStep(test, "with two hosts off, the reports do not wait for ZooKeeper", async () => {
      await Promise.all([network.host(2).kill(), network.host(3).kill()]);
      // Only a collector that has stopped waiting for the election gives this cause. The last server notices after some seconds.
      await until(
        () => run("./masterd doctor --json || true"),
        (text) => text.includes('"cause":"its servers have no quorum"'),
      );
      assert.match(await run("./masterd status || true"), /ZooKeeper has no quorum/);
    });
  },
});
