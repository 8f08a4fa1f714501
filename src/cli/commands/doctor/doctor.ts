import { diagnoseCandidate } from "../../../diagnosis/rules/candidate.ts";
import { diagnose } from "../../../diagnosis/rules/diagnosis.ts";
import { isUnreachable } from "../../../diagnosis/rules/unreachable_masters.ts";
import { collectCluster, collectEverything } from "../../../diagnosis/collect/doctor_collector.ts";
import { createLogger } from "../../../base/log/logger.ts";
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
    // A master only logs what its storage client works around, such as a wrong region.
    const storageNotes = new Set<string>();
    const write = (line: string) => void storageNotes.add(`storage: ${eventOf(line)}`);
    const logger = createLogger("storage", { level: "warn", write });
    const collecting = collectCluster(loaded.configuration, signal);
    const [cluster, servers] = await Promise.all([
      collectEverything(loaded, {
        collecting,
        ...findDirectories(context),
        zookeeperHome: context.environment.ZOOKEEPER_HOME,
        openStorage: (session) => openClusterStorage(loaded.configuration, { session, logger }),
        signal,
      }),
      checkServers(collecting, { ...loaded, context, signal }),
    ]);
    const localServerNotes = [cluster, servers].flatMap((one) => one.localServerNotes ?? [])
      .concat([...storageNotes]);
    const omissions = [cluster, servers].flatMap((one) => one.omissions ?? []);
    const snapshot = { ...cluster, ...servers, localServerNotes, omissions };
    const candidate = name === undefined ? undefined : diagnoseCandidate(snapshot, name);
    const diagnosis = { snapshot, findings: diagnose(snapshot), candidate };
    const { outputs, notes } = isWell(diagnosis)
      ? { outputs: [], notes: [] }
      : await collectOutputs(snapshot, { ...loaded, signal });
    const report = {
      ...diagnosis,
      snapshot: { ...snapshot, omissions: [...omissions, ...notes] },
      outputs,
    };
    context.print(
      context.options.flag("json")
        ? diagnosisJson(report)
        : formatDiagnosis(report, styleFor(context)),
    );
    if (!isWell(diagnosis)) {
      await (await import("../../edited_conf.ts")).warnOfEditedConf(loaded, context);
    }
    if (isUnreachable(snapshot)) return EXIT_UNREACHABLE;
    return isWell(diagnosis) ? EXIT_OK : EXIT_FAILED;
  });
}

/** A line of a log without its time, level and name. */
function eventOf(line: string): string {
  return line.slice(line.indexOf(" - ") + " - ".length).trimEnd();
}
