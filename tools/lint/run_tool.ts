/// <reference lib="deno.unstable" />
import { relative, resolve } from "node:path";

const ROOT = resolve(import.meta.dirname!, "../..");

/** Short programs start through `runTool()`. Each other child needs a `deno-lint-ignore` with its reason. */
export const runTool: Deno.lint.Rule = {
  create(context) {
    const path = relative(ROOT, resolve(ROOT, context.filename));
    if (!path.startsWith("src/") || path === "src/os/run_tool.ts") return {};
    if (!/\b(Command|spawn\w*|child_process)\b/.test(context.sourceCode.getText())) return {};
    const report = (node: Deno.lint.Node): void =>
      context.report({
        node,
        message: "Starting a program blocks this thread while its directory hangs",
        hint: "Use runTool() of src/os/run_tool.ts",
      });
    const checkMember = (node: Deno.lint.MemberExpression): void => {
      if (/^["']?(Command|spawn)/.test(context.sourceCode.getText(node.property))) report(node);
    };
    return {
      "MemberExpression[object.name='Deno']": checkMember,
      "MemberExpression[object.property.name='Deno']": checkMember,
      "VariableDeclarator[init.name='Deno'] Property[key.name='Command']": report,
      "Literal[value='node:child_process']": report,
    };
  },
};
