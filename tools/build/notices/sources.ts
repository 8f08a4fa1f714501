import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { Component } from "./components.ts";

export interface LicensedComponent extends Component {
  readonly authors: readonly string[];
  /** Its license and notice files. */
  readonly texts: readonly string[];
}

/**
 * The C++ libraries in the crate `v8`, which has no license files: name, license, and a source file whose first
 * comment is the notice. Without a license, the crate does not state one.
 */
const V8_LIBRARIES = [
  ["abseil", "Apache-2.0", "third_party/abseil-cpp/absl/base/config.h"],
  [
    "dragonbox",
    "Apache-2.0 WITH LLVM-exception OR BSL-1.0",
    "third_party/dragonbox/src/include/dragonbox/dragonbox.h",
  ],
  ["fdlibm", "SunPro", "v8/src/base/ieee754.cc"],
  [
    "glibc-trigonometry",
    "LGPL-2.1-or-later",
    "v8/third_party/glibc/src/sysdeps/ieee754/dbl-64/s_sin.c",
  ],
  ["highway", "Apache-2.0", "third_party/highway/src/hwy/base.h"],
  ["icu", "Unicode-3.0", "third_party/icu/source/common/unicode/uvernum.h"],
  ["llvm-runtimes", "Apache-2.0 WITH LLVM-exception", "third_party/libc++/src/include/vector"],
  ["rapidhash", "BSD-2-Clause", "v8/third_party/rapidhash-v8/rapidhash.h"],
  ["siphash", "CC0-1.0", "v8/third_party/siphash/halfsiphash.cc"],
  ["strongtalk", "BSD-3-Clause", "v8/src/codegen/assembler.h"],
  ["v8-inspector", "BSD-3-Clause", "v8/src/inspector/injected-script.h"],
  ["fast_float", ""],
  ["fp16", ""],
  ["simdutf", ""],
  ["utf8-decoder", ""],
] as const;

interface ModuleGraph {
  modules: { npmPackage?: string }[];
  npmPackages: Record<
    string,
    { name: string; version: string; dependencies: string[]; localPath: string }
  >;
}

/** The npm packages that main.ts imports, their dependencies, and prom-client, whose bundle contains no other package. */
export function npmComponents(): LicensedComponent[] {
  return [
    ...packagesOf("main.ts", { withDependencies: true }),
    ...packagesOf("tools/build/prom_client/entry.js", { withDependencies: false }),
  ];
}

function packagesOf(
  entry: string,
  { withDependencies }: { withDependencies: boolean },
): LicensedComponent[] {
  const path = join(import.meta.dirname!, "../../..", entry);
  const info = run([Deno.execPath(), "info", "--json", path], dirname(path));
  const graph: ModuleGraph = JSON.parse(info);
  const ids = new Set(graph.modules.flatMap(({ npmPackage }) => npmPackage ?? []));
  for (const id of withDependencies ? ids : []) {
    graph.npmPackages[id]!.dependencies.forEach((other) => ids.add(other));
  }
  return [...ids].map((id) => {
    const { name, version, localPath } = graph.npmPackages[id]!;
    const { license, author } = JSON.parse(read(localPath, "package.json"));
    return {
      purl: `pkg:npm/${name.replace("@", "%40")}@${version}`,
      license,
      runtimes: [],
      authors: author ? [author.name ?? author] : [],
      texts: licenseFiles(localPath),
    };
  });
}

/** A version of Deno, and the version of its crate from which the components are taken. */
export interface Runtime {
  readonly version: string;
  readonly crateVersion: string;
}

/** Deno's releases reach npm before crates.io. Until then, the latest crate is the nearest one. */
export function findRuntime(version: string, scratch: string): Runtime {
  const info = run(["cargo", "info", "--quiet", "--color=never", "deno"], scratch);
  const latest = /^version: (?:.*\(latest )?([\d.]+)/m.exec(info)![1]!;
  const isAhead = version.localeCompare(latest, "en", { numeric: true }) > 0;
  return { version, crateVersion: isAhead ? latest : version };
}

/** What Deno links on Linux, according to the Cargo.lock of its crate. `scratch` is a directory for downloads. */
export function runtimeComponents(runtime: Runtime, scratch: string): LicensedComponent[] {
  run(["cargo", "info", "--quiet", `deno@${runtime.crateVersion}`], scratch);
  const deno = crateDirectory(`deno-${runtime.crateVersion}`);
  const targets = ["x86_64", "aarch64"].map((machine) => `--target=${machine}-unknown-linux-gnu`);
  const options = [
    "--quiet",
    "--locked",
    "--edges=normal,no-proc-macro",
    "--prefix=none",
    "--format={p}|{l}|",
  ];
  const tree = run(["cargo", "tree", ...options, ...targets], deno);
  const crates = [...new Set(tree.match(/^.*\|/gm))].map((line) => {
    const [, name, version, license] = /^(\S+) v([^ |]+).*\|(.*)\|/.exec(line)!;
    const directory = crateDirectory(`${name}-${version}`);
    const authors = /^authors = \[(.*?)\]$/ms.exec(read(directory, "Cargo.toml"))?.[1] ?? "";
    return {
      purl: `pkg:cargo/${name}@${encodeURIComponent(name === "deno" ? runtime.version : version!)}`,
      license: license!.replace(/ *\/ */g, " OR "),
      authors: [...authors.matchAll(/^\s*"(.+?)(?: *<.*?)?"/gm)].map(([, author]) => author!),
      texts: name === "deno" ? [denoLicense(scratch)] : licenseFiles(directory),
    };
  });
  const v8 = crateDirectory(`v8-${/^v8 v([\d.]+)/m.exec(tree)![1]}`);
  return [...crates, ...embeddedLibraries({ deno, v8 })].map((component) => ({
    authors: [],
    ...component,
    runtimes: [runtime.version],
  }));
}

function embeddedLibraries(
  { deno, v8 }: { deno: string; v8: string },
): Pick<LicensedComponent, "purl" | "license" | "texts">[] {
  const v8Version = read(v8, "v8/include/v8-version.h").match(/(?<=#define V8_\w+ )\d+/g)!.slice(
    0,
    4,
  ).join(".");
  const compiler = read(deno, "tsc/00_typescript.js");
  return [
    {
      purl: `pkg:generic/v8@${v8Version}`,
      license: "BSD-3-Clause",
      texts: [firstComment(read(v8, "v8/src/ast/ast-value-factory.h"))],
    },
    {
      purl: `pkg:npm/typescript@${/var version = "(.+?)"/.exec(compiler)![1]}`,
      license: "Apache-2.0",
      texts: [firstComment(compiler)],
    },
    ...V8_LIBRARIES.map(([name, license, file]) => ({
      purl: `pkg:generic/${name}`,
      license,
      texts: file ? [firstComment(read(v8, file))] : [],
    })),
  ];
}

/** Deno's crates have no license file, but its npm package has. */
function denoLicense(scratch: string): string {
  const archive = run(["npm", "pack", "--silent", `deno@${Deno.version.deno}`], scratch).trim();
  return run(["tar", "-xOf", archive, "package/LICENSE"], scratch);
}

function crateDirectory(id: string): string {
  const sources = join(Deno.env.get("CARGO_HOME") ?? join(homedir(), ".cargo"), "registry/src");
  const directory = readdirSync(sources).map((registry) => join(sources, registry, id)).find(
    existsSync,
  );
  if (directory === undefined) throw new Error(`Cannot find the crate ${id} in ${sources}`);
  return directory;
}

/** Also those in subdirectories, where crates keep the C libraries that they compile. */
function licenseFiles(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) =>
      entry.isFile() &&
      /^(licen[cs]e|copying|copyright|notice)(?!.*\.(rs|js|py|sh|toml|cc|h)$)/i.test(entry.name)
    )
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) =>
      !/\/(tests?|testdata|examples|contrib)\b/.test(dirname(path).slice(directory.length))
    )
    .sort().map((path) => read(path));
}

function firstComment(source: string): string {
  return /^(?:\/\/.*\n|\/\*[^]*?\*\/\n)+/.exec(source)![0].replace(/^ ?[/*!]+ ?|\*\/$/gm, "");
}

function read(...path: string[]): string {
  return readFileSync(join(...path), "utf8");
}

function run([program, ...args]: readonly string[], cwd: string): string {
  return execFileSync(program!, args, {
    cwd,
    encoding: "utf8",
    maxBuffer: 2 ** 27,
    timeout: 1_800_000,
  });
}
