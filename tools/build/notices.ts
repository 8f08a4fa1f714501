/**
 * Writes third_party/components.tsv and third_party/NOTICES from the packages on npm, crates.io and Maven Central.
 * The arguments are the versions of Deno that masterd can contain. Needs cargo, Maven and unzip.
 */
import { formatComponents } from "./notices/components.ts";
import { formatNotices } from "./notices/format.ts";
import { findRuntime, npmComponents, runtimeComponents } from "./notices/sources.ts";
import { jarComponents } from "./notices/jars.ts";

const directory = await Deno.makeTempDir();
try {
  const all = [...npmComponents(), ...jarComponents()];
  const runtimes = Deno.args.map((version) => findRuntime(version, directory));
  for (const runtime of runtimes) all.push(...runtimeComponents(runtime, directory));
  const components = [...Map.groupBy(all, ({ purl }) => purl).values()]
    .map((same) => ({ ...same[0]!, runtimes: same.flatMap(({ runtimes }) => runtimes) }))
    .sort((one, other) => one.purl < other.purl ? -1 : 1);
  await Deno.writeTextFile("third_party/components.tsv", formatComponents(components));
  await Deno.writeTextFile("third_party/NOTICES", formatNotices(components, runtimes));
} finally {
  await Deno.remove(directory, { recursive: true });
}
