import { ELECTION_ROWS } from "./election_rows.ts";
import { FENCING_ROWS } from "./fencing_rows.ts";
import { runRows } from "./row.ts";
import { Service } from "./service.ts";

// The rows about fencing are last, because they leave the fence agent configured.
Deno.test("advice about the election and fencing ends its finding", (test) =>
  runRows(test, { rows: [...ELECTION_ROWS, ...FENCING_ROWS], open: Service.open }));
