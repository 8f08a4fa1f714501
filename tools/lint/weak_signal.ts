/// <reference lib="deno.unstable" />

/** Deno 2.6 garbage-collects a combined signal that only has listeners, and never calls them. */
export const weakSignal: Deno.lint.Rule = {
  create(context) {
    // Searching the text first is much faster than matching every node of each file.
    if (!/\bAbortSignal\s*\.\s*any\b/.test(context.sourceCode.getText())) return {};
    return {
      "MemberExpression[object.name='AbortSignal'][property.name='any']"(node) {
        context.report({
          node,
          message: "AbortSignal.any can be garbage collected while something waits for it",
          hint: "Use AnySignal of src/base/async/any_signal.ts",
        });
      },
    };
  },
};
