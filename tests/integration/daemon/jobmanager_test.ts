import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import { freePort, freePorts } from "../../support/ports.ts";
import type { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { firstOrAll, shortOrFull } from "../../support/full_run.ts";
import { FACTORY_CONF, factoryModule } from "../../support/daemons/factory_module.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const LEADING = "leader address published";
const signal = new AbortController().signal;

function factoryHome(
  conf = "",
  hooks?: Parameters<typeof factoryModule>[0],
  masters = "localhost:0\n",
): Promise<MasterdHome> {
  return MasterdHome.create({
    "conf/flink-conf.yaml": FACTORY_CONF + conf,
    "conf/masters": masters,
    "factory.js": factoryModule(hooks),
  });
}

function get(port: number, path: string) {
  return call(`http://127.0.0.1:${port}${path}`, { method: "GET", signal });
}

async function publishedBy(home: MasterdHome, process: TestProcess) {
  await process.waitForLine(LEADING);
  return JSON.parse(await Deno.readTextFile(`${home.homeDir}/published-${process.pid}`));
}

Deno.test("two masters that start at the same time share a port range without conflict", async () => {
  // Like the example's range, 50010,50011,50020-50025, with ports that are free here.
  const [first, second, ...others] = freePorts(4);
  const range = `${first},${second},${others.join(",")}`;
  await using home = await factoryHome(`high-availability.jobmanager.port: ${range}\n`);
  for (let round = 1; round <= shortOrFull(2, 50); round++) {
    const masters = [home.start("jobmanager"), home.start("jobmanager")];
    const published = await Promise.all(masters.map((master) => publishedBy(home, master)));
    assert.deepEqual(
      published.map(({ rpcPort }) => rpcPort).sort(),
      [first, second].sort(),
      `round ${round}`,
    );
    for (const { rpcPort } of published) {
      assert.equal((await get(rpcPort, "/rpc/v1/workers")).status, 405);
    }
    const ends = await Promise.all(masters.map((master) => master.stop()));
    assert.deepEqual(ends.map(({ code }) => code), [0, 0]);
  }
});

Deno.test("two masters on one host use one line of the masters file each", async () => {
  const [one, two] = freePorts(2);
  await using home = await factoryHome("", {}, `localhost:${one}\nlocalhost:${two}\n`);
  const masters = [home.start("jobmanager"), home.start("jobmanager")];
  const published = await Promise.all(masters.map((master) => publishedBy(home, master)));
  assert.deepEqual(published.map(({ webuiPort }) => webuiPort).sort(), [one, two].sort());
  const { code, text } = await home.run("jobmanager");
  assert.equal(code, 1);
  assert.ok(
    text.includes(`web UI on any address of this host: localhost:${one}, localhost:${two}`),
    text,
  );
});

Deno.test("a web UI port given with -D replaces that of conf/masters, but not --webui-port", async () => {
  const [listed, given, other] = freePorts(3) as [number, number, number];
  using taken = Deno.listen({ hostname: "127.0.0.1", port: other });
  await using home = await factoryHome("", {}, `localhost:${listed}\n`);
  const cases: [args: string[], port: number][] = [
    [["-D", `rest.port=${given}`], given],
    [["-D", `web.port=${taken.addr.port},${given}`], given],
    [["-D", `rest.bind-port=${taken.addr.port},${given}`], given],
    [["-D", `rest.port=${given}`, "--host", "localhost"], given],
    [["-D", `rest.port=${given}`, "--webui-port", `${listed}`], listed],
  ];
  for (const [args, port] of firstOrAll(1, cases)) {
    const master = home.start("jobmanager", ...args);
    assert.equal((await publishedBy(home, master)).webuiPort, port, args.join(" "));
    await master.stop();
  }
});

Deno.test("a full port range is reported, exit code 1", async () => {
  const ports = freePorts(2);
  const taken = ports.map((port) => Deno.listen({ hostname: "127.0.0.1", port }));
  const range = `high-availability.jobmanager.port: ${ports.join(",")}\n`;
  await using home = await factoryHome(range);
  const { code, text } = await home.run("jobmanager");
  for (const listener of taken) listener.close();
  assert.equal(code, 1);
  assert.ok(text.includes(`any port of high-availability.jobmanager.port ${ports.join(",")}: `));
  for (const port of ports) assert.match(text, new RegExp(`trying port .*port=${port}\\b`));
  assert.deepEqual(await home.leftovers(), ["factory.js"]);
});

Deno.test("a web UI port in use is reported, exit code 1", async () => {
  using taken = Deno.listen({ hostname: "127.0.0.1", port: freePort() });
  const { port } = taken.addr;
  await using home = await factoryHome();
  const { code, text } = await home.run("jobmanager", "--host", "::1", "--webui-port", `${port}`);
  assert.equal(code, 1);
  assert.match(text, new RegExp(`masterd: Cannot serve the web UI on \\[::1\\]:${port}: Address`));
  assert.deepEqual(await home.leftovers(), ["factory.js"]);
});

Deno.test("a master writes its status URL to the ready file once it serves", async () => {
  const port = freePort();
  await using home = await factoryHome();
  home.start("jobmanager", "--host", "localhost", "--webui-port", `${port}`);
  const line = await until(() => Deno.readTextFile(`${home.homeDir}/ready`), () => true);
  assert.equal(line, `http://localhost:${port}\n`);
  assert.equal((await get(port, "/live")).status, 200);
});

Deno.test("a master releases leadership on SIGTERM while its status returns 503, exit code 0", async () => {
  const port = freePort();
  // The module requests the status at the moment of the release.
  const release = `
    const answer = await fetch("http://127.0.0.1:${port}/api/v1/status");
    console.error("released, status " + answer.status + " " + (await answer.json()).role);`;
  await using home = await factoryHome("", { release, close: 'console.error("closed");' });
  const master = home.start("jobmanager", "--host", "localhost", "--webui-port", `${port}`);
  await master.waitForLine(LEADING);
  assert.equal((await get(port, "/leader")).status, 200);
  const { code } = await master.stop();
  assert.equal(code, 0);
  const order = ["stopping signal=SIGTERM", "released, status 503 stopping", "closed"];
  const places = order.map((text) => master.text.indexOf(text));
  assert.ok(places.every((place, index) => place > (places[index - 1] ?? -1)), master.text);
});

Deno.test("SIGINT stops a master like SIGTERM", async () => {
  await using home = await factoryHome();
  const master = home.start("jobmanager");
  await master.waitForLine(LEADING);
  master.signal("SIGINT");
  assert.equal((await master.ends()).code, 0);
  assert.match(master.text, /leadership released/);
});

Deno.test("a second signal stops a master immediately", async () => {
  await using home = await factoryHome("", { close: "await new Promise(() => {});" });
  const master = home.start("jobmanager");
  await master.waitForLine(LEADING);
  master.signal("SIGTERM");
  await master.waitForLine("leadership released");
  master.signal("SIGTERM");
  assert.equal((await master.ends()).code, 143);
});

Deno.test("cluster.services.shutdown-timeout limits a stop that hangs", async () => {
  const conf = "cluster.services.shutdown-timeout: 200 ms\n";
  await using home = await factoryHome(conf, { close: "await new Promise(() => {});" });
  const master = home.start("jobmanager");
  await master.waitForLine(LEADING);
  assert.equal((await master.stop()).code, 2);
  assert.match(master.text, /shutdown timed out.*shutdownTimeoutMs=200/);
});

Deno.test("an unexpected error is logged and stops a master gracefully, exit code 2", async () => {
  const publish = "setTimeout(() => Promise.reject(new Error('nobody expects this')));";
  await using home = await factoryHome("", { publish });
  const master = home.start("jobmanager");
  assert.equal((await master.ends()).code, 2);
  assert.match(master.text, /unexpected error error="nobody expects this"/);
  assert.match(master.text, /leadership released/);
});

Deno.test("the first signal after an unexpected error does not interrupt the graceful stop", async () => {
  const publish = "setTimeout(() => Promise.reject(new Error('nobody expects this')));";
  const close = `
    const signalled = new Promise((resolve) => Deno.addSignalListener("SIGTERM", resolve));
    console.error("closing");
    await signalled;
    console.error("closed");`;
  await using home = await factoryHome("", { publish, close });
  const master = home.start("jobmanager");
  await master.waitForLine("closing");
  master.signal("SIGTERM");
  assert.equal((await master.ends()).code, 2);
  assert.match(master.text, /\nclosed/);
});

Deno.test("clients cannot use up a low limit of file descriptors", async () => {
  const port = freePort();
  await using home = await factoryHome();
  const address = ["--host", "localhost", "--webui-port", `${port}`];
  const master = home.startWithOpenFiles(100, "jobmanager", ...address);
  await master.waitForLine(LEADING);
  using crowd = new DisposableStack();
  for (let count = 0; count < 200; count++) crowd.use(await Deno.connect({ port }));
  assert.equal((await get(port, "/leader")).status, 200);
  await master.waitForLine("too many connections");
  assert.doesNotMatch(master.text, /open files/);
  assert.equal((await master.stop()).code, 0);
});

Deno.test("a burst of clients reuses the file descriptors of the connections that it displaces", async () => {
  const port = freePort();
  await using home = await factoryHome();
  const address = ["--host", "localhost", "--webui-port", `${port}`];
  const master = home.startWithOpenFiles(100, "jobmanager", ...address);
  await master.waitForLine(LEADING);
  using crowd = new DisposableStack();
  master.signal("SIGSTOP");
  for (let count = 0; count < 70; count++) crowd.use(await Deno.connect({ port }));
  master.signal("SIGCONT");
  assert.equal((await get(port, "/leader")).status, 200);
  // A new descriptor gets the lowest free number, so the numbers show how many were in use.
  const numbers = [...Deno.readDirSync(`/proc/${master.pid}/fd`)].map(({ name }) => Number(name));
  // Those above the limit were inherited.
  assert.deepEqual(numbers.filter((number) => number >= 80 && number < 100), []);
});

Deno.test("an invalid configuration is reported before any port is bound or file written, exit code 78", async () => {
  const cases: [files: Record<string, string>, message: RegExp][] = [
    [{ "conf/flink-conf.yaml": "high-availability: zookeper\n" }, /flink-conf\.yaml:1: .*zookeper/],
    [
      { "conf/flink-conf.yaml": "high-availability: zookeeper\n" },
      /high-availability\.zookeeper\.quorum/,
    ],
    [
      { "conf/flink-conf.yaml": `${FACTORY_CONF}high-availability.jobmanager.port: 5-1\n` },
      /flink-conf\.yaml:3: .*5-1/,
    ],
    [{ "conf/flink-conf.yaml": "rest.port: x\n" }, /flink-conf\.yaml:1: rest\.port: /],
    [{ "conf/masters": "h:\n" }, /masters:1: .*"h:" is not host:port/],
    [{ "factory.js": "export const x = 1;" }, /factory\.js has no export/],
    [{ "factory.js": "export {" }, /factory\.js cannot be loaded/],
    [{ "conf/flink-conf.yaml": "high-availability: ./gone.js\n" }, /gone\.js does not exist/],
  ];
  for (const [files, message] of firstOrAll(1, cases)) {
    await using home = await MasterdHome.create({
      "conf/flink-conf.yaml": FACTORY_CONF,
      "conf/masters": "localhost:0\n",
      "factory.js": factoryModule(),
      ...files,
    });
    const { code, text } = await home.run("jobmanager");
    assert.equal(code, 78, text);
    assert.match(text, message);
    assert.doesNotMatch(text, /trying port/);
    assert.deepEqual(await home.leftovers(), ["factory.js"]);
  }
});
