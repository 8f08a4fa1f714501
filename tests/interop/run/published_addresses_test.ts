/**
 * Curator reads the addresses of the servers from `/zookeeper/config`, if they are there, and then connects to them
 * instead of the relay of `masterd run`.
 */
import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { fullTest } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { curatorLock, LockProgram } from "./lock_program.ts";
import { ProxiedServers } from "./proxied_servers.ts";

// Far longer than a test waits: only a closed session lets the node of the lock disappear.
const SESSION_TIMEOUT_MS = 600_000;
const WARNING = /has read the addresses of the ZooKeeper servers/;

/** Starts three servers, and a program that holds a lock with Curator; the stack ends both. */
async function startCurator(
  stack: AsyncDisposableStack,
  options: { publishesAddresses: boolean },
): Promise<{ servers: ProxiedServers; program: LockProgram }> {
  const settings = { maxSessionTimeoutMs: SESSION_TIMEOUT_MS, ...options };
  const servers = stack.use(await ProxiedServers.start(3, settings));
  const directory = await Deno.makeTempDir({ prefix: "masterd_locks_" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const program = await LockProgram.start({
    command: await curatorLock(directory),
    quorum: servers.proxiedAddress,
    path: "/lock",
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    file: `${directory}/lock`,
  });
  stack.use(program);
  await program.holds();
  return { servers, program };
}

Deno.test("masterd run warns if Curator learns the addresses of the servers, and still closes its session", async () => {
  await using stack = new AsyncDisposableStack();
  const { servers, program } = await startCurator(stack, { publishesAddresses: true });
  await until(() => program.text, (text) => WARNING.test(text));
  await servers.setMode("refuse");
  servers.cutConnections();
  // Only a direct connection can answer.
  assert.equal(await program.session(), program.firstSession);
  await servers.setMode("pass");
  await using zk = await connect(servers.address, { signal: testTimeout() });
  assert.equal((await zk.getChildren("/lock")).children.length, 1);
  program.signal("program", "SIGKILL");
  await until(() => zk.getChildren("/lock"), ({ children }) => children.length === 0);
});

fullTest("masterd run does not warn if Curator finds no addresses of the servers", async () => {
  await using stack = new AsyncDisposableStack();
  const { servers, program } = await startCurator(stack, { publishesAddresses: false });
  // Curator reads the configuration again after each reconnect.
  for (let time = 0; time < 3; time++) {
    servers.cutConnections();
    assert.equal(await program.session(), program.firstSession);
  }
  assert.doesNotMatch(program.text, WARNING);
});
