import { diagnoseCandidate } from "../../../diagnosis/rules/candidate.ts";
import { diagnose } from "../../../diagnosis/rules/diagnosis.ts";
import { isUnreachable } from "../../../diagnosis/rules/unreachable_masters.ts";
import { collectEverything } from "../../../diagnosis/collect/doctor_collector.ts";
import { SILENT_LOGGER } from "../../../base/log/logger.ts";
import { openClusterStorage } from "../../../master/state/open_state.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, loadFor } from "../../configuration_files.ts";
import { diagnosisJson, formatDiagnosis, isWell } from "./report.ts";
import { EXIT_FAILED, EXIT_OK, EXIT_UNREACHABLE } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { styleFor } from "../../../base/text/style.ts";
import { configuredTarget } from "../switchover/switchover.ts";
import { collectOutputs } from "../../../diagnosis/collect/program_output.ts";
import { checkServers } from "../../doctor_servers.ts";

/** Diagnoses the cluster and prints what to do about the problems. */
export async function doctor(context: CommandContext): Promise<number> {
  const loaded = await loadFor(context);
  const name = await configuredTarget(context.options, loaded.configuration);
  return await interruptible(context, async (signal) => {
    const cluster = await collectEverything(loaded, {
      ...findDirectories(context),
      zookeeperHome: context.environment.ZOOKEEPER_HOME,
      openStorage: (session) =>
        openClusterStorage(loaded.configuration, { session, logger: SILENT_LOGGER }),
      signal,
    });
    const snapshot = { ...cluster, ...await checkServers(cluster, { ...loaded, context, signal }) };
    const candidate = name === undefined ? undefined : diagnoseCandidate(snapshot, name);
    const diagnosis = { snapshot, findings: diagnose(snapshot), candidate };
    const outputs = isWell(diagnosis) ? [] : await collectOutputs(snapshot, { ...loaded, signal });
    context.print(
      context.options.flag("json")
        ? diagnosisJson({ ...diagnosis, outputs })
        : formatDiagnosis({ ...diagnosis, outputs }, styleFor(context)),
    );
    if (isUnreachable(snapshot)) return EXIT_UNREACHABLE;
    return isWell(diagnosis) ? EXIT_OK : EXIT_FAILED;
  });
}
