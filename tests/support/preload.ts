/**
 * Runs before each test file (tools/deno.sh). masterd loads the C library at its first use and keeps
 * it, so the sanitizers would report whichever test happens to come first.
 * @module
 */
import { libc } from "../../src/os/libc.ts";

libc();
