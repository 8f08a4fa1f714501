import { makeKey } from "../support/hosts/identities.ts";
import type { Cluster } from "./cluster.ts";
import type { Host } from "../support/hosts/host.ts";
import { writeProgram } from "../support/hosts/installation.ts";

/** A problem of a host when the cluster is started. */
export interface HostProblem {
  title: string;
  /** The expected message in the summary. */
  says: RegExp;
  /** `operator` is the host on which the scripts are run. */
  begin(cluster: Cluster, host: Host, operator: Host): Promise<void>;
  end(cluster: Cluster, host: Host, operator: Host): Promise<void>;
}

const KNOWN = "/home/.ssh/known_hosts";
const AUTHORIZED = "/home/.ssh/authorized_keys";

/** Each problem affects a different host. */
export const HOST_PROBLEMS: readonly HostProblem[] = [
  {
    title: "no power",
    says: /connection timed out|unreachable/,
    begin: (_cluster, host) => host.kill(),
    end: async (_cluster, host, operator) => {
      await host.boot();
      await operator.reaches(host);
    },
  },
  {
    title: "a changed host key",
    says: /changed host key/,
    begin: (_cluster, host, operator) =>
      knowAnew(operator, host, `${operator.path("/home")}/other`),
    end: (_cluster, host, operator) => knowAnew(operator, host, host.path("/home/host_key")),
  },
  {
    title: "an unknown host key",
    says: /unknown host key/,
    begin: (_cluster, host, operator) => forget(operator, host),
    end: (_cluster, host, operator) => knowAnew(operator, host, host.path("/home/host_key")),
  },
  {
    title: "a key that it does not accept",
    says: /no key that it accepts/,
    begin: (_cluster, host) => Deno.rename(host.path(AUTHORIZED), host.path(`${AUTHORIZED}.away`)),
    end: (_cluster, host) => Deno.rename(host.path(`${AUTHORIZED}.away`), host.path(AUTHORIZED)),
  },
  {
    title: "no installation",
    says: /no installation in \/opt\/master daemon/,
    begin: ({ home }, host) => Deno.rename(host.path(home), `${host.path(home)}.away`),
    end: ({ home }, host) => Deno.rename(`${host.path(home)}.away`, host.path(home)),
  },
  {
    title: "no binary",
    says: /No masterd binary/,
    begin: ({ home }, host) => Deno.remove(`${host.path(home)}/masterd`),
    end: ({ home }, host) => writeProgram(host, home),
  },
  {
    title: "another version",
    says:
      /is version (\S+), but the cluster is started with version \1-next: bin\/deploy-cluster\.sh/,
    // The version is compiled in, so the host changes the one that its caller asks for.
    begin: ({ home }, host) =>
      Deno.writeTextFile(
        `${host.path(home)}/bin/config.sh`,
        "MASTERD_DAEMON_VERSION+=${MASTERD_DAEMON_VERSION:+-next}\n",
        { append: true },
      ),
    end: (cluster, host) => cluster.install([host]),
  },
  {
    title: "a full disk",
    says: /No space left on device/,
    begin: (cluster, host) => fillDisk(host, `${cluster.home}/run`),
    end: (cluster, host) => host.root("umount", `${cluster.home}/run`),
  },
];

async function forget(operator: Host, host: Host): Promise<void> {
  const text = await Deno.readTextFile(operator.path(KNOWN));
  const others = text.split("\n").filter((line) => !line.startsWith(`${host.name},`));
  await Deno.writeTextFile(operator.path(KNOWN), others.join("\n"));
}

/** Sets the known SSH key of the host on the operator's host; by default a new, wrong one. */
async function knowAnew(operator: Host, host: Host, keyFile: string): Promise<void> {
  await forget(operator, host);
  if (!await Deno.stat(keyFile).then(() => true, () => false)) await makeKey(keyFile);
  const key = await Deno.readTextFile(`${keyFile}.pub`);
  const line = `${[host.name, ...host.addresses].join(",")} ${key}`;
  await Deno.writeTextFile(operator.path(KNOWN), line, { append: true });
}

async function fillDisk(host: Host, directory: string): Promise<void> {
  await Deno.mkdir(host.path(directory), { recursive: true });
  await host.root("mount", "-t", "tmpfs", "-o", "size=4k,mode=0777", "tmpfs", directory);
  await host.run(`yes > '${directory}/filler' 2>/dev/null || true`);
}

/** Maps the host's own name to the loopback address, as the installer of Debian and Ubuntu does. */
export async function writeDebianHosts(host: Host): Promise<void> {
  const path = host.path("/etc/hosts");
  const others = (await Deno.readTextFile(path)).split("\n").filter((line) =>
    !line.endsWith(` ${host.name}`)
  );
  const own = `127.0.1.1 ${host.name}.example.com ${host.name}`;
  await Deno.writeTextFile(path, [own, ...others].join("\n"));
}
