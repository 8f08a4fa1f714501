import assert from "node:assert/strict";
import { MANIFEST_ENTRY } from "../../../src/state/files/archive.ts";
import {
  collect,
  readGenerations,
  readSavedFiles,
} from "../../../src/state/files/archive_reader.ts";
import { MAX_GENERATIONS } from "../../../src/state/files/generations.ts";
import { StateError } from "../../../src/state/errors.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { createHosts, NEVER_MS, start } from "./file_hosts.ts";

const LISTING =
  "cd data; find . -printf '%p %y %m %U %G\\n' -type f -printf '%p %Ts\\n' -exec cksum {} + | sort";

Deno.test("LeaderFiles", async (t) => {
  await using server = await ZooKeeperServer.startQuick();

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
    await hosts.lead("a", "chmod 700 data/keys; rm -r data/*");
    assert.equal(await hosts.lead("b", "ls data"), "");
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
    assert.equal(found, "old new d f l 755");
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
      await hosts.run("b", "find backup/*/ -type f -exec cat {} + | sort"),
      "2\n3\noriginal",
    );
  });

  await t.step("keeps all generations and backups during an outage, and adds few", async () => {
    await using hosts = await createHosts(server);
    const takeTurns = async (count: number, text: string): Promise<Set<string>> => {
      for (let turn = 0; turn < count; turn++) {
        await hosts.lead("abc"[turn % 3]!, `echo ${text} ${turn} >data`);
      }
      const backups = await hosts.run(".", "ls -d */backup/*/");
      return new Set([...await hosts.entries(), ...backups.split("\n")]);
    };
    const before = await takeTurns(MAX_GENERATIONS, "served");
    hosts.service.health = "failed";
    await hosts.lead("c", "true");
    // Later leaders learn of the outage from the last save.
    hosts.service.health = undefined;
    const early = await takeTurns(15, "failed");
    // 4,320 turns are a day.
    const late = await takeTurns(Number(Deno.env.get("OUTAGE_TURNS") ?? 15), "failed again");
    assert.deepEqual(before.difference(late), new Set());
    assert.equal(late.size, early.size);

    hosts.service.health = "stable";
    await using files = hosts.open("c", 10);
    await files.restore(start());
    const { reader } = hosts.state;
    const generations = await until(
      async () => await readGenerations(reader, (await reader.list(start())).entries, start()),
      ({ length }) => length === MAX_GENERATIONS,
    );
    assert.deepEqual(generations.flatMap(({ outage }) => outage ?? []), ["begun"]);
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
    await files.restore(start());
    await hosts.run("a", "truncate -s 65M data");
    await until(() => files.error, (error) => /65 MiB, and the limit is 64 MiB/.test(error ?? ""));
    await hosts.run("a", "truncate -s 17M data");
    await until(() => files.error, (error) => /17 MiB, more than half/.test(error ?? ""));
    await hosts.run("a", "echo newer >next; mv next data");
    await until(() => files.error, (error) => error === "Cannot save the files: full");
    assert.equal(await hosts.lead("b", "cat data", { isLost: true }), "old");
    await hosts.run("a", "echo newest >next; mv next data");
    hosts.state.put = put;
    await until(() => files.status?.bytes, (bytes) => bytes === 7);
    // The last save and one generation, each with one part.
    await until(hosts.entries, (names) => names.length === 4);
    assert.equal(await hosts.lead("c", "cat data"), "newest");
  });

  await t.step("changes neither side if a part is missing", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "echo saved >data");
    await hosts.state.delete((await hosts.entries())[1]!, {});
    await hosts.run("b", "echo local >data");
    {
      await using files = hosts.open("b");
      assert.equal((await files.restore(start())).kind, "refused");
    }
    assert.equal(await hosts.run("b", "cat data"), "local");
    assert.deepEqual(await hosts.entries(), ["masterd.files"]);
    // The last leader repairs the save.
    await hosts.lead("a", "true");
    assert.equal(await hosts.lead("b", "cat data"), "saved");
  });

  await t.step("keeps unsaved files only if they are intact and nobody else has led", async () => {
    const cases = [
      ["true", "saved unsaved"],
      ["echo more >>data/f", "saved unsaved more"],
      ["rm -r data", "saved"],
      ["rm data/f", "saved"],
      [": >data/f", "saved"],
      ["echo snapshot >data/f; touch -d 2020-01-01 data/f", "saved"],
      [undefined, "saved"],
    ] as const;
    // All paths are kept or restored together, whichever of them is damaged.
    for (const names of [["data"], ["data", "logs"], ["conf", "data"]]) {
      const each = (script: string): string => `for path in ${names.join(" ")}; do ${script}; done`;
      for (const [script, expected] of cases) {
        await using hosts = await createHosts(server, { names });
        await hosts.lead("a", each("mkdir $path; echo saved >$path/f"));
        await hosts.lead("a", each("echo unsaved >>$path/f"), { isLost: true });
        await (script ? hosts.run("a", script) : hosts.lead("b", "true"));
        const contents = (await hosts.lead("a", each("echo $(cat $path/f)"))).split("\n");
        const wanted = names.map((name) =>
          name === "data" ? expected : expected.replace(" more", "")
        );
        assert.deepEqual(contents, wanted, `${names}: ${script}`);
      }
    }
  });

  await t.step("does not wait for unsaved files if another master has saved since", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "echo saved >data");
    const mark = { master: "c:8081", problem: "full", base: "earlier save", writer: "c" };
    await hosts.handover.markUnsaved(mark);
    assert.equal(await hosts.lead("b", "cat data"), "saved");
  });

  await t.step("does not save a lost directory, even if the command creates it again", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "mkdir data; echo precious >data/f");
    for (const script of ["rm -r data", "mkdir new; echo x >new/f; rm -r data; mv new data"]) {
      await hosts.lead("a", script);
      assert.equal(await hosts.lead("a", "cat data/f"), "precious");
    }
    await hosts.lead("a", "mkdir new; echo replaced >new/f; mv data old; mv new data");
    assert.equal(await hosts.lead("b", "cat data/f"), "replaced");
  });

  await t.step("restores a lost directory, even if another path is intact", async () => {
    await using hosts = await createHosts(server, { names: ["conf", "data"] });
    await hosts.lead("a", "mkdir conf data; echo precious | tee conf/f data/f");
    await hosts.lead("a", "mkdir new; echo x >new/f; rm -r data; mv new data");
    assert.equal(await hosts.lead("a", "cat data/f"), "precious");
  });

  await t.step("ignores lost+found, and notices that a volume is gone", async () => {
    await using hosts = await createHosts(server);
    // Without privileges, a link to another file system stands for the mount.
    const volume = await Deno.makeTempDir({ dir: "/dev/shm" });
    await using _ = { [Symbol.asyncDispose]: () => Deno.remove(volume, { recursive: true }) };
    await hosts.run("a", `ln -s ${volume} data; mkdir data/lost+found; echo 1 >data/f`);
    await hosts.lead("a", "true");
    assert.equal(await hosts.lead("b", "ls data"), "f");
    assert.equal(await hosts.lead("a", "echo $(ls data); rm data; mkdir data"), "f lost+found");
    assert.equal(await hosts.lead("b", "ls data"), "f");
  });

  await t.step("neither saves nor deletes the identity of a host", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "mkdir data; echo 1 | tee data/f data/masterd-host-aaaaaaaaaaaa.id");
    await hosts.run("b", "mkdir data; echo 2 >data/masterd-host-bbbbbbbbbbbb.id");
    assert.equal(await hosts.lead("b", "echo $(ls data)"), "f masterd-host-bbbbbbbbbbbb.id");
  });

  await t.step("reports what a standby would lose or could not restore", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "echo 1 >data");
    await hosts.run(".", "mkdir b c d; echo 1 >b/data; echo original >c/data; ln -s data d/data");
    const kinds = () =>
      Promise.all([..."abcde"].map(async (host) => (await hosts.check(host))?.kind));
    const expected = [undefined, undefined, "originals", "unrestorable", undefined];
    assert.deepEqual(await kinds(), expected);
    await hosts.lead("e", "echo 2 >data");
    assert.deepEqual(await kinds(), expected);
    await hosts.lead("c", "true");
    assert.equal(
      await hosts.run("c", "find backup/*-originals -type f -exec cat {} +"),
      "original",
    );
  });

  await t.step("reports the files of a former leader that had not saved for long", async () => {
    await using hosts = await createHosts(server);
    await hosts.lead("a", "echo old >data");
    {
      await using files = hosts.open("a", NEVER_MS, AbortSignal.abort(), 1);
      await files.restore(start());
      await hosts.run("a", "echo new >data");
      await until(() => files.error, (error) => error !== undefined);
    }
    assert.equal(await hosts.check("a"), undefined);
    await hosts.lead("b", "true");
    assert.equal((await hosts.check("a"))?.kind, "originals");
  });

  await t.step("writes little more than what was appended", async () => {
    await using hosts = await createHosts(server);
    await hosts.run(
      "a",
      "mkdir data; for n in $(seq 50); do head -c 4000 /dev/urandom >data/$n; done",
    );
    const { put } = hosts.state;
    let [written, appends] = [0, 0];
    hosts.state.put = async (name, content, options) => {
      const bytes = await collect(content);
      written += bytes.length;
      // At the end of a save: bytes that arrive between its scan and its read would be written twice.
      if (name === MANIFEST_ENTRY && appends < 62) {
        if (appends++ === 2) written = 0;
        await hosts.run("a", "dd if=/dev/urandom bs=10000 count=1 >>data/2");
      }
      return await put(name, ReadableStream.from([bytes]), options);
    };
    await using files = hosts.open("a", 10);
    await files.restore(start());
    for (let round = 1; round <= 62; round++) {
      await until(() => files.status?.bytes ?? 0, (bytes) => bytes >= 200_000 + round * 10_000);
    }
    assert.ok(written < 2.2 * 600_000, `${written} bytes`);
    assert.equal(await hosts.lead("b", LISTING, { isLost: true }), await hosts.run("a", LISTING));
  });

  await t.step("keeps the last good save in a storage that bad saves fill", async () => {
    await using hosts = await createHosts(server, { maxTotalBytes: 2 ** 20 });
    await hosts.lead("a", "head -c 400000 /dev/urandom >data");
    for (const host of "babababa") await hosts.lead(host, "head -c 190000 /dev/urandom >data");
    assert.equal(await hosts.lead("c", "cksum data"), await hosts.run("a", "cksum data"));
    const { reader } = hosts.state;
    const [oldest] = await readGenerations(reader, (await reader.list(start())).entries, start());
    const saved = await readSavedFiles(reader, oldest!, start());
    assert.equal(saved.get("data")![0]!.content!.length, 400_000);
  });
});
