import assert from "node:assert/strict";
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { firstOrAll } from "../support/full_run.ts";
import { rights, unshare, whyNot } from "../support/hosts/namespaces.ts";
import { until } from "../support/until.ts";
import { Installation } from "./installation.ts";
import { run } from "../support/login_shell.ts";
import { isAlive } from "../support/process_tree.ts";
import { removeDirectory } from "../support/remove_directory.ts";

const NOTHING = [`No taskexecutor daemon to stop on host ${hostname()}.`];
const FIRST = { environment: { MASTERD_DAEMON_INSTANCE: "0" } };

/** Starts a worker without the scripts, but with the variables that they set. Returns its PID as it sees it. */
async function startByHand(installation: Installation, prefix: readonly string[]): Promise<number> {
  const worker = [
    installation.path("masterd"),
    "taskmanager",
    "--configDir",
    installation.path("conf"),
  ];
  await run("sh", ["-c", '"$@" >/dev/null 2>&1 &', "sh", ...prefix, "setsid", ...worker], {
    environment: {
      MASTERD_HOME: installation.home,
      MASTERD_READY_FILE: installation.path("masterd-ann-0123abcd-taskexecutor-0.ready"),
    },
  });
  const [line] = await until(() => installation.noted("daemons"), (lines) => lines.length > 0);
  return parseInt(line!);
}

const CHANGES: Record<string, (file: string) => Promise<void>> = {
  "was deleted with its directory": (file) => removeDirectory(file.replace(/[^/]+$/, "")),
  "is that of another host name and a user without a name": (file) =>
    rename(file, file.replace(/[^/]+$/, "masterd-77\n77-0123abcd-taskexecutor.pid")),
};

for (const [what, change] of firstOrAll(1, Object.entries(CHANGES))) {
  Deno.test(`start and stop find a daemon whose PID file ${what}`, async () => {
    await using installation = await Installation.create("a home");
    await installation.run("taskmanager.sh", ["start"], FIRST);
    const { pid } = (await installation.instances("taskexecutor"))[0]!;
    await change(await installation.pidFile("taskexecutor"));
    const again = await installation.run("taskmanager.sh", ["start"], FIRST);
    assert.equal(again.lines[1], `[INFO] 0 is one of them (pid: ${pid}): nothing started.`);
    assert.deepEqual(await installation.run("taskmanager.sh", ["stop-all"]), {
      code: 0,
      lines: [`Stopping taskexecutor daemon (pid: ${pid}) on host ${hostname()}.`],
      errors: "",
    });
    assert.ok(!await isAlive(pid));
    assert.deepEqual(await installation.files(installation.path("run")), []);
  });
}

Deno.test("stop does not change the PID file of another host", async () => {
  await using installation = await Installation.create();
  const [name, line] = ["masterd-ann-0123abcd-taskexecutor.pid", "4194303\t1\t0\thost2\n"];
  await installation.configure({ [name]: line }, "run");
  await startByHand(installation, []);
  assert.match((await installation.run("taskmanager.sh", ["stop-all"])).lines.join(), /^Stopping /);
  assert.equal(await readFile(installation.path("run", name), "utf8"), line);
});

Deno.test("the files of a user without a name contain the UID", async () => {
  await using installation = await Installation.create();
  await writeFile(installation.path("id"), "#!/bin/sh\necho 77\nexit 1\n", { mode: 0o755 });
  const environment = { PATH: `${installation.home}:${Deno.env.get("PATH")}` };
  await installation.run("taskmanager.sh", ["start"], { environment });
  assert.match(
    await installation.pidFile("taskexecutor"),
    /\/masterd-\d+-\w{8}-taskexecutor\.pid$/,
  );
});

Deno.test({
  name: `stop ignores a daemon in a container with the same paths${whyNot}`,
  ignore: !rights,
  async fn() {
    await using installation = await Installation.create();
    await startByHand(installation, unshare("--pid", "--fork"));
    const outcome = await installation.run("taskmanager.sh", ["stop-all"]);
    assert.deepEqual(outcome, { code: 0, lines: NOTHING, errors: "" });
  },
});

Deno.test({
  name: "start and stop fail if the daemon belongs to another user (needs root)",
  ignore: Deno.uid() !== 0,
  async fn() {
    await using installation = await Installation.create();
    await run("chmod", [
      "a+rwx",
      installation.path(".."),
      installation.home,
      installation.path("masterd"),
    ]);
    const pid = await startByHand(installation, ["setpriv", "--reuid=65534"]);
    for (const record of ["calls", "commands"]) await rm(installation.path(record));
    const asOrdinaryUser = [
      "--bounding-set=-all",
      "--inh-caps=-all",
    ];
    for (const verb of ["start", "stop-all"]) {
      const outcome = await run("setpriv", [
        ...asOrdinaryUser,
        installation.path("bin", "taskmanager.sh"),
        verb,
      ]);
      assert.deepEqual([outcome.code, outcome.lines], [1, []]);
      assert.match(outcome.errors, new RegExp(`pid: ${pid}\\) .* as another user \\(UID 65534\\)`));
    }
  },
});
