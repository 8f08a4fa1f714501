import { PROGRAM_ROWS } from "./program_rows.ts";
import { runRows } from "./row.ts";
import { Service } from "./service.ts";

Deno.test("advice about the program ends its finding", (test) =>
  runRows(test, { rows: PROGRAM_ROWS, open: Service.open }));
