import assert from "node:assert/strict";
import { findToken } from "../../../../../src/cli/commands/state/token.ts";
import type { Configuration } from "../../../../../src/config/configuration.ts";
import { TestDirectory } from "../../../../support/test_directory.ts";

const LEADER = { host: "one.example", webuiPort: 8081, rpcPort: 6123 };
const OWN_FILE = `masterd-${Deno.hostname()}-8081.token`;

async function directoryWith(files: Readonly<Record<string, string>>): Promise<TestDirectory> {
  const directory = await TestDirectory.create();
  for (const [name, text] of Object.entries(files)) {
    await directory.write(name, text, { mode: 0o600 });
  }
  return directory;
}

async function find(
  pidDir: string,
  options: { tokenFile?: string; isLocal?: boolean; runtimeDir?: string } = {},
): Promise<string> {
  const { tokenFile, isLocal = true, runtimeDir = `${pidDir}/no-units` } = options;
  const configuration = { tokenFile, env: { pidDir } } as Configuration;
  return (await findToken(configuration, LEADER, { isLocal: () => isLocal, runtimeDir })).token;
}

function fails(act: Promise<unknown>, message: RegExp): Promise<void> {
  return assert.rejects(act, { name: "TokenError", message });
}

Deno.test("findToken() uses the cluster token for a leader on any host", async () => {
  await using directory = await directoryWith({
    cluster: "token-of-the-cluster\n",
    [OWN_FILE]: "token-of-the-leader\n",
  });
  const pidDir = directory.path();
  const tokenFile = `${pidDir}/cluster`;
  assert.equal(await find(pidDir, { tokenFile, isLocal: false }), "token-of-the-cluster");
  assert.equal(await find(pidDir, { tokenFile }), "token-of-the-cluster");
});

Deno.test("findToken() uses the leadership token on the leader's host", async () => {
  await using directory = await directoryWith({ [OWN_FILE]: "token-of-the-leader\n" });
  const pidDir = directory.path();
  assert.equal(await find(pidDir), "token-of-the-leader");
});

Deno.test("findToken() finds the token of a systemd unit in any environment", async () => {
  const unit = await Deno.readTextFile("conf/systemd/masterd-jobmanager@.service");
  const unitDir = /^Environment=FLINK_PID_DIR=%t\/(.*)%i$/m.exec(unit)![1] + "8081";
  await using directory = await directoryWith({ [OWN_FILE]: "token-of-a-dead-leader\n" });
  const pidDir = directory.path();
  const runtimeDir = `${pidDir}/units`;
  await Deno.mkdir(`${runtimeDir}/${unitDir}`, { recursive: true });
  assert.equal(await find(pidDir, { runtimeDir }), "token-of-a-dead-leader");
  await Deno.writeTextFile(`${runtimeDir}/${unitDir}/${OWN_FILE}`, "token-of-the-leader\n");
  assert.equal(await find(pidDir, { runtimeDir }), "token-of-the-leader");
  assert.equal(await find(`${runtimeDir}/${unitDir}`, { runtimeDir }), "token-of-the-leader");
});

Deno.test("findToken() explains both ways to get a token on another host", async () => {
  await using directory = await directoryWith({ [OWN_FILE]: "token-of-the-leader\n" });
  const pidDir = directory.path();
  const both =
    /on one\.example accepts.*set masterd\.token-file.*or run this on one\.example as the/;
  await fails(find(pidDir, { isLocal: false }), both);
});

Deno.test("findToken() explains both ways if the leader's token file cannot be read", async () => {
  await using directory = await directoryWith({});
  const pidDir = directory.path();
  const both =
    /^Cannot read .*\/no-units\/.* or .*\.token: No such file.*; run this command as the user.*, or set masterd\.tok/;
  await fails(find(pidDir), both);
});

Deno.test("findToken() refuses a file without a valid token, and never shows its content", async () => {
  await using directory = await directoryWith({ [OWN_FILE]: "two words", cluster: "short" });
  const pidDir = directory.path();
  await fails(find(pidDir), /^The token file [^ ]+ contains no valid token$/);
  await fails(find(pidDir, { tokenFile: `${pidDir}/cluster` }), /^Cannot use the token file /);
  await fails(find(pidDir, { tokenFile: `${pidDir}/none` }), /there is no such file$/);
});
