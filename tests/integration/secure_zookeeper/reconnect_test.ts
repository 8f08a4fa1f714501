import assert from "node:assert/strict";
import { connect, CREATOR_ACL, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { digestServer } from "../../../src/auth/sasl/digest_md5.ts";
import { accessOptions } from "../../../src/zookeeper/access/options.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { freePort } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const EMPTY = new Uint8Array();

interface Setup {
  /** Opens a session with an optional login. */
  open(): Promise<ZooKeeper>;
  setPassword(password: "right" | "wrong"): void;
  restart(requiredSchemes?: string[]): Promise<void>;
}

function test(name: string, run: (setup: Setup) => Promise<void>): void {
  Deno.test(name, async () => {
    await using stack = new AsyncDisposableStack();
    const directory = await Deno.makeTempDir();
    stack.defer(() => Deno.remove(directory, { recursive: true }));
    const settings = {
      listen: { host: "127.0.0.1", port: freePort() },
      minSessionTimeoutMs: 600_000,
      maxSessionTimeoutMs: 600_000,
      acceptLogin: () => digestServer(new Map([["bob", "right"]])),
    };
    let server = await EmbeddedServer.start({ directory, settings });
    stack.defer(() => server.stop());
    const jaasFile = `${directory}/jaas`;
    const sasl = { jaasFile, context: "Client", serviceName: "zookeeper", isRequired: false };
    await run({
      open: () => connect(server.address, { ...accessOptions({ sasl }), signal: testTimeout() }),
      setPassword: (password) =>
        Deno.writeTextFileSync(
          jaasFile,
          `Client { M required username="bob" password="${password}"; };`,
        ),
      async restart(requiredSchemes) {
        await server.stop();
        server = await EmbeddedServer.start({
          directory,
          settings: { ...settings, requiredSchemes },
        });
      },
    });
  });
}

function retry(call: (options: { signal: AbortSignal }) => Promise<unknown>): Promise<unknown> {
  const options = { signal: testTimeout() };
  return retryOnConnectionLoss(() => call(options), options);
}

test("a session with a watch logs in when the server starts to require it", async (setup) => {
  setup.setPassword("wrong");
  await using zk = await setup.open();
  await zk.exists("/a", { watch: () => {} });
  setup.setPassword("right");
  await setup.restart(["sasl"]);
  await retry((options) => zk.getData("/", options));
  assert.equal(zk.state.kind, "connected");
});

test("a session outlives its optional login, and logs in again if access is denied", async (setup) => {
  setup.setPassword("right");
  await using owner = await setup.open();
  await using reader = await setup.open();
  await using writer = await setup.open();
  await retry(() => owner.create("/private", EMPTY, { acl: CREATOR_ACL }));
  setup.setPassword("wrong");
  await setup.restart();
  for (const zk of [reader, writer]) await retry((options) => zk.getData("/", options));
  await until(() => owner.state.kind, (kind) => kind === "suspended");
  setup.setPassword("right");
  await Promise.all(
    [owner, reader, reader].map((zk) => retry((options) => zk.getData("/private", options))),
  );
  await retry((options) =>
    writer.multi([{ kind: "setData", path: "/private", data: EMPTY }], options)
  );
});
