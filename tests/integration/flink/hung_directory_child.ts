/** Checks Flink's storage in the given directory while the working directory hangs, and prints the result. */
import { execFileSync } from "node:child_process";
import { checkStorage } from "../../../src/flink/shared_storage.ts";
import { loadFlink } from "../../../src/flink/installation.ts";

const homeDir = Deno.args[0]!;
const confDir = `${homeDir}/conf`;
const flink = await loadFlink({ homeDir, confDir, environment: {}, dynamicProperties: [] });
const cwd = `${homeDir}/work`;
Deno.chdir(cwd);
for (const name of ["PWD", "OLDPWD"]) Deno.env.set(name, cwd);
// Standard input is /dev/fuse, and nobody serves the mount.
const options = "fd=0,rootmode=40000,user_id=0,group_id=0";
execFileSync("mount", ["-i", "-t", "fuse", "-o", options, "dead", cwd], { stdio: "inherit" });

const stop = new AbortController();
await checkStorage(flink, {
  name: "localhost:8081",
  onChecks([check]) {
    console.log(check!.problem ?? `marks: ${check!.seen.length}`);
    stop.abort();
  },
}, stop.signal);
