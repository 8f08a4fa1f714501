import assert from "node:assert/strict";
import { EXAMPLE, exampleWith, runWith } from "../../../support/command_line.ts";

/** Runs check-config with these lines, which start at line 6 of the file. */
function checkConfig(lines: readonly string[], words: readonly string[] = []) {
  return runWith(exampleWith(...lines), ["check-config", ...words]);
}

function checkZooCfg(text: string, words: readonly string[] = []) {
  return runWith({ ...EXAMPLE, "zoo.cfg": text }, ["check-config", ...words]);
}

const COMMAND = "masterd.jobmanager.command: [sh, -c, 'echo b.jar']";
const GRACE = "masterd.jobmanager.stop-grace: 20 s";
const TIMEOUT = "high-availability.zookeeper.client.session-timeout: 10 s";

Deno.test("check-config shows commands as written, and values derived from other keys", async () => {
  const { code, out, errors } = await checkConfig([COMMAND]);
  assert.deepEqual({ code, errors }, { code: 0, errors: [] });
  const file = "conf/flink-conf.yaml";
  assert.ok(out.includes(`masterd.jobmanager.command: sh -c 'echo b.jar'  # ${file}:6`));
  assert.ok(out.includes("masterd.jobmanager.stop-grace: 15000 ms  # default"));
  assert.ok(out.includes("masterd.zookeeper.tick-time: 2 s  # default"));
});

Deno.test("check-config prints the failover time and the tolerated stall", async () => {
  const { out } = await checkConfig([COMMAND, TIMEOUT, "masterd.jobmanager.stop-grace: 1 s"]);
  // The lease of a session of 10 s lasts 7.1 s.
  assert.ok(out.includes("# failover time: 10 s; tolerated stall: 6.1 s"), out.join("\n"));
});

Deno.test("check-config refuses a stop grace period longer than the lease allows, with line and numbers (T18)", async () => {
  const { code, out, errors } = await checkConfig([COMMAND, GRACE, TIMEOUT]);
  assert.deepEqual({ code, out }, { code: 78, out: [] });
  assert.equal(errors.length, 1);
  assert.match(
    errors[0]!,
    /^conf\/flink-conf\.yaml:7: masterd\.jobmanager\.stop-grace: 20000 ms .*; write at most 5916 ms/,
  );
});

Deno.test("check-config names -D as the origin of a stop grace period that is too long", async () => {
  const grace = "-Dmasterd.jobmanager.stop-grace=20 s";
  const { code, errors } = await checkConfig([COMMAND, TIMEOUT], [grace]);
  assert.equal(code, 78);
  assert.match(errors.join("\n"), /^-D: masterd\.jobmanager\.stop-grace: 20000 ms do not fit/);
});

Deno.test("check-config reports lease problems together with problems in other files", async () => {
  const files = { ...exampleWith(COMMAND, GRACE, TIMEOUT), masters: "h:\n" };
  const { code, errors } = await runWith(files, ["check-config"]);
  assert.equal(code, 78);
  assert.match(errors.join("\n"), /stop-grace: 20000 ms[^]*conf\/masters:1: /);
});

Deno.test("check-config includes problems and warnings about the lease in its JSON", async () => {
  const timeout = TIMEOUT.replace("10 s", "2 s");
  const { code, out } = await checkConfig([COMMAND, GRACE, timeout], ["--json"]);
  assert.equal(code, 78);
  const { problems, warnings } = JSON.parse(out.join("\n"));
  const keys = (list: { key: string }[]) => list.map(({ key }) => key);
  assert.deepEqual(keys(problems), ["masterd.jobmanager.stop-grace"]);
  assert.deepEqual(keys(warnings), ["high-availability.zookeeper.client.session-timeout"]);
});

Deno.test("check-config warns about servers in zoo.cfg with a longer tick time than the lease assumes", async () => {
  const { code, errors } = await checkZooCfg("tickTime=6000\nserver.0=localhost:2888:3888\n");
  assert.equal(code, 0);
  assert.match(
    errors.join("\n"),
    /^warning: conf\/zoo\.cfg: tickTime: ticks of 6000 ms are longer /,
  );
});

Deno.test("check-config warns about a secret in a command and about unknown keys", async () => {
  const { code, errors } = await checkConfig([
    "masterd.jobmanager.command: sh --password=hunter2",
    "masterd.jobmanager.helth-interval: 1 s",
  ]);
  assert.equal(code, 0);
  assert.match(errors.join("\n"), /:6: masterd\.jobmanager\.command: word 2 looks like a secret/);
  assert.match(errors.join("\n"), /:7: .* did you mean masterd\.jobmanager\.health-interval\?/);
  assert.doesNotMatch(errors.join("\n"), /hunter2/);
});

for (const command of ["jobmanager", "masters"]) {
  Deno.test(`${command} refuses a stop grace period longer than the lease allows`, async () => {
    const { code, out, errors } = await runWith(exampleWith(COMMAND, GRACE, TIMEOUT), [command]);
    assert.deepEqual({ code, out }, { code: 78, out: [] });
    assert.match(errors.join("\n"), /^conf\/flink-conf\.yaml:7: masterd\.jobmanager\.stop-grace: /);
  });
}

for (
  const { line, code, text } of [
    { line: "snapCount=0", code: 78, text: /^conf\/zoo\.cfg:1: snapCount: "0" is not a/ },
    { line: "secureClientPort=2281", code: 78, text: /needs a certificate/ },
    { line: "server.1=a\nserver.2=b", code: 78, text: /names 2 servers, but the embedded/ },
  ]
) {
  Deno.test(`check-config warns like the embedded server about ${line.split("\n")[0]}`, async () => {
    const check = (server: string) =>
      checkZooCfg(`${line}\n`, [`-Dmasterd.zookeeper.server=${server}`]);
    const outcome = await check("embedded");
    assert.equal(outcome.code, code);
    assert.match(outcome.errors.join("\n"), text);
    assert.doesNotMatch((await check("apache")).errors.join("\n"), text);
  });
}

Deno.test("check-config warns about a misspelled key in zoo.cfg, for either server", async () => {
  for (const server of ["embedded", "apache"]) {
    const { code, errors } = await checkZooCfg("tikTime=5\n", [
      `-Dmasterd.zookeeper.server=${server}`,
    ]);
    assert.equal(code, 0);
    assert.match(errors.join("\n"), /^warning: conf\/zoo\.cfg:1: tikTime: .* write tickTime$/);
  }
});

Deno.test("check-config warns about lines in zoo.cfg even if another line has an error", async () => {
  const text = "clientport=2182\nserver.1=localhost 2888 3888\n";
  const { code, errors } = await checkZooCfg(text);
  assert.equal(code, 78);
  assert.match(errors.join("\n"), /^warning: conf\/zoo\.cfg:1: clientport: .* write clientPort$/m);
  assert.match(errors.join("\n"), /^conf\/zoo\.cfg:2: server\.1: .* write localhost:2888:3888$/m);
});
