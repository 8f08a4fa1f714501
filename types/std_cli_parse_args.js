// @ts-self-types="./std_cli_parse_args.d.ts"
export { parseArgs } from "deno-std/cli/parse_args.js";
