/** Prepares the deployment of a plan, so that the plan can name the outdated hosts, and all refusals precede its first step. */
import { quoted } from "../../base/text/shell_word.ts";
import { hasSystemConf, prepareConfiguration, prepareVersions } from "../deploy/deploy.ts";
import { Deployment } from "../deploy/deployment.ts";
import { listEntries } from "../deploy/manifest.ts";
import { SERIAL_FILE } from "../deploy/serial.ts";
import { distinctHosts, type Host } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import type { Operation } from "../installation.ts";
import { runShell } from "../ssh.ts";
import { refusal } from "./step.ts";
import { readdir } from "node:fs/promises";

export interface PreparedDeployment extends AsyncDisposable {
  /** The hosts whose files differ from those of this one. */
  readonly outdated: readonly Host[];
  /** Returns the exit code. */
  complete(): Promise<number>;
}

/** Until `complete()`, no host uses what it has received. A host removes that when its connection ends. */
export async function prepareDeployment(
  hosts: readonly Host[],
  { isDryRun, ...operation }: Operation & { isDryRun: boolean },
): Promise<PreparedDeployment> {
  const { installation } = operation;
  const remote = hosts.filter(({ isLocal }) => !isLocal);
  await using stack = new AsyncDisposableStack();
  const calls = new HostCalls(operation);
  const outdated: Host[] = [];
  let complete = () => Promise.resolve(0);
  if (remote.length > 0 && (installation.package || hasSystemConf(installation))) {
    outdated.push(...await findOtherCopies(remote, operation));
    if (outdated.length > 0) complete = await prepareConfiguration(remote, operation, { calls });
  }
  if (remote.length > 0 && !installation.package) {
    const deployment = stack.use(new Deployment(remote, operation, calls));
    const mode = isDryRun ? "dry-run" : "deploy";
    const switchAll = await prepareVersions(deployment, operation, { mode });
    complete = async () => (await switchAll()).exitCode;
    const ready = deployment.targets.filter(({ progress }) => progress.kind === "ready");
    outdated.push(...ready.map(({ host }) => host));
  }
  if (calls.exitCode !== 0) {
    calls.printSummary();
    throw refusal("not all hosts can receive the files. Fix that, and repeat the command.", calls);
  }
  const resources = stack.move();
  return {
    outdated: distinctHosts(outdated),
    complete,
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

/** A copy of conf deletes no file, so only those of this host count. One that cannot be read counts as different. */
async function findOtherCopies(hosts: readonly Host[], operation: Operation): Promise<Host[]> {
  const { installation: { confDir }, signal } = operation;
  const names = (await readdir(confDir)).filter((name) => name !== SERIAL_FILE);
  const { files } = await listEntries(confDir, { names, signal });
  const paths = files.map(({ path }) => quoted(`./${path}`)).join(" ");
  const list = quoted(`cd ${quoted(confDir)} && sha256sum ${paths} && stat -L -c '%a %n' ${paths}`);
  const script = `bash -pc ${list} 2>/dev/null || sudo -n bash -pc ${list}`;
  const expected = files.flatMap(({ path, sha256, mode }) => [
    `${sha256}  ./${path}`,
    `${mode} ./${path}`,
  ]);
  const same = new Set<Host>();
  await new HostCalls(operation).forEach(hosts, async (host) => {
    const lines = new Set((await runShell(host, script, operation)).output);
    if (expected.every((line) => lines.has(line))) same.add(host);
    return undefined;
  });
  return hosts.filter((host) => !same.has(host));
}
