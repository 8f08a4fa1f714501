import assert from "node:assert/strict";
import { DISK_LIMIT_MS } from "../../../src/os/file_updates.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { createHosts, start } from "./file_hosts.ts";

const CHILD = `${import.meta.dirname}/frozen_files_child.ts`;
const MOUNT = 'truncate -s 16M "$0/image"; mkfs.ext4 -q "$0/image"; mkdir "$0/volume"\n' +
  'mount -o loop "$0/image" "$0/volume"';
/** A process that writes to a frozen file system cannot be killed, so a watchdog outlives it and thaws. */
const RUN_AND_THAW = `${MOUNT}
  { timeout -s KILL ${TEST_TIMEOUT_MS / 1000} "$@" >&2 && echo passed; } |
    { trap '' INT TERM HUP; timeout ${
      TEST_TIMEOUT_MS / 1000
    } cat || :; fsfreeze --unfreeze "$0/volume" 2>/dev/null || :; }`;

function inMountNamespace(script: string, args: string[]): Promise<Deno.CommandOutput> {
  return new Deno.Command("unshare", { args: ["--mount", "sh", "-ec", script, ...args] }).output();
}

async function canFreeze(): Promise<boolean> {
  await using directory = await TestDirectory.create();
  return (await inMountNamespace(`${MOUNT}; command -v fsfreeze`, [directory.path(".")])).success;
}

Deno.test({
  name:
    "frozen disks stop neither a master nor, if they hold only backups, a takeover (requires a loop device)",
  ignore: !await canFreeze(),
  async fn() {
    await using directory = await TestDirectory.create();
    const child = [Deno.execPath(), "run", "-A", "--no-check", CHILD, directory.path("volume")];
    const { stdout, stderr } = await inMountNamespace(RUN_AND_THAW, [
      directory.path("."),
      ...child,
    ]);
    assert.equal(new TextDecoder().decode(stdout), "passed\n", new TextDecoder().decode(stderr));
  },
});

// A frozen file system can still be read, but the opening of a named pipe hangs.
Deno.test("a leader that cannot read its files reports it, and keeps the lead after a stop", async () => {
  await using server = await EmbeddedServer.start();
  await using hosts = await createHosts(server, { stallMs: DISK_LIMIT_MS });
  await hosts.lead("a", "echo saved >data; mkfifo pipe");
  const pipe = `${hosts.root}/a/pipe`;
  const stop = new AbortController();
  await using cleanup = new AsyncDisposableStack();
  {
    await using files = hosts.open("a", 10);
    await files.restore({ ...start(), signal: stop.signal });
    const hung = hosts.disks.data.call("read", [pipe], { stallMs: Infinity });
    cleanup.defer(async () => void await Promise.all([hung, hosts.run("a", ": >pipe")]));
    await hosts.run("a", "echo unsaved >data");
    await until(() => files.error, (error) => /^Cannot save .* does not respond/.test(error ?? ""));
    stop.abort();
  }
  await cleanup.disposeAsync();
  {
    await using files = hosts.open("b");
    assert.match(JSON.stringify(await files.restore(start())), /refused.*has newer files/);
  }
  assert.equal(await hosts.lead("a", "cat data"), "unsaved");
});
