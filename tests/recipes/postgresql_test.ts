import assert from "node:assert/strict";
import { TestProcess } from "../support/process.ts";
import { IS_ROOT, type Recipe, runFaults, succeeds, USERS } from "./recipe_faults.ts";
import { requirePrograms } from "../support/programs.ts";

requirePrograms(["/usr/lib/postgresql"]);

const BIN = `/usr/lib/postgresql/${[...Deno.readDirSync("/usr/lib/postgresql")][0]!.name}/bin`;

/** A backend that never waits does not notice the death of the postmaster. Each notice follows a commit. */
const BUSY = `DO $$ DECLARE at numeric; BEGIN
  CREATE TABLE IF NOT EXISTS commits (ms numeric);
  LOOP
    PERFORM count(*) FROM generate_series(1, 20000);
    at := extract(epoch FROM clock_timestamp()) * 1000;
    INSERT INTO commits VALUES (at);
    COMMIT;
    RAISE NOTICE 'committed %', at;
  END LOOP;
END $$`;

function psql(port: number, statement: string): TestProcess {
  const args = [`postgresql://test@127.0.0.1:${port}/postgres`, "-XAtc", statement];
  return TestProcess.start(`${BIN}/psql`, { args });
}

function recipe(): Recipe {
  let client: TestProcess;
  const lastCommit = () => [...client.text.matchAll(/committed ([\d.]+)/g)].at(-1)?.[1] ?? "0";
  return {
    name: "postgresql",
    shortFaults: ["kill -9 of the command", "kill -9 of daemon and guard"],
    localize: (text, { port, shared }) =>
      text.replaceAll("5432", String(port)).replaceAll("/srv/shared", shared)
        .replaceAll("/usr/lib/postgresql/15/bin", BIN),
    rootSettings: "masterd.jobmanager.user: nobody",
    async prepare(shared) {
      await Deno.chmod(shared, 0o777);
      const user = IS_ROOT ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];
      const options = ["--no-sync", "--no-locale", "-U", "test", `${shared}/postgresql`];
      assert.ok(await succeeds(...user, `${BIN}/initdb`, ...options));
      // A killed server would leave its segments in /dev/shm.
      const setting = "dynamic_shared_memory_type = mmap\n";
      await Deno.writeTextFile(`${shared}/postgresql/postgresql.conf`, setting, { append: true });
    },
    load(port) {
      client = psql(port, BUSY);
      return {
        lastActive: () => Number(lastCommit()),
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
    async verify(port) {
      await using query = psql(port, `SELECT count(*) FROM commits WHERE ms = ${lastCommit()}`);
      await query.ends();
      assert.equal(query.text.trim(), "1", "The last acknowledged commit is missing");
    },
  };
}

for (const user of USERS) {
  Deno.test(`the PostgreSQL recipe never runs two copies and loses no commit, as ${user}`, () =>
    runFaults(recipe(), user));
}
