import assert from "node:assert/strict";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";

Deno.test({
  name: `hosts are removed, and the service is retired${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    const [first, operator, third] = network.hosts as [Host, Host, Host];
    const cluster = await Cluster.prepare(network, {
      masters: ["host1:8081", "host2:8081", "host3:8081"],
      workers: [],
      servers: ["host1"],
      sessionTimeoutMs: 10_000,
      command: ["sleep", "1000"],
      conf:
        "masterd.failsafe: true\nmasterd.zookeeper.server: embedded\nmasterd.token-file: conf/tokens\n",
    });
    const run = async (command: string, { on = operator, code = 0 } = {}): Promise<string> => {
      const outcome = await cluster.run(on, command, { limitS: 240 });
      const text = [...outcome.lines, outcome.errors].join("\n");
      assert.equal(outcome.code, code, `${command}\n${text}`);
      return text;
    };
    const untilPrints = (command: string, pattern: RegExp) =>
      until(() => cluster.run(operator, command), ({ lines }) => pattern.test(lines.join("\n")), {
        intervalMs: 500,
      });
    const hasMaster = (host: Host): boolean =>
      host.processes().values().some((line) => line.includes(" jobmanager "));
    await cluster.install(network.hosts);
    for (const on of network.hosts) {
      await run("umask 077 && echo ann operate the-first-token-of-ann >conf/tokens", { on });
    }
    await run("bin/zookeeper.sh start 1 && bin/jobmanager.sh start host1 8081", { on: first });
    await untilPrints("curl -s host1:8081/api/v1/status; echo", /"role": ?"leader"/);

    await test.step("a mistyped name and the only running master are refused", async () => {
      assert.match(await run("./masterd remove-host hots1", { code: 1 }), /has no master or/);
      assert.match(
        await run("./masterd remove-host host1", { code: 1 }),
        /no other master could take over/,
      );
      await run("grep host1 conf/masters");
    });

    await test.step("a dead host is removed", async () => {
      await run("bin/jobmanager.sh start host2 8081");
      await third.kill();
      assert.match(
        await run("./masterd remove-host host3"),
        /If it returns, it cannot lead.*secure --replace-tokens/s,
      );
      await run("! grep host3 conf/masters", { on: first });
      assert.doesNotMatch(await run("./masterd status --wait 120"), /host3/);
    });

    await test.step("it neither leads nor undoes that when it returns", async () => {
      await third.boot();
      await operator.reaches(third);
      await run("bin/jobmanager.sh start host3 8081", { on: third });
      await untilPrints("./masterd doctor", /Removed, but still running a master/);
      await run("./masterd switchover host3:8081", { code: 1 });
      assert.match(await run("./masterd maintenance off host3", { code: 1 }), /was removed/);
      assert.match(
        await run("./masterd remove-host host2", { on: third, code: 1 }),
        /missed a deployment/,
      );
      await run("./masterd remove-host host3");
      await until(() => !hasMaster(third), Boolean);
      assert.doesNotMatch(await run("./masterd remove-host host3", { code: 1 }), /host[12]/);
    });

    await test.step("new tokens lock it out of the running cluster, if all hosts get them", async () => {
      const request = (on: Host): Promise<string> =>
        run(
          `curl -s -w '%{http_code}' -d [] -H "Authorization: Bearer $(cut -d ' ' -f 3 conf/tokens)" host1:8081/api/v1/switchover; echo`,
          { on },
        );
      await run("echo host1 ssh-port=1 >conf/workers");
      assert.match(await run("! ./masterd secure --replace-tokens"), /not all hosts are ready/);
      await run(": >conf/workers");
      // The body is invalid, so that no switchover starts.
      assert.match(await request(third), /^400$/m);
      await run("./masterd secure --replace-tokens");
      await until(() => request(third), (text) => /^401$/m.test(text));
      assert.match(await request(operator), /^400$/m);
    });

    await test.step("a leader with a server becomes a witness", async () => {
      assert.match(
        await run("./masterd remove-host host1"),
        /host2:8081 leads.*\nhost1 stays as a witness/,
      );
      await until(() => !hasMaster(first), Boolean);
      await run("grep -x host1 conf/witnesses && ! grep host1 conf/masters", { on: first });
      assert.match(await run("./masterd maintenance off host1"), /is not in maintenance/);
    });

    await test.step("a service counts as retired until a master has run again", async () => {
      await run("./masterd stop-cluster && ./masterd remove-units");
      assert.match(await run("./masterd clusters --check"), /^\/cluster +retired /m);
      await run("./masterd start-cluster --wait=120 && ./masterd stop-cluster");
      await run("./masterd clusters --check", { code: 2 });
    });
  },
});
