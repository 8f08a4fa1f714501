import { FILES_ROWS, openHosts } from "./files_rows.ts";
import { runRows } from "./row.ts";

Deno.test("advice about saved files ends its finding", (test) =>
  runRows(test, { rows: FILES_ROWS, open: openHosts }));
