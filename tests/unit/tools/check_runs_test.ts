/** How .ci/run and release_check.sh select, order and skip their work. Scripts that note their calls stand in for it. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { dirname, join } from "node:path";

const ROOT = join(import.meta.dirname!, "../../..");
const RELEASE_CHECK = "tools/test/release_check.sh";
const STAND_INS = [
  ...["builds", "fault_suite", "idle", "suite", "unprivileged"].map((name) =>
    `tools/test/${name}.sh`
  ),
  ...["packages/run", "packages/cluster", "packages/disks", "vm/run"].map((name) =>
    `tests/${name}.sh`
  ),
  "bin/make",
];
const STAND_IN = `#!/bin/sh
[ "$1" != --list ] || exec printf 'one\\ntwo\\n'
echo "called $1$DEBIAN"
[ "$1" != "$AT" ] || eval "$DO"
`;

class Project implements AsyncDisposable {
  readonly #directory = Deno.makeTempDirSync();

  static async create(): Promise<Project> {
    const project = new Project();
    for (const name of [".ci/run", ".gitignore", "tools/test/stages.sh", RELEASE_CHECK]) {
      await cp(join(ROOT, name), join(project.#directory, name));
    }
    for (const path of STAND_INS.map((name) => join(project.#directory, name))) {
      await Deno.mkdir(dirname(path), { recursive: true });
      await Deno.writeTextFile(path, STAND_IN, { mode: 0o755 });
    }
    await project.run(
      `ln -s /bin/true tools/apt.sh; ln -s /bin/true tests/packages/image.sh; git init; git add .
      git -c user.name=test -c user.email=test@localhost commit -m first`,
    );
    return project;
  }

  /** `outcome` has the exit code and the first argument of each call. */
  async run(script: string): Promise<{ outcome: string; text: string }> {
    const { code, stdout } = await new Deno.Command("bash", {
      args: ["-c", script],
      cwd: this.#directory,
      clearEnv: true,
      env: { PATH: `${this.#directory}/bin:/usr/bin:/bin` },
    }).output();
    const text = new TextDecoder().decode(stdout);
    return { outcome: [code, ...new Set(text.match(/(?<=^called ).*/gm))].join(" "), text };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.#directory, { recursive: true });
  }
}

Deno.test(".ci/run runs the named stages in its own order, and ends with their times", async () => {
  await using project = await Project.create();
  const { outcome, text } = await project.run(".ci/run tutorial lint");
  assert.equal(outcome, "0 --lint build tutorial13");
  assert.match(
    text,
    /\nlint +ok +\d+ s\nbinary .*\nimages .*\ntutorial .*\ntotal .*\n\n4 passed, 0 failed\n$/,
  );
  assert.equal((await project.run(".ci/run lint typo")).outcome, "64");
  assert.match(
    (await project.run(".ci/run --list")).text,
    /^format\nlint\ntypes\nshellcheck\ntest\nbinary\ntutorial\n/,
  );
});

Deno.test(".ci/run ends after a failed static check, but not after a failed test", async () => {
  await using project = await Project.create();
  assert.equal((await project.run("AT=--lint DO=false .ci/run")).outcome, "1 --format --lint");
  assert.equal((await project.run("AT=make DO=false .ci/run test binary")).outcome, "1 make build");
  assert.equal(
    (await project.run("AT=unit_cases DO=false .ci/run units interop")).outcome,
    "1 build interop unit_cases",
  );
});

Deno.test(".ci/run finishes its waiting clusters before the integration tests, and shows each one's time", async () => {
  await using project = await Project.create();
  const { outcome, text } = await project.run(".ci/run units frozen integration operations");
  assert.equal(outcome, "0 build --operations unit_cases unit_cases13 --integration");
  assert.match(text, /\noperations .*\nunits +ok .*\nfrozen +ok .*\nintegration .*\ntotal /);
});

Deno.test(".ci/run counts each of the stages that run beside each other", async () => {
  await using project = await Project.create();
  const { outcome, text } = await project.run(
    "AT=400 DO=false .ci/run simulation units disks operations",
  );
  assert.match(outcome, /^1 /);
  assert.match(text, /\ndisks +ok .*\nsimulation +FAILED .*\noperations +ok .*\nunits +ok /);
  assert.match(text, /\n4 passed, 1 failed\n$/);
});

Deno.test("release_check.sh skips only the parts that have passed for the same files and system", async () => {
  await using project = await Project.create();
  const check = async (prefix: string): Promise<string> =>
    (await project.run(`${prefix} exec ${RELEASE_CHECK} packages`)).outcome;
  assert.match(await check('AT=two DO="kill $$; exec sleep 60"'), /^143 one/);
  assert.equal(await check("AT=two DO=false"), "1 two");
  assert.equal(await check(""), "0 two");
  assert.equal(await check(""), "0");
  assert.equal(await check("DEBIAN=13"), "0 one13 two13");
  assert.equal(await check("touch new; AT=one DO='touch newer'"), "1 one");
  const { outcome, text } = await project.run(`rm newer; ${RELEASE_CHECK} packages/one`);
  assert.equal(outcome, "0 one");
  assert.match(
    text,
    /^packages\/one +passed +\w{8} with changes\npackages\/two +passed +\w{8} \(other files\)$/m,
  );
  assert.match(text, /\nvm\/two +not run +-\n$/);
  assert.equal((await project.run(`${RELEASE_CHECK} typo`)).outcome, "64");
});
