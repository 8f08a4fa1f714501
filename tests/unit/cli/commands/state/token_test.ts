import assert from "node:assert/strict";
import { findToken } from "../../../../../src/cli/commands/state/token.ts";
import type { Configuration } from "../../../../../src/config/configuration.ts";
import { TokenError } from "../../../../../src/api/access/token_header.ts";

const LEADER = { host: "one.example", webuiPort: 8081, rpcPort: 6123 };
const OWN_FILE = `masterd-${Deno.hostname()}-8081.token`;

async function inDirectory(
  files: Readonly<Record<string, string>>,
  act: (pidDir: string) => Promise<void>,
): Promise<void> {
  const pidDir = await Deno.makeTempDir({ prefix: "masterd_token_" });
  try {
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${pidDir}/${name}`, text, { mode: 0o600 });
    }
    await act(pidDir);
  } finally {
    await Deno.remove(pidDir, { recursive: true });
  }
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
  return assert.rejects(act, (error) => {
    assert.ok(error instanceof TokenError, String(error));
    assert.match(error.message, message);
    return true;
  });
}

Deno.test("findToken() uses the cluster token for a leader on any host", async () => {
  const files = { cluster: "token-of-the-cluster\n", [OWN_FILE]: "token-of-the-leader\n" };
  await inDirectory(files, async (pidDir) => {
    const tokenFile = `${pidDir}/cluster`;
    assert.equal(await find(pidDir, { tokenFile, isLocal: false }), "token-of-the-cluster");
    assert.equal(await find(pidDir, { tokenFile }), "token-of-the-cluster");
  });
});

Deno.test("findToken() uses the leadership token on the leader's host", async () => {
  await inDirectory({ [OWN_FILE]: "token-of-the-leader\n" }, async (pidDir) => {
    assert.equal(await find(pidDir), "token-of-the-leader");
  });
});

Deno.test("findToken() finds the token of a systemd unit in any environment", async () => {
  const unit = await Deno.readTextFile("conf/systemd/masterd-jobmanager@.service");
  const directory = /^Environment=FLINK_PID_DIR=%t\/(.*)%i$/m.exec(unit)![1] + "8081";
  await inDirectory({ [OWN_FILE]: "token-of-a-dead-leader\n" }, async (pidDir) => {
    const runtimeDir = `${pidDir}/units`;
    await Deno.mkdir(`${runtimeDir}/${directory}`, { recursive: true });
    assert.equal(await find(pidDir, { runtimeDir }), "token-of-a-dead-leader");
    await Deno.writeTextFile(`${runtimeDir}/${directory}/${OWN_FILE}`, "token-of-the-leader\n");
    assert.equal(await find(pidDir, { runtimeDir }), "token-of-the-leader");
    assert.equal(await find(`${runtimeDir}/${directory}`, { runtimeDir }), "token-of-the-leader");
  });
});

Deno.test("findToken() explains both ways to get a token on another host", async () => {
  await inDirectory({ [OWN_FILE]: "token-of-the-leader\n" }, async (pidDir) => {
    const both =
      /on one\.example accepts.*set masterd\.token-file.*or run this on one\.example as the/;
    await fails(find(pidDir, { isLocal: false }), both);
  });
});

Deno.test("findToken() explains both ways if the leader's token file cannot be read", async () => {
  await inDirectory({}, async (pidDir) => {
    const both =
      /^Cannot read .*\/no-units\/.* or .*\.token: No such file.*; run this command as the user.*, or set masterd\.tok/;
    await fails(find(pidDir), both);
  });
});

Deno.test("findToken() refuses a file without a valid token, and never shows its content", async () => {
  await inDirectory({ [OWN_FILE]: "two words", cluster: "short" }, async (pidDir) => {
    await fails(find(pidDir), /^The token file [^ ]+ contains no valid token$/);
    await fails(find(pidDir, { tokenFile: `${pidDir}/cluster` }), /^Cannot use the token file /);
    await fails(find(pidDir, { tokenFile: `${pidDir}/none` }), /there is no such file$/);
  });
});
