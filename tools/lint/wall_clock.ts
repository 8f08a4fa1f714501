/// <reference lib="deno.unstable" />
import { relative, resolve } from "node:path";

const ROOT = resolve(import.meta.dirname!, "../..");
const DIRECTORIES = [
  "src/zookeeper/client/",
  "src/election/",
  "src/coordination/",
  "src/switchover/",
];

/** Forbids the wall clock for sessions and leadership, because it can jump. */
export const wallClock: Deno.lint.Rule = {
  create(context) {
    const path = relative(ROOT, resolve(ROOT, context.filename));
    if (!DIRECTORIES.some((directory) => path.startsWith(directory))) return {};
    if (!/\bDate\b/.test(context.sourceCode.getText())) return {};
    const report = (node: Deno.lint.Node) =>
      context.report({ node, message: "The wall clock can jump", hint: "Use monotonicNow()" });
    return {
      "MemberExpression[object.name='Date'][property.name='now']": report,
      "MemberExpression[object.property.name='Date'][property.name='now']": report,
      "NewExpression[callee.name='Date'][arguments.length=0]": report,
      "CallExpression[callee.name='Date']": report,
    };
  },
};
