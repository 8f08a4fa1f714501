import { ELECTION_ROWS } from "./election_rows.ts";
import { runRows } from "./row.ts";
import { Service } from "./service.ts";

Deno.test("advice about the election ends its finding", (test) =>
  runRows(test, { rows: ELECTION_ROWS, open: Service.open }));
