import assert from "node:assert/strict";
import { Gaps } from "../../../../../src/cli/commands/drill/report.ts";

Deno.test("Gaps returns the median and maximum", () => {
  const gaps = new Gaps();
  assert.deepEqual([gaps.medianMs, gaps.maxMs], [undefined, undefined]);
  const seen = [30, 10, 50, 20].map((gapMs) => {
    gaps.add(gapMs);
    return [gaps.medianMs, gaps.maxMs];
  });
  assert.deepEqual(seen, [[30, 30], [20, 30], [30, 50], [25, 50]]);
});
