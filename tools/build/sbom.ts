/** Prints the CycloneDX SBOM of a build: `sbom.ts DENO_VERSION [DIRECTORY]`. */
import { existsSync } from "node:fs";
import { VERSION } from "../../src/base/version.ts";
import { nameAndVersion, readComponents } from "./notices/components.ts";

const [runtime = "", directory] = Deno.args;
const hasJars = directory === undefined || existsSync(`${directory}/bin/lib/zookeeper`);
const components = (await readComponents())
  .filter(({ purl }) => hasJars || !purl.startsWith("pkg:maven/"))
  .filter(({ runtimes }) => runtimes.length === 0 || runtimes.includes(runtime));
if (!components.some(({ runtimes }) => runtimes.length > 0)) {
  throw new Error(`third_party/components.tsv has no Deno ${runtime}: run make notices`);
}
const sbom = {
  bomFormat: "CycloneDX",
  specVersion: "1.5",
  version: 1,
  metadata: {
    component: {
      type: "application",
      name: "masterd",
      version: VERSION,
      licenses: [{ expression: "Apache-2.0" }],
    },
  },
  components: components.map((component) => ({
    type: "library",
    ...nameAndVersion(component),
    purl: component.purl,
    licenses: component.license ? [{ expression: component.license }] : undefined,
  })),
};
console.log(JSON.stringify(sbom, undefined, 1));
