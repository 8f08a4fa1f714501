import assert from "node:assert/strict";
import { connect, digestAuthentication, OPEN_ACL } from "#zookeeper";
import { fullTest } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { checkAnswer } from "../../support/http/openapi.ts";
import { tokenCluster } from "../../support/daemons/tokens.ts";
import type { LocalCluster } from "../../support/daemons/local_cluster.ts";
import type { EmbeddedServer } from "../../support/embedded_server.ts";

const LOGIN = "high-availability.zookeeper.client.authorization";

async function untilUnready(
  cluster: LocalCluster<EmbeddedServer>,
  port: number,
  reason: RegExp,
): Promise<void> {
  await until(
    async () => await (await cluster.fetch(port, "/ready")).text(),
    (text) => reason.test(text),
  );
  for (const path of ["/ready", "/standby"]) {
    const response = await cluster.fetch(port, path);
    assert.equal(response.status, 503);
    await checkAnswer(`GET ${path}`, response);
  }
  assert.equal(await cluster.statusOf(port, "/live"), 200);
}

Deno.test("a master with a wrong ZooKeeper password is not ready until it may join the election", async () => {
  await using cluster = await tokenCluster(
    `high-availability.zookeeper.client.acl: creator\n${LOGIN}: digest:ann:right\n`,
  );
  const [first, second] = cluster.ports;
  await cluster.leader(first);
  cluster.master(second, "-D", `${LOGIN}=digest:ann:wrong`);
  await untilUnready(cluster, second, /cannotLead.*(NoAuth|permission)/i);

  await using zk = await connect(cluster.server.address, {
    authentications: [digestAuthentication("ann", "right")],
    signal: testTimeout(),
  });
  const open = async (path: string) => {
    const { children } = await zk.getChildren(path);
    await zk.setAcl(path, OPEN_ACL);
    for (const child of children) await open(`${path}/${child}`);
  };
  await open("/flink");
  await until(() => cluster.statusOf(second, "/standby"), (status) => status === 200);
});

Deno.test("a standby without the program of its command is not ready", async () => {
  await using cluster = await tokenCluster();
  const [first, second] = cluster.ports;
  await cluster.leader(first);
  cluster.master(second, "-D", "masterd.jobmanager.command=/no/program");
  await untilUnready(cluster, second, /cannot run \/no\/program: no such file/);
});

fullTest("a standby is ready only while the user of its command can read the script", async () => {
  await using cluster = await tokenCluster();
  const [first, second] = cluster.ports;
  await using stack = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  await Deno.chmod(directory, 0o755);
  const script = `${directory}/job.sh`;
  await Deno.writeTextFile(script, "", { mode: 0 });
  await cluster.leader(first);
  cluster.master(
    second,
    ...["-D", `masterd.jobmanager.command=sh -c 'exec sh ${script} --log=${directory}/job.log'`],
    ...Deno.uid() === 0 ? ["-D", "masterd.jobmanager.user=nobody"] : [],
  );
  await untilUnready(cluster, second, /cannot read \/.*\/job.sh: permission denied/);
  await Deno.chmod(script, 0o644);
  await until(() => cluster.statusOf(second, "/standby"), (status) => status === 200);
  await Deno.remove(script);
  await untilUnready(cluster, second, /cannot read \/.*\/job.sh: no such file/);
  const { text } = await cluster.home.run("doctor");
  assert.match(text, new RegExp(`:${second} is impaired, .*\n.*Copy ${script} to that host`));
});
