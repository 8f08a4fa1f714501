import { FLINK_ROWS, openFlink } from "./flink_rows.ts";
import { runRows } from "./row.ts";

Deno.test("advice about Flink ends its finding", (test) =>
  runRows(test, { rows: FLINK_ROWS, open: openFlink }));
