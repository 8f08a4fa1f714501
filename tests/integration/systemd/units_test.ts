import assert from "node:assert/strict";

const DIRECTORY = new URL("../../../conf/systemd/", import.meta.url);

/**
 * The maximum exposure in tenths reported by `systemd-analyze security`; Debian 12 reports 1.9 and
 * 1.5.
 */
const MAX_EXPOSURE = {
  "masterd-forward@.service": 20,
  "masterd-jobmanager@.service": 20,
  "masterd-release@.service": 20,
  "masterd-taskmanager.service": 20,
  "masterd-zookeeper@.service": 16,
} as const;
const UNIT_NAMES = Object.keys(MAX_EXPOSURE) as (keyof typeof MAX_EXPOSURE)[];

/** The installed units, with an existing directory. */
async function installedUnits() {
  const directory = await Deno.makeTempDir({ prefix: "masterd_units_" });
  await Deno.mkdir(`${directory}/opt/bin`, { recursive: true });
  for (const program of ["masterd", "bin/zookeeper.sh"]) {
    await Deno.writeTextFile(`${directory}/opt/${program}`, "#!/bin/sh\n", { mode: 0o755 });
  }
  for (const name of UNIT_NAMES) {
    const text = await Deno.readTextFile(new URL(name, DIRECTORY));
    await Deno.writeTextFile(
      `${directory}/${name}`,
      text.replaceAll("/opt/masterd", `${directory}/opt`),
    );
  }
  return {
    path: (name: string) => `${directory}/${name}`,
    [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }),
  };
}

async function analyze(...args: string[]): Promise<{ code: number; text: string }> {
  const { code, stdout, stderr } = await new Deno.Command("systemd-analyze", { args }).output();
  const decoder = new TextDecoder();
  return { code, text: decoder.decode(stdout) + decoder.decode(stderr) };
}

Deno.test("systemd-analyze verify accepts every unit", async () => {
  await using units = await installedUnits();
  for (const name of UNIT_NAMES) {
    const answer = await analyze(
      ...["verify", "--man=no", "--recursive-errors=no", units.path(name)],
    );
    assert.deepEqual(answer, { code: 0, text: "" }, name);
  }
});

Deno.test("systemd-analyze verify accepts Kafka's unit in docs/run.md", async () => {
  await using units = await installedUnits();
  const text = await Deno.readTextFile(new URL("../../../docs/run.md", import.meta.url));
  const [, unit, name] = /```ini\n(# \S+\/(\S+\.service)\n.*?)```/s.exec(text)!;
  // The only program that exists here is masterd.
  const installed = unit!.replaceAll("/opt/masterd", units.path("opt"));
  await Deno.writeTextFile(units.path(name!), installed);
  const answer = await analyze(
    ...["verify", "--man=no", "--recursive-errors=no", units.path(name!)],
  );
  assert.deepEqual(answer, { code: 0, text: "" });
});

Deno.test("systemd-analyze verify reports an unknown line", async () => {
  await using units = await installedUnits();
  const path = units.path("masterd-taskmanager.service");
  await Deno.writeTextFile(path, (await Deno.readTextFile(path)).replace("Delegate=", "Delegat="));
  const { text } = await analyze("verify", "--man=no", "--recursive-errors=no", path);
  assert.match(text, /Delegat/);
});

for (const name of UNIT_NAMES) {
  Deno.test(`systemd-analyze security rates the exposure of ${name} as low as possible`, async () => {
    await using units = await installedUnits();
    const limit = `--threshold=${MAX_EXPOSURE[name]}`;
    const answer = await analyze("security", "--offline=true", limit, units.path(name));
    assert.equal(answer.code, 0, answer.text);
  });
}
