/** Checks the files and agents of OCF resources. It is not a part of `runPreflight()`, whose problems prevent a start. */
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Problem } from "../../base/config_error.ts";
import { KEYS } from "../../config/keys.ts";
import { localHostTest } from "../../config/local_host.ts";
import { loadMasters } from "../../config/syntax/conf_file.ts";
import {
  describeMissingAgent,
  findUnlistedMonitor,
  readAgents,
  readResources,
  reviewParameters,
} from "../../supervisor/units/ocf/resources.ts";
import { outputOf } from "../../supervisor/units/systemctl.ts";
import { isOcfUnit } from "../../supervisor/units/unit_name.ts";
import { type Findings, joinFindings, type Loaded, problemAt } from "./installation.ts";

/** Each of up to 20 agents can take its time for the metadata. */
const OCF_CHECK_MS = 120_000;

/** With `onlyWarns`, a resource that is under repair blocks no upgrade. */
export async function checkOcfResources(
  loaded: Loaded,
  { onlyWarns, signal }: { onlyWarns: boolean; signal: AbortSignal },
): Promise<Partial<Findings>> {
  const { confDir, jobmanager: { command } } = loaded.configuration;
  const units = command?.units?.filter(isOcfUnit) ?? [];
  const message = command && findUnlistedMonitor(command);
  const ofCheck = message
    ? {
      [onlyWarns ? "warnings" : "problems"]: [problemAt(loaded, KEYS.jobmanagerReady, { message })],
    }
    : {};
  if (units.length === 0) return ofCheck;
  // The preflight reports an invalid list.
  const masters = await loadMasters(confDir).catch(() => []);
  const needsAgents = masters.some(({ host }) => localHostTest()(host));
  const at = (...messages: (string | false | undefined)[]): Problem[] =>
    messages.flatMap((message) =>
      message ? problemAt(loaded, KEYS.jobmanagerUnits, { message }) : []
    );
  return await abandonAfter(async (signal) => {
    const resources = await readResources(units, { confDir, run: outputOf, signal });
    const agents = await readAgents(resources, { run: outputOf, signal });
    return joinFindings([
      ofCheck,
      ...resources.flatMap((resource) => {
        const { unit, problem, isDenied, agent, refusal } = resource;
        const errors = at(
          problem,
          needsAgents && agent?.isInstalled === false &&
            `${unit} ${describeMissingAgent(resource)}`,
        );
        return [
          onlyWarns || isDenied ? { warnings: errors } : { problems: errors },
          // An existing cluster may run it. Setup refuses a new one.
          { warnings: at(refusal && `${unit} ${refusal}`, ...reviewParameters(resource, agents)) },
        ];
      }),
    ]);
  }, { act: "Checking the OCF resources", timeoutMs: OCF_CHECK_MS, signal });
}
