import { firstOrAll } from "../../support/full_run.ts";
import { FLINK_ROWS, openFlink } from "./flink_rows.ts";
import { runRows } from "./row.ts";

// Most rows restart the cluster, which takes too long for `make test`.
Deno.test("advice about Flink ends its finding", (test) =>
  runRows(test, { rows: firstOrAll(1, FLINK_ROWS), open: openFlink }));
