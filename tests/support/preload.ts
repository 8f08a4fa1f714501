/**
 * Runs before each test file (tools/deno.sh). masterd loads the C library at its first use and keeps
 * it, so the sanitizers would report whichever test happens to come first.
 * @module
 */
import { lookupsEnded } from "../../src/net/name_lookup.ts";
import { libc } from "../../src/os/libc.ts";

libc();
// On a busy machine, a name lookup outlasts its test, which the sanitizers would report.
Deno.test.afterEach(lookupsEnded);
