/// <reference lib="deno.unstable" />
import { dirname, relative, resolve } from "node:path";

const ROOT = resolve(import.meta.dirname!, "../..");

/** Election, state and processes, without configuration files, HTTP or command line. */
const DOMAIN = [
  "async",
  "log",
  "security",
  "zookeeper",
  "zookeeper_access",
  "election",
  "storage",
  "state",
  "relay",
  "process",
];
const BELOW_DAEMON = [
  ...DOMAIN,
  "zookeeper/wire",
  "zookeeper_server",
  "config",
  "http",
  "deno.json",
];

/** What each layer may import besides itself and `os`. ARCHITECTURE.md explains why. */
const LAYERS: Readonly<Record<string, readonly string[]>> = {
  "os": [],
  "async": [],
  "log": [],
  "security": ["async", "log"],
  "zookeeper/wire": [],
  "zookeeper": ["zookeeper/wire"],
  "zookeeper_server": ["zookeeper/wire", "async", "log", "security"],
  "zookeeper_access": ["zookeeper", "async", "log", "security"],
  "election": ["zookeeper", "async", "log"],
  "storage": ["async", "log", "security"],
  "state": ["zookeeper", "storage", "async", "log"],
  "relay": ["zookeeper", "zookeeper_access", "zookeeper/wire", "async", "log"],
  "process": ["async", "log", "security", "zookeeper", "zookeeper_access", "relay"],
  "config": DOMAIN,
  "http": DOMAIN,
  "daemon": BELOW_DAEMON,
  "cluster": [...BELOW_DAEMON, "daemon"],
  "master": [...BELOW_DAEMON, "daemon", "cluster"],
  "worker": [...BELOW_DAEMON, "daemon"],
  "hosts": [...BELOW_DAEMON, "daemon", "cluster"],
  "cli": [...BELOW_DAEMON, "daemon", "cluster", "hosts", "master", "worker"],
  "main.ts": ["cli"],
};

/** The allowed packages, and the layers that may import them. */
const PACKAGES: Readonly<Record<string, readonly string[]>> = {
  "aws4fetch": ["storage"],
  "cli-progress": ["cli"],
  "fast-xml-parser": ["storage"],
  "prom-client": ["master"],
  "yaml": ["config"],
  "@std/cli/parse-args": ["cli"],
};

const ALIASES: Readonly<Record<string, string>> = { "zookeeper": "src/zookeeper/mod.ts" };

/** Returns an error message if `file` may not import `specifier`. */
export function importProblem(file: string, specifier: string): string | undefined {
  const path = relative(ROOT, resolve(ROOT, file));
  const layer = layerOf(path);
  if (layer === undefined) return undefined;
  const allowed = LAYERS[layer];
  if (allowed === undefined) return `Directory src/${layer} has no row in the table of layers`;
  if (specifier.startsWith("node:")) return undefined;
  const target = ALIASES[specifier] ?? targetPath(path, specifier);
  if (target === undefined) return packageProblem(layer, specifier);
  const targetLayer = layerOf(target) ?? target;
  if ([layer, "os", ...allowed].includes(targetLayer)) return undefined;
  const may = allowed.length === 0 ? "nothing of the project" : allowed.join(", ");
  return `Layer ${layer} may not import ${targetLayer}; it may import ${may}`;
}

/** Returns the layer of a path relative to the project; undefined if it is in no layer. */
function layerOf(path: string): string | undefined {
  if (path === "main.ts") return path;
  const [top, layer, below] = path.split("/");
  if (top !== "src" || layer === undefined) return undefined;
  return layer === "zookeeper" && below === "wire" ? "zookeeper/wire" : layer;
}

function targetPath(path: string, specifier: string): string | undefined {
  if (!/^\.{0,2}\//.test(specifier)) return undefined;
  return relative(ROOT, resolve(ROOT, dirname(path), specifier));
}

function packageProblem(layer: string, specifier: string): string | undefined {
  const layers = PACKAGES[specifier];
  if (layers === undefined) {
    return `Package ${specifier} is not one of ${Object.keys(PACKAGES).join(", ")}`;
  }
  if (layers.includes(layer)) return undefined;
  return `Layer ${layer} may not import ${specifier}; that is for ${layers.join(", ")}`;
}

/** Allows only the imports in the table of layers. */
export const layers: Deno.lint.Rule = {
  create(context) {
    if (layerOf(relative(ROOT, resolve(ROOT, context.filename))) === undefined) return {};
    const check = (node: Deno.lint.Node, specifier: unknown) => {
      if (typeof specifier !== "string") return;
      const message = importProblem(context.filename, specifier);
      if (message !== undefined) context.report({ node, message });
    };
    // Each selector is matched against every node, which takes seconds in the whole project. These
    // are therefore only used in files that contain `import(`.
    const expressionVisitor: Deno.lint.LintVisitor = {
      "ImportExpression[source.type='Literal']": (node) => check(node, node.source.value),
      "TSImportType[argument.type='TSLiteralType']": (node) =>
        check(node, node.argument.literal.value),
    };
    return {
      Program({ body }) {
        for (const node of body) {
          if ("source" in node) check(node, node.source?.value);
        }
      },
      ...(/\bimport\s*\(/.test(context.sourceCode.getText()) ? expressionVisitor : {}),
    };
  },
};
