import assert from "node:assert/strict";
import { until } from "../../support/until.ts";
import { memoryOf } from "../../support/process_tree.ts";
import { plainCluster, startState, state } from "./state_command.ts";
import { blobsOf, unfinishedBlobs } from "../../support/daemons/state_api.ts";
import { fullStep } from "../../support/full_run.ts";

Deno.test("masterd state with a leader", async (test) => {
  await using cluster = await plainCluster();
  await cluster.leader();

  await test.step("an interrupted put stores nothing", async () => {
    const { child, input, ended } = startState(cluster, ["put", "a"]);
    await input.write(new Uint8Array(1_000_000));
    await until(() => unfinishedBlobs(cluster), (blobs) => blobs.length > 0);
    child.kill("SIGINT");
    const { code, errors } = await ended;
    assert.deepEqual([code, errors], [130, "masterd: Interrupted by SIGINT\n"]);
    await input.close().catch(() => {});
    assert.equal((await state(cluster, ["ls", "--json"])).out, '{"entries":[],"broken":[]}\n');
    await until(() => unfinishedBlobs(cluster), (blobs) => blobs.length === 0);
    assert.deepEqual(await blobsOf(cluster, "a"), []);
  });

  await test.step("the command line can store, list, read and delete an entry", async () => {
    await Deno.writeTextFile(cluster.path("file"), "from a file");
    const first = await state(cluster, ["put", "a", "file"]);
    assert.deepEqual([first.code, first.errors], [0, ""]);
    assert.match(first.out, /^a: version \d+, 11 bytes\n$/);
    const second = await state(cluster, ["put", "a", "--json"], "from a pipe");
    const { version, isNew } = JSON.parse(second.out);
    assert.equal(isNew, false);

    assert.equal((await state(cluster, ["get", "a"])).out, "from a pipe");
    const { versions } = JSON.parse((await state(cluster, ["history", "a", "--json"])).out);
    assert.equal(versions[0].version, version);
    const older = await state(cluster, ["get", "a", "copy", "--version", versions[1].version]);
    assert.equal(older.code, 0, older.errors);
    assert.equal(await Deno.readTextFile(cluster.path("copy")), "from a file");
    assert.match(
      (await state(cluster, ["ls"])).out,
      /^NAME .*\na +\d+ +11 B +\d+ +20\d\d-[^\n]+\n$/,
    );
    const check = await state(cluster, ["fsck"]);
    assert.deepEqual([check.code, check.out], [0, "1 entry, 2 versions, 22 B: 0 problems\n"]);

    assert.equal((await state(cluster, ["rm", "a"])).out, "a: removed\n");
    assert.equal((await state(cluster, ["get", "a"])).code, 1);
    assert.equal((await state(cluster, ["rm", "a"])).code, 1);
  });

  await test.step("a write that expects another version fails and reports the current one", async () => {
    const { out } = await state(cluster, ["put", "b", "--if-absent", "--json"], "one");
    const { version } = JSON.parse(out);
    const absent = await state(cluster, ["put", "b", "--if-absent"], "two");
    assert.deepEqual([absent.code, absent.out], [1, ""]);
    assert.match(absent.errors, new RegExp(`^masterd: b exists, with version ${version}: nothing`));
    assert.equal((await state(cluster, ["put", "b", "--if-match", "1"], "two")).code, 1);
    assert.equal((await state(cluster, ["rm", "b", "--if-match", "1"])).code, 1);
    assert.equal((await state(cluster, ["put", "b", "--if-match", version], "two")).code, 0);
    assert.equal((await state(cluster, ["get", "b"])).out, "two");
  });

  await fullStep(test, "large contents are streamed with little memory", async () => {
    const { child, input, ended } = startState(cluster, ["put", "a", "--json"]);
    const chunk = crypto.getRandomValues(new Uint8Array(64 * 1024));
    for (let left = 200 * 16; left > 0; left--) await input.write(chunk);
    const peakBytes = await memoryOf(child.pid, "VmHWM");
    await input.close();
    const { code, out, errors } = await ended;
    assert.equal(code, 0, errors);
    assert.equal(JSON.parse(out).length, 200 * 1024 * 1024);
    // The runtime needs about 75 MiB; buffering the content would add 200 MiB.
    assert.ok(peakBytes < 200 * 1024 * 1024, `${peakBytes} bytes`);
  });
});

Deno.test("masterd state with one entry", async (test) => {
  await using cluster = await plainCluster();
  const leader = await cluster.leader();
  await state(cluster, ["put", "a"], "content");
  const [blob] = await blobsOf(cluster, "a");

  await test.step("fsck reports an orphaned blob, and gc deletes it", async () => {
    const orphan = blob!.replace(/a\.\d+\.\d+\.[0-9a-f]+$/, "b.1.1.0123456789abcdef");
    await Deno.copyFile(blob!, orphan);
    const { orphans } = JSON.parse((await state(cluster, ["fsck", "--json"])).out);
    assert.deepEqual(orphans, [{ name: "b.1.1.0123456789abcdef", length: 7 }]);
    const dryRun = await state(cluster, ["gc", "--grace", "0 s", "--dry-run"]);
    assert.match(dryRun.out, /\n1 blob \(7 B\) would be removed\n$/);
    const waiting = await state(cluster, ["gc", "--json"]);
    assert.deepEqual(JSON.parse(waiting.out).waiting, orphans);
    const collected = await state(cluster, ["gc", "--grace", "0 s"]);
    assert.match(collected.out, /\n1 blob \(7 B\) removed\n$/);
    await assert.rejects(Deno.stat(orphan), Deno.errors.NotFound);
    assert.equal((await state(cluster, ["get", "a"])).out, "content");
  });

  await test.step("entries can be read and checked, but not written, without a leader", async () => {
    await leader.stop();
    assert.equal((await state(cluster, ["get", "a"])).out, "content");
    assert.equal(JSON.parse((await state(cluster, ["ls", "--json"])).out).entries[0].name, "a");
    assert.equal((await state(cluster, ["history", "a"])).code, 0);
    assert.equal((await state(cluster, ["fsck"])).code, 0);
    const put = await state(cluster, ["put", "a", "--timeout", "0.5"], "other");
    assert.deepEqual([put.code, put.errors], [75, "masterd: Timeout after 0.5 s\n"]);
  });

  await test.step("fsck reports a damaged blob, and get does not write it to a file", async () => {
    await Deno.chmod(blob!, 0o600);
    await Deno.writeTextFile(blob!, "CONTENT");
    const get = await state(cluster, ["get", "a", "copy"]);
    assert.equal(get.code, 1);
    assert.match(get.errors, /^masterd: .*a is broken: its blob has the wrong checksum\n$/);
    const printed = await state(cluster, ["get", "a"]);
    assert.deepEqual([printed.code, printed.out], [1, ""]);
    assert.ok(!(await cluster.home.leftovers()).some((name) => name.includes("copy")));
    const check = await state(cluster, ["fsck"]);
    assert.equal(check.code, 1);
    assert.match(check.out, /\na +\d+ +wrong-checksum +its blob has the wrong checksum\n/);
    assert.equal((await state(cluster, ["fsck", "--quick"])).code, 0);
  });
});

Deno.test("a put to a frozen leader reports, once another leads, that nothing was stored", async () => {
  await using cluster = await plainCluster();
  const leader = await cluster.leader();
  const standby = cluster.master(cluster.ports[1]);
  await standby.waitForLine("web UI");
  await state(cluster, ["put", "a"], "before");
  // The put must start before the leader freezes; a later one might find the next leader.
  const { input, ended } = startState(cluster, ["put", "a"]);
  await input.write(new Uint8Array(1_000_000));
  await until(() => unfinishedBlobs(cluster), (blobs) => blobs.length > 0);
  leader.signal("SIGSTOP");
  await input.close();
  const put = await ended;
  assert.equal(put.code, 75, put.errors);
  assert.match(put.errors, /There is a new leader.*: a was not stored\n$/);
  leader.signal("SIGCONT");
  assert.equal((await state(cluster, ["get", "a"])).out, "before");
  const next = await state(cluster, ["put", "a"], "after");
  assert.equal(next.code, 0, next.errors);
});

Deno.test("the cluster token gives access where the leadership token cannot be read", async () => {
  await using cluster = await plainCluster("masterd.token-file: token\n");
  const options = { mode: 0o600 };
  await Deno.writeTextFile(cluster.path("token"), "the-token-of-the-cluster\n", options);
  await Deno.writeTextFile(cluster.path("other"), "the-token-of-another-one\n", options);
  await cluster.leader();
  const put = ["put", "a", "-Denv.pid.dir=elsewhere"];
  assert.equal((await state(cluster, put, "content")).code, 0);
  const other = await state(cluster, [...put, "-Dmasterd.token-file=other"], "x");
  assert.equal(other.code, 77);
  assert.match(other.errors, /^masterd: The leader rejected the token in .*\/other\n$/);
});
