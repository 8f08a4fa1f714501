/** Saves of files that change at chosen points of the save. */
import assert from "node:assert/strict";
import { MANIFEST_ENTRY } from "../../../src/state/files/archive.ts";
import { readLastSave } from "../../../src/state/files/last_save.ts";
import type { DiskCall, Selection } from "../../../src/state/files/disk_program.ts";
import { setAcl } from "../../support/file_attributes.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { createHosts, NEVER_MS, start } from "./file_hosts.ts";

type Hosts = Awaited<ReturnType<typeof createHosts>>;

/** Runs `act` before each call of the disk, so that a test decides what happens between two steps of a save. */
function beforeCalls({ disks: { data } }: Hosts, act: (call: DiskCall, path: string) => unknown) {
  const each = data.each.bind(data);
  data.each = async (call, all, options) => {
    if (call === "readTogether") {
      // The thread takes the timestamps and reads in one call. With earlier timestamps, `act` is between the two.
      const { inPlace } = all[0]![1] as Selection;
      const before = await each("lstat", inPlace.map((path) => [path]), options);
      await act(call, all[0]![0]);
      const results = await each(call, all, options);
      Object.assign(results[0]!, { before });
      return results;
    }
    if (call !== "readAgain") return await each(call, all, options);
    const results = [];
    for (const args of all) {
      await act(call, args[0]);
      results.push(...await each(call, [args], options));
    }
    return results;
  };
  return { [Symbol.dispose]: () => void (data.each = each) };
}

/** The regular files of the last save, as `name=content`. */
async function lastSave({ state: { reader } }: Hosts): Promise<string> {
  const files = [...(await readLastSave(reader, start()))!.files.values()].flat();
  return files.flatMap(({ name, content }) =>
    content ? `${name}=${new TextDecoder().decode(content).replace(/\s|\0/g, "")}` : []
  ).join(" ");
}

/** Maps a file, as a database does. Only the first write changes its timestamps. */
function map(path: string): { bytes: Uint8Array } & Disposable {
  const libc = Deno.dlopen("libc.so.6", {
    open: { parameters: ["buffer", "i32"], result: "i32" },
    close: { parameters: ["i32"], result: "i32" },
    mmap: { parameters: ["pointer", "usize", "i32", "i32", "i32", "i64"], result: "pointer" },
    munmap: { parameters: ["pointer", "usize"], result: "i32" },
  });
  const descriptor = libc.symbols.open(new TextEncoder().encode(`${path}\0`), 2);
  const address = libc.symbols.mmap(null, 1n, 3, 1, descriptor, 0n)!;
  libc.symbols.close(descriptor);
  return {
    bytes: new Uint8Array(Deno.UnsafePointerView.getArrayBuffer(address, 1)),
    [Symbol.dispose]() {
      libc.symbols.munmap(address, 1n);
      libc.close();
    },
  };
}

const PUT = "put() { printf $2 | dd of=$1 conv=notrunc status=none; }; cd data;";

Deno.test("files that change during a save", async (t) => {
  await using server = await ZooKeeperServer.startQuick();

  const cases = [
    ["an overwrite of files that were never saved", 0, "put a 2; echo 2 >z", "a=2 z=2"],
    ["the first overwrite of a file that is not read", 2, "put a 2; echo 2 >>z", "a=2 z=12"],
    ["an overwrite that also makes the file longer", 2, "put a 22; rm z", "a=22"],
    ["a journal that appears", 0, "echo 1 >a-journal; put a 2", "a=2 a-journal=1 z=1"],
  ] as const;
  for (const [name, saves, script, expected] of cases) {
    await t.step(`${name} repeats the read`, async () => {
      await using hosts = await createHosts(server);
      // Its size gives `z` an archive of its own.
      await hosts.run(
        "a",
        "mkdir data; printf 1 >data/a; truncate -s 300K data/z; printf 1 >>data/z",
      );
      await using files = hosts.open("a");
      await files.restore(start());
      for (let save = 0; save < saves; save++) await files.saveNow(start().signal);
      await hosts.run("a", "echo >>data/z");
      let isDue = true;
      using _ = beforeCalls(hosts, async (_, path) => {
        if (!isDue || !path.endsWith("/z")) return;
        isDue = false;
        await hosts.run("a", `${PUT} ${script}`);
      });
      assert.equal(await files.saveNow(start().signal), undefined);
      assert.equal(await lastSave(hosts), expected);
    });
  }

  await t.step("a journal is saved if and only if it exists at the moment", async () => {
    await using hosts = await createHosts(server);
    await hosts.run("a", "mkdir data; printf 1 >data/db");
    await using files = hosts.open("a");
    await files.restore(start());
    await files.saveNow(start().signal);
    const steps = [
      ["put db 2", "echo 1 >db-journal", "db=2 db-journal=1"],
      ["put db 3", "rm db-journal", "db=3"],
      ["put db 4", "echo 3 >undone", "db=4 undone=3"],
    ];
    for (const [before, meanwhile, expected] of steps) {
      await hosts.run("a", `${PUT} ${before}`);
      using _ = beforeCalls(
        hosts,
        (call) => call === "readTogether" && hosts.run("a", `${PUT} ${meanwhile} || true`),
      );
      await files.saveNow(start().signal);
      assert.equal(await lastSave(hosts), expected);
    }
  });

  await t.step("writes through mmap are saved, although no timestamp shows them", async () => {
    await using hosts = await createHosts(server);
    await hosts.run("a", "mkdir data; printf 0 | tee data/known data/unknown");
    using known = map(`${hosts.root}/a/data/known`);
    using unknown = map(`${hosts.root}/a/data/unknown`);
    {
      await using files = hosts.open("a");
      await files.restore(start());
      await files.saveNow(start().signal);
      for (const digit of "1234") {
        known.bytes[0] = digit.charCodeAt(0);
        await files.saveNow(start().signal);
        assert.equal(await lastSave(hosts), `known=${digit} unknown=0`);
      }
    }
    await hosts.run("a", "rm data/known");
    unknown.bytes[0] = "1".charCodeAt(0);
    {
      await using files = hosts.open("a");
      await files.restore(start());
      for (let save = 0; save < 3; save++) await files.saveNow(start().signal);
      unknown.bytes[0] = "2".charCodeAt(0);
    }
    assert.equal(await lastSave(hosts), "unknown=2");
  });

  await t.step("files that are only appended to or replaced need no pause", async () => {
    await using hosts = await createHosts(server, { restlessAfterMs: 0 });
    await hosts.run("a", "mkdir data; printf 1 >data/db");
    await using files = hosts.open("a");
    await files.restore(start());
    const change = "echo 1 >>log; date +%N >../next; mv ../next replaced";
    await hosts.run("a", `${PUT} ${change}`);
    using _ = beforeCalls(hosts, () => hosts.run("a", `${PUT} ${change}`));
    for (const script of ["true", "touch log", "put db 2", "put db 3"]) {
      await hosts.run("a", `${PUT} ${script}`);
      const lines = Number(await hosts.run("a", "wc -l <data/log"));
      await files.saveNow(start().signal);
      assert.equal(files.status!.restless, undefined);
      assert.match(await lastSave(hosts), new RegExp(`log=1{${lines},} replaced=\\d+$`));
    }
    assert.match(await lastSave(hosts), /^db=3 /);
  });

  for (const hasSaved of [true, false]) {
    const leader = hasSaved ? "its leader" : "a former leader";
    await t.step(`restless files and their journals stay as ${leader} has saved them`, async () => {
      await using hosts = await createHosts(server, { restlessAfterMs: 50 });
      await hosts.lead(
        "b",
        "mkdir -p data/wal; cd data; for f in calm db db-journal log wal/1; do echo 1 >$f; done",
      );
      {
        await using files = hosts.open("a", NEVER_MS);
        await files.restore(start());
        if (hasSaved) await files.saveNow(start().signal);
        const since = performance.now();
        await hosts.run(
          "a",
          `${PUT} put calm 2; put db 2; rm -r db-journal wal; echo 2 | tee -a db-wal log new`,
        );
        let number = 0;
        {
          using _ = beforeCalls(
            hosts,
            () => hosts.run("a", `${PUT} put db ${String(++number).padStart(9, "0")}`),
          );
          for (const log of ["12", "123"]) {
            assert.equal(await files.saveNow(start().signal), undefined);
            assert.equal(
              await lastSave(hosts),
              `calm=1 db=1 db-journal=1 log=${log} new=2 wal/1=1`,
            );
            const waitedMs = Math.floor(performance.now() - since);
            assert.ok(files.status!.saveAgeMs >= waitedMs);
            assert.equal(files.status!.restless, `${hosts.root}/a/data/db`);
            await hosts.run("a", "echo 3 >>data/log");
          }
        }
        await hosts.run("a", "echo 4 >data/db");
        await files.saveNow(start().signal);
        assert.equal(files.status!.restless, undefined);
        assert.equal(await lastSave(hosts), "calm=2 db=4 db-wal=2 log=1233 new=2");
      }
    });
  }

  await t.step("a file in place keeps its ACL, and a held link its target", async () => {
    await using hosts = await createHosts(server, { restlessAfterMs: 50 });
    await hosts.run("a", "mkdir data; echo 1 >data/db; ln -s db data/db-link");
    setAcl(`${hosts.root}/a/data/db`, "u::6,u:54321:4,g::4,m::4,o::4");
    const entry = [2, 4, 54_321];
    await using files = hosts.open("a");
    await files.restore(start());
    const save = async () => {
      await files.saveNow(start().signal);
      const [, db, link] = (await readLastSave(hosts.state.reader, start()))!.files.get("data")!;
      return [db!.acl?.[1], link!.target];
    };
    assert.deepEqual(await save(), [entry, "db"]);
    await hosts.run("a", `${PUT} put db 2`);
    assert.deepEqual(await save(), [entry, "db"]);
    let number = 2;
    using _ = beforeCalls(hosts, () => hosts.run("a", `${PUT} put db ${++number}`));
    await hosts.run("a", `${PUT} put db 0; ln -sf other db-link`);
    assert.deepEqual(await save(), [entry, "db"]);
    assert.ok(files.status!.restless);
  });

  await t.step("the last save leaves nothing out, and fails if a writer remains", async () => {
    await using hosts = await createHosts(server, { restlessAfterMs: 50 });
    await hosts.lead("a", "mkdir data; echo 1 >data/db");
    const stop = new AbortController();
    let number = 1;
    {
      const files = hosts.open("a");
      await files.restore({ ...start(), signal: stop.signal });
      using _ = beforeCalls(hosts, () => hosts.run("a", `${PUT} put db ${++number}`));
      stop.abort(new Error("The master stops"));
      await files[Symbol.asyncDispose]();
    }
    assert.match((await hosts.handover.unsaved(start()))!.problem, /db still changes after/);
    assert.equal(await lastSave(hosts), "db=1");
  });

  await t.step("the last save is readable while newer ones delete its parts", async () => {
    await using hosts = await createHosts(server);
    const replace = (text: string) => hosts.run("a", `echo ${text} >next; mv next data/z`);
    await hosts.run("a", "mkdir data; echo 0 >data/z");
    await using files = hosts.open("a");
    await files.restore(start());
    // The first save becomes a generation, which keeps its parts.
    for (const text of ["1", "2"]) await replace(text).then(() => files.saveNow(start().signal));
    const { reader } = hosts.state;
    const get = reader.get.bind(reader);
    const newer = ["3", "4", "5"];
    reader.get = async (name, options) => {
      if (name !== MANIFEST_ENTRY && newer.length > 0) {
        await replace(newer.shift()!);
        await files.saveNow(start().signal);
        await until(hosts.entries, (names) => !names.includes(name));
      }
      return await get(name, options);
    };
    assert.equal(await lastSave(hosts), "z=5");
    // A part that the last save still needs is an error.
    for (const name of (await hosts.entries()).slice(1)) await hosts.state.delete(name, {});
    await assert.rejects(lastSave(hosts), /does not exist/);
  });
});
