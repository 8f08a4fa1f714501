import assert from "node:assert/strict";
import { SessionFile } from "../../../../src/supervisor/release/session_file.ts";
import { Installation, runWith } from "../../../support/command_line.ts";

function release(...words: string[]) {
  return runWith({ "flink-conf.yaml": "a: [broken" }, ["release", ...words]);
}

// An aborted wait for the lock ends shortly after its owner exits: see lockWithin().
const GIVEN_UP_WAIT = { sanitizeOps: false };

Deno.test("release requires the path of the session file, exit code 64", async () => {
  assert.deepEqual(await release(), {
    code: 64,
    out: [],
    errors: ["masterd: --session-file FILE is missing"],
  });
});

Deno.test("release accepts a missing file, whatever the configuration, exit code 0", async () => {
  const message =
    "there is no session file: the daemon was shut down, or its session was already closed";
  assert.deepEqual(await release("--session-file", "nowhere"), {
    code: 0,
    out: [`no-file: ${message}`],
    errors: [],
  });
  const { code, out } = await release("--session-file", "nowhere", "--json");
  assert.equal(code, 0);
  assert.deepEqual(JSON.parse(out[0]!), { outcome: "no-file", message });
});

Deno.test("release resolves a relative path against the working directory", async () => {
  await using installation = await Installation.create({});
  await Deno.writeTextFile(`${installation.homeDir}/a.session`, "\n", { mode: 0o600 });
  const { code, out } = await installation.run(["release", "--session-file", "a.session"]);
  assert.equal(code, 0);
  assert.deepEqual(out, ["already-over: the session had already ended, or was never started"]);
});

Deno.test("release refuses a file writable by others, exit code 65", async () => {
  await using installation = await Installation.create({ "a.session": "x" });
  await Deno.chmod(`${installation.homeDir}/conf/a.session`, 0o666);
  const { code, out } = await installation.run(["release", "--session-file", "conf/a.session"]);
  assert.equal(code, 65);
  assert.match(out[0]!, /^unusable: the session file cannot be used: other users may use it/);
});

Deno.test(
  "release does nothing while the daemon is alive, exit code 75",
  GIVEN_UP_WAIT,
  async () => {
    await using installation = await Installation.create({});
    await using _ = await SessionFile.open(`${installation.homeDir}/a.session`);
    const { code, out } = await installation.run(["release", "--session-file", "a.session"]);
    assert.equal(code, 75);
    assert.match(out[0]!, /^still-held: the daemon is running/);
  },
);

Deno.test("release explains its exit codes", async () => {
  const { out } = await release("--help");
  for (const code of ["0", "65", "69", "71", "75"]) {
    assert.ok(out.some((line) => line.startsWith(`  ${code.padStart(2)}  `)), code);
  }
});
