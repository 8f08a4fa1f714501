import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { findProcesses } from "../../../src/hosts/daemons/process_table.ts";
import { SharedConnections } from "../../../src/hosts/shared_connections.ts";
import { pipeToShell, runShell, type ShellResult, sshSettings } from "../../../src/hosts/ssh.ts";
import { toolOutput } from "../../../src/os/run_tool.ts";
import { freePort } from "../../support/ports.ts";
import { TestProcess } from "../../support/process.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const HOST = { name: "far", isLocal: false, key: "far" };

/** A real sshd behind a proxy that counts the logins. */
async function openHost({ server = "", client = "", flags = [] as string[] } = {}) {
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(await TestDirectory.create());
  const [key, port] = [directory.path("key"), freePort()];
  await toolOutput(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], {
    timeoutMs: 60_000,
  });
  if (Deno.uid() === 0) await Deno.mkdir("/run/sshd", { recursive: true });
  await directory.write(
    "sshd_config",
    `ListenAddress 127.0.0.1:${port}\nHostKey ${key}\nAuthorizedKeysFile ${key}.pub\n` +
      `StrictModes no\nPidFile none\nSetEnv HOME=${directory.path()}\n${server}\n`,
  );
  const args = ["-D", "-e", "-f", directory.path("sshd_config")];
  const sshd = stack.use(TestProcess.start("/usr/sbin/sshd", { args }));
  await until(() => sshd.text, (text) => text.includes("listening"));
  const proxy = stack.use(TcpProxy.start({ target: `127.0.0.1:${port}` }));
  await directory.write(
    "ssh_config",
    `Host closed\nPort ${freePort()}\nHost *\nHostName 127.0.0.1\nPort ${
      proxy.address.split(":")[1]
    }\nIdentityFile ${key}\n` +
      `UserKnownHostsFile /dev/null\nStrictHostKeyChecking no\nLogLevel ERROR\n${client}\n`,
  );
  const options = [...flags, "-F", directory.path("ssh_config")];
  const shared = stack.use(new SharedConnections());
  const ssh = { ...sshSettings(options, {}), shared };
  const call = (script = "echo ok"): Promise<ShellResult> =>
    runShell(HOST, script, { ssh, signal: testTimeout() });
  /** The sockets of the processes that keep a connection to this host open. */
  const sockets = async (): Promise<string[]> =>
    (await toolOutput(["ss", "-Htnp", "state", "established", "dst", proxy.address], {
      timeoutMs: 60_000,
    })).split("\n").filter(Boolean);
  return Object.assign(stack.move(), { proxy, shared, ssh, call, sockets, options });
}

const OK = { output: ["ok"], errors: [] };

Deno.test("the calls of a command share one login, which ends with it", async () => {
  await using host = await openHost();
  assert.deepEqual(await Promise.all([host.call(), host.call(), host.call()]), [OK, OK, OK]);
  assert.deepEqual([await host.call(), host.proxy.acceptedCount], [OK, 1]);
  assert.equal((await host.sockets()).length, 1);
  await host.shared[Symbol.asyncDispose]();
  await until(host.sockets, (open) => open.length === 0);
});

Deno.test("a command that is killed leaves no connection", async () => {
  await using host = await openHost();
  const modules = new URL("../../../src/hosts", import.meta.url);
  const program = `import { SharedConnections } from "${modules}/shared_connections.ts";
    import { runShell, sshSettings } from "${modules}/ssh.ts";
    const ssh = { ...sshSettings(${
      JSON.stringify(host.options)
    }, {}), shared: new SharedConnections() };
    const { signal } = new AbortController();
    await runShell(${
      JSON.stringify(HOST)
    }, "echo runs; sleep 100", { ssh, signal, onLine: console.log });`;
  await using command = TestProcess.start(Deno.execPath(), { args: ["eval", program] });
  await until(() => command.text, (text) => text.includes("runs"));
  const [call] = (await findProcesses(["ControlMaster=auto"]))
    .filter(({ argv }) => argv.includes(host.options[1]!));
  const [, directory] = /ControlPath=(\S+)\/\d+/.exec(call!.argv.join(" "))!;
  assert.ok(existsSync(directory!));
  Deno.kill(command.pid, "SIGKILL");
  await until(host.sockets, (open) => open.length === 0 && !existsSync(directory!));
});

for (const client of ["ControlMaster no", "ControlPath none", "ControlPath /nonexistent/%C"]) {
  Deno.test(`the operator's "${client}" wins`, async () => {
    await using host = await openHost({ client });
    assert.deepEqual([await host.call(), await host.call(), host.proxy.acceptedCount], [OK, OK, 2]);
  });
}

Deno.test("calls beyond MaxSessions log in by themselves", async () => {
  await using host = await openHost({ server: "MaxSessions 1" });
  const calls = [1, 2, 3].map(() => host.call("sleep 1; echo ok"));
  assert.deepEqual(await Promise.all(calls), [OK, OK, OK]);
});

Deno.test("a host that reboots gets a new login, and a dead one takes the time of a login", async () => {
  // A call that waited for the keep-alive of the shared connection would outlast the test.
  await using host = await openHost({ flags: ["-o", "ServerAliveInterval=600"] });
  await host.call();
  host.proxy.cutConnections();
  assert.deepEqual([await host.call(), await host.call(), host.proxy.acceptedCount], [OK, OK, 2]);
  await host.proxy.setMode("drop");
  // Until then, the connection counts as alive.
  await runShell({ ...HOST, isLocal: true }, "sleep 1.1", {
    ssh: sshSettings([], {}),
    signal: testTimeout(),
  });
  assert.match((await host.call()).failure!.reason, /^connection timed out/);
});

Deno.test("the sentence of a forced command is shown", async () => {
  const server = `ForceCommand printf 'Please login as "ubuntu".\\033\\n\\n'; exit 142`;
  await using host = await openHost({ server });
  assert.equal((await host.call()).failure!.reason, 'exit code 142: Please login as "ubuntu".?');
});

const INTERACTIVE = [
  { client: "RequestTTY force\nStdinNull yes\nRemoteCommand tmux" },
  { client: "RequestTTY force\nSessionType none\nForkAfterAuthentication yes\nControlMaster no" },
  { flags: ["-tt", "-4nNf", "-oStdinNull=yes", "-o", "RequestTTY=force"] },
];

for (const settings of INTERACTIVE) {
  Deno.test(`all bytes reach a host despite ${JSON.stringify(settings)}`, async () => {
    await using host = await openHost(settings);
    assert.deepEqual(await host.call(), OK);
    // An escape of ssh, and what a terminal takes for Ctrl-C, for the end and for a line break.
    const input = new Blob(["\n~.\x03\x04\r"]).stream();
    const script = `[ "$(od -An -tx1)" = " 0a 7e 2e 03 04 0d" ]`;
    assert.equal(
      await pipeToShell(HOST, script, { input, ssh: host.ssh, signal: testTimeout() }),
      undefined,
    );
  });
}

Deno.test("calls through a jump host share one login", async () => {
  await using host = await openHost({ client: "Host far\nProxyJump jump" });
  assert.deepEqual(await Promise.all([host.call(), host.call(), host.call()]), [OK, OK, OK]);
  // One for the jump host, and one through it.
  assert.deepEqual([await host.call(), host.proxy.acceptedCount], [OK, 2]);
});

Deno.test("the error of a jump host is shown", async () => {
  await using closed = await openHost({ client: "Host far\nProxyJump closed" });
  assert.match(
    (await closed.call()).failure!.reason,
    /^unreachable: ssh: connect to host .* Connection refused$/,
  );
  await using strict = await openHost({
    client: "Host far\nProxyJump jump",
    server: "AllowTcpForwarding no",
  });
  assert.match((await strict.call()).failure!.reason, /stdio forwarding failed/);
});
