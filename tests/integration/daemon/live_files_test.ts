/** Programs that change their saved files in place, while a real master saves them. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { filesCluster, type FilesHost } from "../../support/daemons/files_cluster.ts";
import { fullTest, shortOrFull } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

const BANK = fileURLToPath(new URL("bank_program.ts", import.meta.url));

/** Copies the last save until it has seen `count` different ones. No call may fail. */
async function checkSaves(
  host: FilesHost,
  count: number,
  check: (directory: string) => unknown,
): Promise<void> {
  const ids = new Set<string>();
  for (let signal = testTimeout(); ids.size < count; await sleep(300)) {
    if (signal.aborted) assert.fail(`no save after ${ids.size}: ${await host.cli("state files")}`);
    const { id } = JSON.parse(await host.cli("state restore last --to copy --json"));
    if (!ids.has(id)) {
      await check(`${host.home.homeDir}/copy`);
      signal = testTimeout();
    }
    ids.add(id);
    await host.sh("rm -r copy");
  }
}

/** Waits for a save that has begun after the program has created this file. */
async function untilSavedAfter(host: FilesHost, name: string): Promise<void> {
  await until(() => Deno.stat(`${host.home.homeDir}/${name}`), Boolean);
  const since = performance.now();
  await until(async () => {
    const askedAt = performance.now();
    return askedAt - (await host.until(({ state }) => state?.files?.count)).state!.files!.saveAgeMs;
  }, (savedAt) => savedAt >= since);
}

Deno.test("each save of a journal, a table and an index in two paths is a state that they had", async () => {
  await using cluster = await filesCluster(() => `masterd.jobmanager.command: perl program
masterd.jobmanager.files: one/, two/
masterd.jobmanager.files-interval: 100 ms`);
  const { a } = cluster;
  await a.sh(
    `mkdir one two; head -c 4M /dev/urandom >one/m-table; echo 0 | tee one/a-journal two/z-index
cat >program <<'END'
@files = map { open(my $file, "+<", $_) or die; $file } qw(one/a-journal one/m-table two/z-index);
for ($number = 1;; $number++) {
  for (@files) { sysseek($_, 0, 0); syswrite($_, sprintf("%012d\\n", $number)) }
  select(undef, undef, undef, $number % 200 ? 0.001 : 0.25);
}
END`,
  );
  await a.start("leader");
  await untilSavedAfter(a, "program");
  await checkSaves(a, shortOrFull(5, 100), (copy) => {
    const [journal, table, index] = ["one/a-journal", "one/m-table", "two/z-index"]
      .map((name) => parseInt(Deno.readTextFileSync(`${copy}/${name}`))) as [
        number,
        number,
        number,
      ];
    if (index === 0) return;
    assert.ok(
      journal >= table && table >= index && journal <= index + 1,
      `${[journal, table, index]}`,
    );
  });
});

for (const mode of ["wal", "delete"]) {
  for (const load of shortOrFull(["bursts"], ["steady", "bursts"])) {
    Deno.test(`each save of SQLite is right, and saves continue: ${mode}, ${load}`, async () => {
      // On a fast disk, the bursts of a full run outgrow the default storage.
      await using cluster = await filesCluster(
        () => `masterd.jobmanager.command: ${Deno.execPath()} run --no-config --allow-all ${BANK} ${mode} ${load}
masterd.jobmanager.files: data/
masterd.jobmanager.files-interval: ${shortOrFull("200 ms", "1 s")}
masterd.storage.zookeeper.max-size: 128 mb`,
      );
      const { a } = cluster;
      await a.start("leader");
      await untilSavedAfter(a, "opened");
      await checkSaves(a, shortOrFull(3, 200), (copy) => checkBank(`${copy}/data/bank.db`));
    });
  }
}

/** The transfers must explain each balance. */
function checkBank(path: string): void {
  const bank = new DatabaseSync(path);
  try {
    const value = (query: string) => Object.values(bank.prepare(query).get()!)[0];
    assert.equal(value("PRAGMA integrity_check"), "ok");
    assert.equal(value("SELECT count(*) FROM accounts"), 5000);
    const wrong = value(`SELECT count(*) FROM (SELECT id FROM (
      SELECT id, balance AS amount FROM accounts UNION ALL
      SELECT source, 1 FROM transfers UNION ALL SELECT target, -1 FROM transfers
    ) GROUP BY id HAVING sum(amount) != 0)`);
    assert.equal(wrong, 0);
  } finally {
    bank.close();
  }
}

fullTest(
  "the status names a restless file, and a switchover moves its latest content",
  async () => {
    await using cluster = await filesCluster(() => `masterd.jobmanager.command: perl program
masterd.jobmanager.files: data/
masterd.jobmanager.files-interval: 200 ms`);
    const { a, b } = cluster;
    await b.sh("echo sleep >program");
    // A busy machine would pause any program for long enough. So this one always has a lease on one of its files,
    // which makes the master's open() wait until it has written both.
    await a.sh(`mkdir data; echo 0 | tee data/table data/index
cat >program <<'END'
($SETLEASE, $GETLEASE, $WRITE, $NONE) = (1024, 1025, 1, 2);
@files = map { open(my $file, "+<", "data/$_") or die; $file } qw(table index);
sub put { for (@files) { sysseek($_, 0, 0); syswrite($_, "$_[0]\\n") } }
sub pause { select(undef, undef, undef, 0.005) }
$SIG{IO} = "IGNORE";
$SIG{TERM} = sub { put("stopped"); exit };
pause() until -e "go";
for ($number = 1;; $number++) {
  ($next, $previous) = @files[$number % 2, 1 - $number % 2];
  pause() until fcntl($next, $SETLEASE, $WRITE);
  put($number);
  fcntl($previous, $SETLEASE, $NONE);
  pause() while fcntl($next, $GETLEASE, 0) == $WRITE;
}
END`);
    await a.start("leader");
    await b.start("standby");
    await a.until(({ state }) => state?.files?.count === 2);
    await a.sh("touch go");
    const isRestless = /saved \d\d+\.\d s ago/;
    const { text } = await until(
      () => a.home.run("status"),
      ({ text }) => isRestless.test(text) && /data\/(table|index)/.test(text),
    );
    assert.match(text.replace(/\s+/g, " "), /data\/\w+ changes in place .* save a dump instead/);
    await a.cli("switchover");
    await b.until(({ role }) => role === "leader");
    assert.equal(await b.sh("head -n 1 data/table"), "stopped");
  },
);
