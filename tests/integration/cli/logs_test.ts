import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const SSH = fileURLToPath(new URL("../../shell/fixtures/ssh", import.meta.url));
const PROGRAM = fileURLToPath(new URL("../../../tools/masterd.sh", import.meta.url));
const HOSTNAME = Deno.hostname();
const MASTER = `masterd-root-standalonesession-localhost-8081-${HOSTNAME}.log`;
const COMMAND = `masterd-jobmanager-${HOSTNAME}-8081-command.log`;

/** An installation with logs. `host2` and `dark` are reached through the fake ssh, which runs commands here. */
async function createHome(): Promise<{ home: MasterdHome; ssh: readonly string[] }> {
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": "env.log.dir: log\nenv.ssh.opts: -i 'a key'\n",
    "conf/masters": "localhost:8081\nann@host2:8081 ssh-port=2222\n",
    "conf/workers": "localhost\ndark\n",
  });
  const { homeDir } = home;
  for (const directory of ["log", "fake"]) await Deno.mkdir(`${homeDir}/${directory}`);
  await Deno.copyFile(SSH, `${homeDir}/fake/ssh`);
  const program = `#!/bin/sh\nexport MASTERD_DENO='${Deno.execPath()}'\nexec '${PROGRAM}' "$@"\n`;
  await Deno.writeTextFile(`${homeDir}/masterd`, program, { mode: 0o755 });
  await Deno.writeTextFile(
    `${homeDir}/log/${MASTER}`,
    "2026-01-02 00:00:01,000 INFO  jobmanager - starting\n" +
      "2026-01-02 00:00:03,000 WARN  jobmanager - late\n  detail\n",
  );
  await Deno.writeTextFile(`${homeDir}/log/${COMMAND}`, "2026-01-02 00:00:02,000 serving\n");
  await Deno.writeTextFile(`${homeDir}/log/${MASTER}.1`, "2026-01-01 00:00:00,000 old\n");
  const path = `PATH=${homeDir}/fake:${Deno.env.get("PATH")}`;
  return {
    home,
    ssh: ["env", path, `FAKE_SSH_CALLS=${homeDir}/calls`, `FAKE_SSH_HOME=${homeDir}`],
  };
}

Deno.test("masterd logs merges the logs of all hosts by time, and names hosts that it cannot reach", async () => {
  const { home, ssh } = await createHome();
  await using _ = home;
  const process = home.startBy(ssh, "logs");
  assert.equal((await process.ends()).code, 1);
  const printed = (from: string) =>
    process.lines.filter((line) => line.from === from).map(({ text }) => text);
  const master = "standalonesession-localhost-8081";
  assert.deepEqual(
    printed("stdout").filter((line) => line.startsWith("localhost ")),
    [
      `localhost ${master}: 2026-01-02 00:00:01,000 INFO  jobmanager - starting`,
      "localhost jobmanager-8081-command: 2026-01-02 00:00:02,000 serving",
      `localhost ${master}: 2026-01-02 00:00:03,000 WARN  jobmanager - late`,
      `localhost ${master}:   detail`,
    ],
  );
  const hosts = printed("stdout").map((line) => line.split(" ", 1)[0]);
  assert.equal(hosts.filter((host) => host === "host2").length, 4, process.text);
  assert.deepEqual(new Set(hosts.slice(0, 2)), new Set(["localhost", "host2"]), "sorted by time");
  assert.deepEqual(printed("stderr"), [
    "masterd: Cannot read the logs of dark: ssh: connect to host dark port 22: No route to host",
    "If the hosts have no SSH between them, run `masterd logs localhost` on each host.",
  ]);
  const calls = await Deno.readTextFile(`${home.homeDir}/calls`);
  assert.match(
    calls,
    /^-o BatchMode=yes -l ann -p 2222 -i a key -o ConnectTimeout=10 .* host2 -- /m,
  );
});

Deno.test("masterd logs --follow prints new lines of a local and a remote host, also after a rotation", async () => {
  const { home, ssh } = await createHome();
  await using _ = home;
  const file = `${home.homeDir}/log/${COMMAND}`;
  const process = home.startBy(ssh, "logs", "-f", "-n", "1", "localhost", "host2");
  const both = async (text: string) => {
    for (const host of ["localhost", "host2"]) {
      await process.waitForLine((line) => line === `${host} jobmanager-8081-command: ${text}`);
    }
  };
  await both("2026-01-02 00:00:02,000 serving");
  await Deno.writeTextFile(file, "one more\n", { append: true });
  await both("one more");
  await Deno.rename(file, `${file}.1`);
  await Deno.writeTextFile(file, "rotated\n");
  await both("rotated");
  process.signal("SIGINT");
  assert.equal((await process.ends()).code, 130);
});

Deno.test("masterd logs fails for an unreachable witness only if it is named", async () => {
  const { home, ssh } = await createHome();
  await using _ = home;
  const files = { masters: "localhost:8081\n", workers: "", witnesses: "dark\n" };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${home.homeDir}/conf/${name}`, text);
  }
  const all = home.startBy(ssh, "logs");
  assert.equal((await all.ends()).code, 0);
  assert.match(all.text, /Cannot read the logs of dark/);
  assert.equal((await home.startBy(ssh, "logs", "dark").ends()).code, 1);
});
