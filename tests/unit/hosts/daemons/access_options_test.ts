import assert from "node:assert/strict";
import { accessOptions } from "../../../../src/hosts/daemons/java_command.ts";

/** The options for a Java that is reached through a link, like /usr/bin/java. */
async function optionsFor(version: string | undefined, environment = {}): Promise<string> {
  const directory = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${directory}/home/bin`, { recursive: true });
    await Deno.writeTextFile(`${directory}/home/bin/java`, "");
    await Deno.symlink("home/bin/java", `${directory}/java`);
    if (version) await Deno.writeTextFile(`${directory}/home/release`, `JAVA_VERSION="${version}"`);
    return (await accessOptions(`${directory}/java`, environment)).join(" ");
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("accessOptions() gives an old or unknown Java no option, which it might refuse", async () => {
  for (const version of ["1.8.0_412", "11.0.23", "17.0.15", "21", undefined]) {
    assert.equal(await optionsFor(version), "", version);
  }
});

Deno.test("accessOptions() allows Java 25 native access, and Unsafe unless the operator decides", async () => {
  assert.match(await optionsFor("25.0.3"), /native-access.*unsafe/);
  const JDK_JAVA_OPTIONS = "--sun-misc-unsafe-memory-access=deny";
  assert.doesNotMatch(await optionsFor("25.0.3", { JDK_JAVA_OPTIONS }), /unsafe/);
});
