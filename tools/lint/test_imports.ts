/// <reference lib="deno.unstable" />
import { dirname, relative, resolve } from "node:path";

const TESTS = resolve(import.meta.dirname!, "../../tests");
const SUPPORT = `${TESTS}/support`;

/** Lets a test directory import helpers only from its own tree, its parents and tests/support. */
export const testImports: Deno.lint.Rule = {
  create(context) {
    const directory = dirname(resolve(TESTS, "..", context.filename));
    if (!isWithin(directory, TESTS)) return {};
    return {
      Program({ body }) {
        for (const node of body) {
          const specifier = "source" in node ? node.source?.value : undefined;
          if (typeof specifier !== "string" || !specifier.startsWith(".")) continue;
          const target = dirname(resolve(directory, specifier));
          if (isAllowed(directory, target)) continue;
          const [from, to] = [directory, target].map((path) => relative(TESTS, path));
          const message = `tests/${from} may not import tests/${to}`;
          context.report({ node, message, hint: "Move the helper to tests/support" });
        }
      },
    };
  },
};

function isAllowed(directory: string, target: string): boolean {
  return !isWithin(target, TESTS) || isWithin(target, SUPPORT) || isWithin(target, directory) ||
    isWithin(directory, target);
}

function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}
