import type { Declaration } from "../../command.ts";
import { HELP } from "../../common_options.ts";

/** `upgrade` of other versions calls this, so its interface must not change. */
export const UNPACK: Declaration = {
  name: "unpack",
  task: "scripts",
  summary: "Writes the files that a tarball has beside this binary, for an upgrade",
  isInternal: true,
  operands: { usage: "DIRECTORY", min: 1, max: 1 },
  options: HELP,
  examples: [["unpack new", "Write the scripts, the examples and the manual into new"]],
  permissions: { write: true },
  load: async () => (await import("./unpack.ts")).unpack,
};
