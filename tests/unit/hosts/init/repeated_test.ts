/** A repeated `init` changes only what it names, and what follows from that. */
import assert from "node:assert/strict";
import { describeChanges, withoutSecrets } from "../../../../src/hosts/init/changes.ts";
import { isUnchanged } from "../../../../src/hosts/init/generated_files.ts";
import { planned, plannedFiles, type Texts } from "../../../support/planned_init.ts";
import RELEASES from "./released_files.json" with { type: "json" };

const MAIN = "flink-conf.yaml";
const EXAMPLE_DIR = `${import.meta.dirname}/../../../../conf`;

/** What `init` prints, without the files and the prefixes of the keys. */
async function changes(line: string, before: Texts): Promise<string[]> {
  return (await describeChanges(await plannedFiles(line, before)))
    .map((text) =>
      text.replace(/^flink-conf.yaml: | \(was.*/g, "").replace(/(?<=^\w+ )[\w.-]+\./, "")
    );
}

function edited(files: Texts, name: string, edit: (text: string) => string): Texts {
  return { ...files, [name]: edit(files[name]!) };
}

Deno.test("init without options changes no file that a release has written", async () => {
  for (const [name, files] of Object.entries<Texts>(RELEASES)) {
    assert.deepEqual(
      await planned("", files, { endWithKill: true, arePhysical: true }),
      files,
      name,
    );
    assert.deepEqual(await changes("--ready 80", files), ["set ready: 80"], name);
  }
});

Deno.test("init keeps the checksum of an unedited file valid", async () => {
  const { [MAIN]: text } = await planned("--ready 80", await planned("a b c"));
  assert.ok(isUnchanged(text!));
});

Deno.test("an unedited example counts as no file", async () => {
  const example = Object.fromEntries(
    [MAIN, "masters", "workers", "zoo.cfg"].map((
      name,
    ) => [name, Deno.readTextFileSync(`${EXAMPLE_DIR}/${name}`)]),
  );
  const known = { exampleDir: EXAMPLE_DIR };
  assert.deepEqual(await planned("a b c", example, known), await planned("a b c"));
  const own = edited(example, MAIN, (text) => `${text}env.log.max: 3\n`);
  assert.deepEqual(await planned("", own, known), own);
  const moved = await planned("a b c", own, known);
  assert.match(
    moved[MAIN]!,
    /quorum: a:2181,b:2181,c:2181$[^]*session-timeout: 10 s$[^]*log.max: 3$/m,
  );
  assert.doesNotMatch(moved[MAIN]! + moved["zoo.cfg"], /^[^#\n]*localhost/m);
});

Deno.test("init edits a setting where it stands, under the name that it has there", async () => {
  const files = await planned("a b c --failover-time 20s");
  const own = (units: string, check: string): Texts =>
    edited(
      files,
      MAIN,
      (text) =>
        `${text}# Ours.\nmasterd:\n  jobmanager:\n    units:${units}\n    ready: ${check}  # Why.\nenv.log.max: 3\n`,
    );
  const before = own("\n      - a\n      # b is next.\n      - b", "80");
  assert.deepEqual(await planned("--unit c --ready 81", before), own(" c", "81"));
  const inline = edited(
    files,
    MAIN,
    (text) => `${text}masterd.jobmanager: {ready: 80, command: x}\n`,
  );
  await assert.rejects(
    planned("--ready 81", inline),
    /prevents a safe change of masterd.jobmanager.ready/,
  );
});

Deno.test("opposite options replace each other", async () => {
  const files = await planned(
    "a b c --command x -D masterd.jobmanager.watchdog=/dev/watchdog1 --failover-time 40s",
  );
  assert.deepEqual(await changes("--watchdog", files), []);
  assert.deepEqual(await changes("--no-watchdog", files), [
    "remove watchdog",
    "set allow-unfenced-disks: true",
  ]);
  assert.deepEqual(await changes("--watchdog", await planned("--no-watchdog", files)), [
    "remove allow-unfenced-disks",
    "set watchdog: /dev/watchdog",
  ]);
  assert.deepEqual(await changes("--unit u", files), [
    "remove stop-timeout",
    "remove command",
    "set units: u",
    "workers: remove hosts",
  ]);
  assert.deepEqual(await changes("--command y", await planned("--unit u", files)), [
    "remove units",
    "set stop-timeout: 90 s",
    "set command: y",
  ]);
});

Deno.test("hosts keep their lines, and servers their IDs", async () => {
  const files = edited(
    await planned("ann@a:8082 b --witness w"),
    "masters",
    (text) => text.replace("b:8081", "# The big one.\nb:8081 priority=9 # Preferred."),
  );
  const swapped = await planned("b a", files);
  assert.match(swapped.masters!, /\nb:8081 priority=9 # Preferred.\n# The big one.\nann@a:8082\n$/);
  assert.deepEqual({ ...swapped, masters: "" }, { ...files, masters: "" });
  assert.deepEqual(await changes("a b c", files), [
    "masters: set hosts: ann@a:8082, b:8081 priority=9, c:8081",
    "workers: set hosts: ann@a, b, c",
  ]);
  assert.doesNotMatch((await planned("a b w", files)).witnesses!, /^w/m);
  assert.match((await planned("a c", files))[MAIN]!, /quorum: a:2181,c:2181,w:2181$/m);
  await assert.rejects(planned("a", files), /--witness ''/);
  const shorter = edited(files, "masters", (text) => text.replace(/^b.*\n/m, ""));
  assert.deepEqual(await planned("", shorter), shorter);
});

Deno.test("workers follow the masters, unless they were chosen", async () => {
  const workers = async (line: string, first: string) =>
    (await planned(line, await planned(first))).workers!.match(/^\w+$/gm);
  assert.deepEqual(await workers("a b d", "a b c"), ["a", "b", "d"]);
  assert.deepEqual(await workers("a b d", "a b c --worker e"), ["e"]);
  assert.deepEqual(await workers("a b d", "a b c --no-workers"), null);
  assert.deepEqual(await workers("--worker ''", "a b --no-workers"), ["a", "b"]);
  assert.deepEqual(await workers("--worker-command x", "a b --no-workers"), ["a", "b"]);
});

Deno.test("values that derive from the hosts are calculated again, unless they were chosen", async () => {
  const lines = (files: Texts) =>
    Object.values(files).flatMap((text) => text.split("\n").slice(1)).sort();
  assert.deepEqual(lines(await planned("a b c", await planned(""))), lines(await planned("a b c")));
  const own = await planned("--storage-dir /srv/x -D rest.bind-address=0.0.0.0");
  assert.match(
    (await planned("a b c", own))[MAIN]!,
    /storageDir: \/srv\/x$[^]*bind-address: 0.0.0.0$/m,
  );
});

Deno.test("the state stays in ZooKeeper if only one master remains", async () => {
  assert.match((await planned("a", await planned("a b")))[MAIN]!, /storageDir: "zookeeper:"$/m);
});

Deno.test("a witness stays if the quorum has other names for the servers", async () => {
  const files = await planned("a b --witness w");
  const own = edited(files, MAIN, (text) => text.replaceAll(":2181", ".example.org:2181"));
  assert.deepEqual(await changes("--ready 80", own), ["set ready: 80"]);
  const moved = await planned("--zookeeper z:2181 -z /x --failover-time 10s", files);
  assert.doesNotMatch(moved.witnesses!, /^w/m);
});

Deno.test("init does not write back a value that it could not decode", async () => {
  const own = edited(await planned("a b c"), MAIN, (text) => `env.java.opts: -Dx=\ufffd\n${text}`);
  await assert.rejects(planned("--ready 80", own), /yaml:1: env.java.opts: is not UTF-8 text/);
  assert.deepEqual(await planned("", own), own);
  assert.doesNotMatch((await planned("-D env.java.opts=", own))[MAIN]!, /\ufffd/);
});

Deno.test("a kept time that is too short is refused with one that is accepted", async () => {
  const fenced = "a b c --unit u --watchdog --fence x";
  for (
    const [first, line, seconds] of [
      ["a b c --command x", "--after-stop true", 6],
      ["a b c --command x --secure", "--after-stop true", 6],
      ["a b c --command x", "--watchdog", 12],
      [fenced, "--fence ''", 17],
      ["a b c --command x", "--zookeeper z:2181 -z /x", 10],
    ] as const
  ) {
    const files = await planned(first);
    await assert.rejects(planned(line, files), new RegExp(`give --failover-time ${seconds}s$`));
    const longer = await planned(`${line} --failover-time ${seconds}s`, files);
    assert.match(longer[MAIN]!, new RegExp(`session-timeout: ${seconds} s`));
  }
});

Deno.test("the ticks stay, unless the call names them or other servers", async () => {
  const files = await planned("a b c --command x --virtual-ip 10.0.0.9/24");
  assert.deepEqual(await changes("--failover-time 3300ms", files), []);
  assert.deepEqual(await changes("--failover-time 60s", files), [
    "set session-timeout: 60 s",
    "remove virtual-ip-removal",
    "zoo.cfg: set maxSessionTimeout: 60000",
  ]);
  assert.deepEqual(await changes("--virtual-ip ''", files), [
    "remove virtual-ip-removal",
    "remove virtual-ip",
  ]);
  const slow = await planned("a b c --command x --failover-time 60s");
  await assert.rejects(
    planned("--failover-time 4s", slow),
    /add -D masterd.zookeeper.tick-time= for new/,
  );
  const fast = await planned("--failover-time 4s -D masterd.zookeeper.tick-time=", slow);
  assert.match(fast[MAIN]! + fast["zoo.cfg"], /tick-time: 250 ms$[^]*^tickTime=250$/m);
  const other = await planned("--zookeeper z:2181 -z /x --failover-time 10s", files);
  assert.match(other[MAIN]!, /tick-time: 2 s$/m);
  assert.doesNotMatch(other["zoo.cfg"]!, /^server/m);
  assert.match(
    (await planned("--zookeeper ''", other))["zoo.cfg"]!,
    /^tickTime=500$[^]*^server.3=c/m,
  );
});

Deno.test("a cluster that has a reserve for its watchdog keeps it with a fence agent", async () => {
  assert.deepEqual(await changes("--fence x", await planned("a b c --unit u --watchdog")), [
    "set fence-agent: x",
  ]);
  assert.deepEqual(await changes("--watchdog", await planned("a b c --unit u --fence x")), [
    "set watchdog: /dev/watchdog",
    "set watchdog-reserve: none",
  ]);
});

Deno.test("init prints no value that may be secret", async () => {
  const settings = [
    "s3.secret-key=sesame",
    "masterd.notify=https://hooks.example/sesame",
    "masterd.jobmanager.ready=http://ann:sesame@localhost/",
    "masterd.jobmanager.command=app -psesame",
    "some.key=sesame",
  ];
  const line = settings.map((one) => `-D '${one}'`).join(" ");
  const own = edited(
    await planned(line),
    "zoo.cfg",
    (text) => `${text}ssl.keyStore.password a\\\n  sesame\nx.superDigest=super:sesame\n`,
  );
  const files = await plannedFiles(
    line.replaceAll("sesame", "sesame2"),
    edited(own, MAIN, (text) => `${text}#masterd.notify: https://h/sesame\ns3.access-key=sesame\n`),
  );
  const printed = await describeChanges(files);
  assert.equal(printed.length, settings.length);
  for (const file of files) printed.push(await withoutSecrets(file));
  assert.doesNotMatch(printed.join("\n"), /sesame/);
});
