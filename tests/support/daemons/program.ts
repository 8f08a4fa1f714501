import { fromFileUrl, main, permissions } from "./source_tree.ts";

/** Command line that runs masterd from its sources. */
export const SOURCE_PROGRAM: readonly string[] = [
  Deno.execPath(),
  ...["run", "--quiet", "--no-prompt", ...permissions, fromFileUrl(main)],
];

/** Command line that runs the built binary. */
export const BUILT_PROGRAM: readonly string[] = [
  Deno.env.get("MASTERD_BIN") ?? fromFileUrl(new URL("../../../dist/masterd", import.meta.url)),
];
