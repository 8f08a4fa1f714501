import { loadConfiguration } from "../src/config/read_configuration.ts";
import type { HostPort } from "../src/config/values/host_port.ts";

const LIMIT_MS = 2000;

/** Returns whether a ZooKeeper server replies. Any reply counts, even that it has no quorum yet. */
async function answers({ host, port }: HostPort): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(LIMIT_MS);
    using connection = await Deno.connect({ hostname: host, port, signal });
    signal.addEventListener("abort", () => connection.close());
    await connection.write(new TextEncoder().encode("srvr"));
    return await connection.read(new Uint8Array(64)) !== null;
  } catch {
    return false;
  }
}

// Exits with 0 if any of the configured servers replies, otherwise with 1.
if (import.meta.main) {
  const [homeDir = ".", confDir = `${homeDir}/conf`] = Deno.args;
  const { configuration } = await loadConfiguration({
    homeDir,
    confDir,
    environment: Deno.env.toObject(),
    dynamicProperties: [],
  });
  const answered = await Promise.all(configuration.zookeeper.servers.map(answers));
  Deno.exit(answered.includes(true) ? 0 : 1);
}
