import assert from "node:assert/strict";

const PERMISSIONS = new URL("../../../tools/permissions.sh", import.meta.url).pathname;

Deno.test("permissions.sh grants neither remote code nor all system information", async () => {
  const { stdout } = await new Deno.Command(PERMISSIONS).output();
  const flags = new TextDecoder().decode(stdout).trim().split("\n");
  assert.deepEqual(
    flags.filter((flag) => /^(?:-A|--allow-(?:all|import|sys))$/.test(flag)),
    [],
  );
  // Hadoop's configuration may refer to any variable: `${env.NAMENODE:-nn1}`.
  assert.ok(flags.includes("--allow-env"));
});
