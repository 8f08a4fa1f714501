import assert from "node:assert/strict";
import { createLogger } from "../../../src/log/logger.ts";
import { LeaderFiles, type LeaderFilesOptions } from "../../../src/master/files/leader_files.ts";
import { StateError } from "../../../src/state/errors.ts";
import { MemoryStorage } from "../../support/memory_storage.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { StateMaster } from "./state_master.ts";

const NEVER_MS = 3_600_000;
const LISTING =
  "cd data; find . -printf '%p %y %m %U %G\\n' -type f -printf '%p %Ts\\n' -exec cksum {} + | sort";

/** Hosts `a` and `b`, each a directory, whose `data` follows the leader. */
async function createHosts(server: ZooKeeperServer) {
  const options = { signal: testTimeout() };
  const root = await Deno.makeTempDir({ prefix: "masterd_files_" });
  const namespace = `/${crypto.randomUUID()}`;
  const master = await StateMaster.start(server.address, {
    storage: new MemoryStorage(),
    namespace,
    ...options,
  });
  const { store } = master;
  const state: LeaderFilesOptions["state"] = {
    reader: store.reader,
    ended: master.lost.signal,
    put: (name, content) => store.put(name, content, options),
    delete: (name) => store.delete(name, options),
  };
  let epoch = 0n;
  const open = (host: string, intervalMs = NEVER_MS) => {
    const paths = new Map([["data", `${root}/${host}/data`]]);
    const configuration = { paths, intervalMs, backupDir: `${root}/${host}/backup` };
    const logger = createLogger("files", { write: () => {} });
    return new LeaderFiles({
      configuration,
      state,
      epoch: ++epoch,
      maxTotalBytes: 2 ** 25,
      logger,
    });
  };
  const run = async (host: string, script: string) => {
    const args = ["-ec", `mkdir -p ${host}; cd ${host}; ${script}`];
    const output = await new Deno.Command("sh", { args, cwd: root }).output();
    assert.ok(output.success, new TextDecoder().decode(output.stderr));
    return new TextDecoder().decode(output.stdout).trim();
  };
  return {
    state,
    open,
    run,
    entries: async () => (await store.reader.list(options)).entries.map(({ name }) => name),
    /** One leadership with this command. */
    lead: async (host: string, script: string) => {
      await using files = open(host);
      assert.deepEqual(await files.restore(options.signal), { kind: "recovered" });
      return await run(host, script);
    },
    [Symbol.asyncDispose]: async () => {
      await master[Symbol.asyncDispose]();
      await run(".", "chmod -R u+rwx .");
      await Deno.remove(root, { recursive: true });
    },
  };
}

Deno.test("LeaderFiles", async (t) => {
  await using server = await ZooKeeperServer.start();

  await t.step("restores contents, owners, modes, deletions and changes of type", async () => {
    await using hosts = await createHosts(server);
    const first = await hosts.lead(
      "a",
      `mkdir -p data/empty data/keys data/d/e
      seq 200000 >data/big; echo 1 >data/keys/k; : >'data/ä\nb'; : >data/d/e/f; : >data/f
      touch -d 2020-01-01 data/big; chmod 400 data/keys/k; chmod 500 data/keys
      chown 12:34 data/big data/empty || true; ${LISTING}`,
    );
    assert.equal(await hosts.lead("b", LISTING), first);
    const second = await hosts.lead(
      "b",
      `rm -r data/d data/f data/big; mkdir data/f; : >data/d
      chmod 660 data/keys/k; echo 2 >data/keys/k; ${LISTING}`,
    );
    assert.equal(await hosts.lead("a", LISTING), second);
    await hosts.lead("a", "chmod 700 data/keys; rm -r data");
    await hosts.lead("b", "test ! -e data");
  });

  await t.step("follows no link below the path, and restores no set-user-ID bit", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead(
      "a",
      "mkdir -p data/d; echo new | tee data/d/f data/f; chmod 4755 data/f; ln -s f data/l",
    );
    await hosts.run(
      "b",
      "mkdir data out; echo old >out/f; ln -s ../out data/d; ln -s ../out/f data/f",
    );
    const found = await hosts.lead("b", "echo $(cat out/f data/d/f; ls data; stat -c %a data/f)");
    assert.equal(found, "old new d f 755");
  });

  await t.step("keeps the original files of a host", async () => {
    await using hosts = await createHosts(server);
    await hosts.run("b", "echo original >data");
    await hosts.lead("a", "true");
    assert.equal(await hosts.lead("b", "cat data"), "original");
    for (const round of [1, 2, 3, 4]) {
      await hosts.lead("a", `echo ${round} >data`);
      await hosts.lead("b", "true");
    }
    assert.equal(
      await hosts.run("b", "find backup -type f -exec cat {} + | sort"),
      "2\n3\noriginal",
    );
  });

  await t.step("reports failed saves, keeps the last one, and deletes unused parts", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "echo old >data");
    const { put } = hosts.state;
    hosts.state.put = (name, ...rest) =>
      name === "masterd.files"
        ? Promise.reject(new StateError("storage", "full"))
        : put(name, ...rest);
    await using files = hosts.open("a", 10);
    await files.restore(testTimeout());
    await hosts.run("a", "truncate -s 65M data");
    await until(() => files.error, (error) => /65 MiB, and the limit is 64 MiB/.test(error ?? ""));
    await hosts.run("a", "truncate -s 17M data");
    await until(() => files.error, (error) => /17 MiB, more than half/.test(error ?? ""));
    await hosts.run("a", "echo newer >next; mv next data");
    await until(() => files.error, (error) => error === "Cannot save the files: full");
    assert.equal(await hosts.lead("b", "cat data"), "old");
    hosts.state.put = put;
    await until(() => files.error, (error) => error === undefined);
    await until(hosts.entries, (names) => names.length === 2);
    assert.equal(await hosts.lead("b", "cat data"), "newer");
  });

  await t.step("changes neither side if a part is missing", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "echo saved >data");
    await hosts.state.delete((await hosts.entries())[1]!, {});
    await hosts.run("b", "echo local >data");
    {
      await using files = hosts.open("b");
      assert.equal((await files.restore(testTimeout())).kind, "refused");
    }
    assert.equal(await hosts.run("b", "cat data"), "local");
    assert.deepEqual(await hosts.entries(), ["masterd.files"]);
  });
});
