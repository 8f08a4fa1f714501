import type { FailoverStatus } from "../../../src/api/cluster_document.ts";
import type { Finding } from "../../../src/diagnosis/rules/finding.ts";
import type { HostCheck, Refusal } from "../../../src/diagnosis/snapshot.ts";
import { until } from "../until.ts";
import type { LocalCluster } from "./local_cluster.ts";

/** The output of `masterd doctor --json`. */
export interface DoctorJson {
  code: number;
  isWell: boolean;
  failover: FailoverStatus;
  verdict: Finding;
  findings: readonly Finding[];
  prospect: Finding | null;
  facts: { election: { kind: string; refusals?: readonly Refusal[] }; host: HostCheck };
}

/** Runs `masterd doctor` in an installation. */
export async function doctor(
  { home }: Pick<LocalCluster, "home">,
  ...args: string[]
): Promise<DoctorJson> {
  const process = home.start("doctor", "--json", ...args);
  const { code } = await process.ends();
  const line = process.lines.find(({ from }) => from === "stdout");
  if (line === undefined) throw new Error(`No JSON, but exit code ${code}: ${process.text}`);
  return { code, ...JSON.parse(line.text) };
}

/** Repeats `masterd doctor` until it reports this finding. */
export async function doctorFinds(
  cluster: Pick<LocalCluster, "home">,
  name: string,
  ...args: string[]
): Promise<DoctorJson> {
  return await until(
    () => doctor(cluster, ...args),
    ({ findings }) => findings.some((finding) => finding.name === name),
  );
}

/** Returns the names of all findings. */
export function namesOf({ findings }: DoctorJson): string[] {
  return findings.map(({ name }) => name);
}
