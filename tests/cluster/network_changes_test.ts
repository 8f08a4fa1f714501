import assert from "node:assert/strict";
import { shortOrFull } from "../support/full_run.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, success, unshare, whyNot } from "../support/hosts/namespaces.ts";
import type { Host } from "../support/hosts/host.ts";
import { Network } from "../support/hosts/network.ts";
import { signalProcess } from "../support/process.ts";
import { childrenWithArgument } from "../support/process_tree.ts";
import { until } from "../support/until.ts";

const HOME = "/opt/masterd";
/** With 256 addresses, a renewal on a starved host can take so long that the address guard counts as frozen. */
const MORE_IPS = shortOrFull(2, 250);
const IPS = [
  "10.77.0.99/24",
  "fd77::99/64",
  "10.81.0.99/24 on eth0",
  "fd81::99/64 on eth0",
  "fe80::1/64 on eth0",
  "fe80::1/64 on front",
  ...Array.from({ length: MORE_IPS }, (_, at) => `10.79.0.${at + 1}/24 on front`),
];
const CONF = {
  "flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: 127.0.0.1:2181
high-availability.zookeeper.client.session-timeout: 40 s
high-availability.storageDir: state
masterd.jobmanager.virtual-ip: ${IPS.join(", ")}
masterd.jobmanager.before-start: ip route replace 10.80.0.0/16 dev front src 10.77.0.99
`,
  "masters": "host1:8081\n",
  "workers": "",
  "zoo.cfg": "tickTime=2000\nclientPort=2181\n",
};
const CHANGES = new URL("../../src/supervisor/virtual_ip/network_changes.ts", import.meta.url);

async function shell(host: Host, script: string): Promise<string> {
  const { lines, errors } = await host.run(`PATH=$PATH:/usr/sbin:/sbin; ${script}`);
  return [...lines, errors].join("\n");
}

Deno.test({
  name: `${IPS.length} virtual IP addresses follow the network, and do no harm${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using processes = new AsyncDisposableStack();
    await using network = await Network.start({ hosts: 2 });
    const [host, client] = network.hosts as [Host, Host];
    const change = (script: string) => host.root("sh", "-ec", script);
    const shows = (script: string, pattern: RegExp, on = host) =>
      until(() => shell(on, script), (text) => pattern.test(text), { intervalMs: 200 });
    const start = (daemon: string) =>
      processes.use(
        host.start(
          // As under the start scripts. Linux shares the cores among sessions, and that of the tests is the busiest.
          "setsid",
          "env",
          "PATH=/usr/bin:/bin:/usr/sbin:/sbin",
          `MASTERD_HOME=${HOME}`,
          `${HOME}/masterd`,
          daemon,
        ),
      );
    const [status, count] = [
      "curl -s host1:8081/api/v1/status; echo",
      "ip address | grep -c dynamic",
    ];
    const all = new RegExp(`^${IPS.length}$`, "m");
    await install(host, HOME, { conf: CONF });
    await change(`ip link add front up type veth peer name back; ip link set back up
      ip address add fe80::1/64 dev back nodad`);
    start("zookeeper");
    const master = start("jobmanager");
    await until(() => master.text, (log) => log.includes("leader address published"));

    await test.step("the host has all of them, and status knows all", async () => {
      await shows(count, all);
      await shows(
        `MASTERD_HOME=${HOME} ${HOME}/masterd status --json`,
        new RegExp(`"fe80::1%front".*"10.79.0.${MORE_IPS}"`, "s"),
      );
    });

    await test.step("they move to a new bridge, and remain the source of a route", async () => {
      await change(
        `ip address add 10.78.0.1/24 dev eth0; ip address delete 10.79.0.${MORE_IPS}/32 dev front`,
      );
      await shows(count, all);
      await change(`ip link add br0 up type bridge; ip link set eth0 master br0
        ip address delete 10.77.0.1/24 dev eth0; ip address delete fd77::1/64 dev eth0
        ip address add 10.77.0.1/24 dev br0; ip address add fd77::1/64 dev br0 nodad`);
      for (const address of ["10.77.0.99", "fd77::99", "fe80::1%eth0"]) {
        await shows(
          `timeout 5 bash -c ': </dev/tcp/${address}/22' && echo reached`,
          /reached/,
          client,
        );
      }
      await shows("ip address show dev eth0 | grep -c dynamic", /^0$/m);
      assert.match(await shell(host, "ip route show 10.80.0.0/16"), /src 10.77.0.99/, master.text);
      assert.doesNotMatch(await shell(host, "ip -6 route show dev eth0"), /fd77|fd81/);
      assert.match(await shell(host, "ip route get 10.81.0.5"), /dev br0/);
    });

    await test.step("neighbors learn a new hardware address", async () => {
      await change("ip link set br0 address 02:00:00:00:00:77");
      await shows("ip neighbour show fd77::99", /00:77 /, client);
    });

    await test.step("the master reports settings that keep the kernel from answering", async () => {
      await change("ip link set front arp off");
      await shows(status, /ARP is off; run ip link set front arp on/);
      await change("echo 2 >/proc/sys/net/ipv4/conf/front/arp_ignore; ip link set front arp on");
      await shows(status, /net.ipv4.conf.front.arp_ignore is 2/);
      await change("echo 1 >/proc/sys/net/ipv6/conf/front/disable_ipv6");
      await shows(status, /net.ipv6.conf.front.disable_ipv6 is 1/);
      await shows(status, /"missingVirtualIps":\s*\[\s*"fe80::1%front"\s*\]/);
    });

    await test.step("after a crash, they are removed, and the host keeps its link-local address", async () => {
      signalProcess(childrenWithArgument(master.pid, "jobmanager")[0]!, "SIGKILL");
      await until(() => master.text, (log) => log.includes("session released"));
      assert.doesNotMatch(await shell(host, "ip address"), /dynamic/);
      assert.match(await shell(host, "ip address show dev back"), /fe80::1\/64/);
    });
  },
});

Deno.test({
  name: `watchChanges() ignores renewals, and reports what happens below an interface${whyNot}`,
  ignore: !rights,
  async fn() {
    const script = `
      import assert from "node:assert/strict";
      import { execSync } from "node:child_process";
      import { watchChanges } from "${CHANGES}";
      // An aborted watch still reports what is queued. Without a carrier, the kernel changes nothing by itself.
      async function changeBy(command) {
        const end = new AbortController();
        let found;
        const watching = watchChanges((change) => found = change, end.signal);
        execSync(command);
        end.abort();
        await assert.rejects(watching, { name: "AbortError" });
        return found;
      }
      const add = (seconds) => "ip address replace 10.0.0.9/32 dev lo preferred_lft 1 valid_lft " + seconds;
      assert.equal(await changeBy(add(10)), undefined);
      for (const seconds of [11, 256, "forever"]) assert.equal((await changeBy(add(seconds))).disturbs({ index: 1 }), false);
      execSync("ip link add br0 index 70 type bridge && ip link add port master br0 type veth");
      const { disturbs } = await changeBy("ip link set port up");
      assert.deepEqual([{ index: 70 }, { index: 99, parent: 70 }, { index: 99 }].map(disturbs), [true, true, false]);`;
    await success([...unshare("--net"), Deno.execPath(), "eval", script]);
  },
});
