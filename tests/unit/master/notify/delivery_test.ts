import assert from "node:assert/strict";
import { SILENT_LOGGER } from "../../../../src/base/log/logger.ts";
import { runTogether } from "../../../../src/base/async/run_together.ts";
import { createEvent, type NotifyEvent } from "../../../../src/master/notify/event.ts";
import { MAX_WAITING, Outbox } from "../../../../src/master/notify/outbox.ts";
import { decodeRecord, encodeRecord } from "../../../../src/master/notify/shared_record.ts";
import { EVENT, run, temporaryDirectory, TEXT } from "../../../support/notify_script.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { EXAMPLE, runWith } from "../../../support/command_line.ts";

Deno.test("the command gets the event as JSON and in variables, each text on one line", async () => {
  await using directory = await temporaryDirectory();
  const script =
    `cd ${directory.path}; cat >json; printf %s "$MASTERD_SUMMARY$MASTERD_MESSAGE" >text`;
  assert.equal(await run(script), undefined);
  assert.deepEqual(JSON.parse(await directory.read("json")), EVENT);
  assert.equal(await directory.read("text"), TEXT + TEXT);
});

Deno.test("a failure of the command has its exit code and output, also after a timeout", async () => {
  assert.equal(
    await run("echo no route >&2; exit 7"),
    "its exit code is 7; its output: ⟦no route⟧",
  );
  assert.equal(await run("sleep 999", { timeoutMs: 50 }), "it took longer than 50 ms");
});

Deno.test("a hanging command is killed with its children, also those in another session", async () => {
  await using directory = await temporaryDirectory();
  const stop = new AbortController();
  const child = `sh -c 'echo $$ >>pids; exec sleep 999'`;
  const running = run(`cd ${directory.path}; ${child} & setsid ${child} & wait`, stop);
  const pids = await until(
    async () => (await directory.read("pids")).trim().split("\n"),
    ({ length }) => length === 2,
  );
  stop.abort();
  await assert.rejects(running);
  for (const pid of pids) {
    const stat = () => Deno.readTextFile(`/proc/${pid}/stat`).catch(() => ") Z");
    await until(stat, (text) => text.includes(") Z"));
  }
});

Deno.test("masterd notify --test follows the exit code of the command", async () => {
  const test = (...words: string[]) => runWith(EXAMPLE, ["notify", ...words]);
  assert.equal((await test("--test", "-Dmasterd.notify=grep -q test")).code, 0);
  const { code, errors } = await test("--test", "-Dmasterd.notify=/no/such/program");
  assert.equal(code, 1);
  assert.match(errors[0]!, /failed: its exit code is 127; its output: .*\/no\/such\/program/);
  assert.deepEqual([(await test("--test")).code, (await test()).code], [78, 64]);
});

Deno.test("check-config warns of a notify program that does not exist", async () => {
  const { code, errors } = await runWith(EXAMPLE, ["check-config", "-Dmasterd.notify=/no/such"]);
  assert.equal(code, 0);
  assert.match(errors.join("\n"), /masterd\.notify.*cannot run \/no\/such/);
});

Deno.test("Outbox repeats a failed event a few times, marks the repeats, and is bounded", async () => {
  const sent: NotifyEvent[] = [];
  const outbox = new Outbox({
    send: (event) => Promise.resolve(sent.push(event) && event.id === "1" ? "down" : undefined),
    onFinished: () => {},
    logger: SILENT_LOGGER,
    retryPausesMs: [1, 1],
  });
  for (let id = 0; id <= MAX_WAITING; id++) outbox.add({ ...EVENT, id: `${id}` });
  outbox.add({ ...EVENT, id: "2" });
  await runTogether([
    (signal) => outbox.run(signal),
    () => until(() => outbox.isFinished(`${MAX_WAITING}`), Boolean),
  ], testTimeout());
  const runs = sent.map(({ id, mayBeDuplicate }) => `${id} ${mayBeDuplicate}`);
  assert.deepEqual(runs.slice(0, 4), ["1 false", "1 true", "1 true", "2 false"]);
  assert.deepEqual([runs.length, outbox.problem], [MAX_WAITING + 2, undefined]);
});

Deno.test("Outbox does not let retries delay a later event beyond a limit", async () => {
  const sent: string[] = [];
  const outbox = new Outbox({
    send: ({ id }) => Promise.resolve(sent.push(id) < 4 ? "down" : undefined),
    onFinished: () => {},
    logger: SILENT_LOGGER,
    retryPausesMs: [2, 2],
    maxDelayMs: 1,
  });
  for (const id of ["down", "still down", "up"]) outbox.add({ ...EVENT, id });
  await runTogether(
    [(signal) => outbox.run(signal), () => until(() => outbox.isFinished("up"), Boolean)],
    testTimeout(),
  );
  assert.deepEqual(sent, ["down", "still down", "up", "up"]);
});

Deno.test("Outbox does not repeat an event that is no longer due, until it is added again", async () => {
  const steps: (boolean | string)[] = [];
  const outbox = new Outbox({
    send: (event) => Promise.resolve(steps.push(event.mayBeDuplicate) === 1 ? "down" : undefined),
    onFinished: () => {},
    logger: SILENT_LOGGER,
    retryPausesMs: [1],
  });
  outbox.add(EVENT, () => steps.length === 0 || !steps.push("withdrawn"));
  const addAgain = () => {
    outbox.add(EVENT);
    return outbox.isFinished(EVENT.id);
  };
  await runTogether(
    [(signal) => outbox.run(signal), () => until(addAgain, Boolean)],
    testTimeout(),
  );
  assert.deepEqual(steps, [false, "withdrawn", true]);
});

Deno.test("the stored record keeps its format, and invalid data is replaced", () => {
  const stored = '{"format":1,"token":"t","announced":{"leader":{"sessionId":"s","name":"a:1",' +
    '"epoch":"7"},"isLeaderless":false,"verdict":{"name":"well","severity":"ok","problems":[]}},"pending":' +
    '[{"member":"a:1@1f","event":{"id":"s-leader-7","event":"leader","at":"now","clusterId":"/c",' +
    '"severity":"info","message":"m","finding":null,"advice":null,"leader":"a:1","epoch":"7",' +
    '"previousLeader":null,"reportedBy":"a:1","mayBeDuplicate":false}}]}';
  const decode = (text: string) => decodeRecord(new TextEncoder().encode(text));
  const rewrite = (text: string) => new TextDecoder().decode(encodeRecord(decode(text)));
  // A stored event without a summary gets its message instead.
  assert.equal(rewrite(stored), stored.replace("false}}]", 'false,"summary":"m"}}]'));
  const current = stored.replace('"message"', '"summary":"s","message"')
    .replace("[]}", '[],"isPlanned":true},"outage":{"events":9,"causes":["no-leader"]}');
  assert.equal(rewrite(current), current);
  const warned = current.replace('"isPlanned":true', '$&,"warned":["host-down b:1"]');
  assert.equal(rewrite(warned), warned);
  const service = '{"state":"up","master":"a:1","addresses":["::9"],"since":null,"sentence":"s"}';
  const withService = current.replace('"finding"', `"service":${service},"finding"`);
  assert.equal(new TextDecoder().decode(encodeRecord(decode(withService))), withService);
  assert.deepEqual(decode("[").pending, []);
  assert.throws(() => decode('{"format":2}'), /another version/);
});

Deno.test("the texts of an event end with the program, also if they are cut", () => {
  const source = { id: "a", clusterId: "/c", reportedBy: "a:1", program: "nginx.service" };
  const create = (message: string) =>
    createEvent({ ...source, event: "test", severity: "info", message });
  assert.equal(create("It is up").summary, "It is up (program: nginx.service)");
  const { summary, message } = create("word ".repeat(500));
  assert.ok(summary.length <= 200 && message.length <= 2000);
  for (const text of [summary, message]) assert.match(text, /word… \(program: nginx.service\)$/);
});

Deno.test("no secret of a command line names the program", async () => {
  const names = {
    "/usr/bin/app --password s3cret": "app",
    "'/opt/my apps/app' s3cret": "app",
    "PASSWORD=s3cret app": "unnamed",
    "'app s3cret'": "unnamed",
    "'/usr/bin/app --url db/s3cret'": "unnamed",
  };
  for (const [command, name] of Object.entries(names)) {
    const conf = `masterd.notify: "true"\nmasterd.jobmanager.command: ${JSON.stringify(command)}\n`;
    const { out } = await runWith({ "flink-conf.yaml": conf }, ["notify", "--test", "--json"]);
    assert.ok(JSON.parse(out[0]!).event.summary.endsWith(` (program: ${name})`), out[0]);
  }
});
