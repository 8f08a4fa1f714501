// Exits with 0 if `make run` should add its demonstration: the cluster is on this machine, can fail over, and has nothing
// of its own to run. Arguments: the installation and its configuration directory.
import { loadConfiguration } from "../../src/config/read_configuration.ts";

const [homeDir = ".", confDir = `${homeDir}/conf`] = Deno.args;
const { configuration, places } = await loadConfiguration({
  homeDir,
  confDir,
  environment: Deno.env.toObject(),
  dynamicProperties: [],
});

/** The hosts in a file of conf, without their ports. */
async function hostsIn(name: string): Promise<string[]> {
  const text = await Deno.readTextFile(`${confDir}/${name}`).catch((error) => {
    if (error instanceof Deno.errors.NotFound) return "";
    throw error;
  });
  return text.match(/^[^\s#:]+/gm) ?? [];
}

const [masters, workers] = await Promise.all([hostsIn("masters"), hostsIn("workers")]);
const canFailOver = configuration.highAvailability.mode.kind === "zookeeper" && masters.length > 1;
const isLocal = [...masters, ...workers].every((host) => host === "localhost");
const hasProgram = [...places.keys()].some((key) => /^masterd\.(job|task)manager\./.test(key));
// A worker provides the address.
Deno.exit(canFailOver && isLocal && workers.length > 0 && !hasProgram ? 0 : 1);
