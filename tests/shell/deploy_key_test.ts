import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:tls";
import { newKey } from "../../src/hosts/secure/new_key.ts";
import { clusterConf } from "../support/daemons/masterd_home.ts";
import { fullTest } from "../support/full_run.ts";
import { freePort } from "../support/ports.ts";
import { Deployment } from "./deployment.ts";

const KEY = "conf/zookeeper.pem";

/** Stands for a secure server without a quorum. */
async function listenWith(key: string, port: number): Promise<AsyncDisposable> {
  const server = createServer({ key, cert: key }, (socket) => {
    socket.on("error", () => {});
    socket.once(
      "data",
      () => socket.end("This ZooKeeper instance is not currently serving requests"),
    );
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return { [Symbol.asyncDispose]: async () => void await once(server.close(), "close") };
}

fullTest("deploy-cluster.sh gives hosts no other key than that of a running server", async () => {
  await using deployment = await Deployment.create("n1");
  const [port, old, current] = [freePort(), await newKey(), await newKey()];
  const conf = clusterConf(`127.0.0.1:${port}`, "20 s", "masterd.zookeeper.secure: true\n");
  await deployment.write("conf/flink-conf.yaml", conf);
  const deploy = async (key: string, ...args: string[]): Promise<string> => {
    await deployment.write(KEY, key);
    const { code, errors } = await deployment.run(...args);
    return `${code} ${errors}`;
  };
  assert.match(await deploy(old), /^0/);
  await using _server = await listenWith(current, port);
  assert.match(await deploy(current), /^0/);
  const refusal = /^1 .*would change zookeeper.pem on n1, .* at 127.0.0.1:/s;
  assert.match(await deploy(current, "--rollback"), refusal);
  assert.match(await deploy(old, "--partial", "--force"), refusal);
  assert.equal(await Deno.readTextFile(deployment.on("n1", KEY)), current);
});

Deno.test("a rollback restores revoked tokens only with --force", async () => {
  await using deployment = await Deployment.create("n1");
  const [old, renewed] = ["ann operate 0123456789abcdef\n", "ann operate fedcba9876543210\n"];
  await deployment.write("conf/flink-conf.yaml", "masterd.token-file: conf/tokens\n");
  const deploy = async (tokens: string, ...args: string[]): Promise<string> => {
    await deployment.write("conf/tokens", tokens);
    const { code, errors } = await deployment.run(...args);
    return `${code} ${errors}`;
  };
  const deployed = (): Promise<string> => Deno.readTextFile(deployment.on("n1", "conf/tokens"));
  assert.match(await deploy(renewed + old), /^0/);
  assert.match(await deploy(renewed), /^0/);
  assert.match(await deploy(renewed, "--rollback"), /^1 .*revoked tokens valid again on n1/s);
  assert.equal(await deployed(), renewed);
  assert.match(await deploy(renewed, "--rollback", "--force"), /^0/);
  assert.equal(await deployed(), renewed + old);
  assert.match(await deploy(renewed, "--rollback"), /^0/);
  assert.equal(await deployed(), renewed);
});
