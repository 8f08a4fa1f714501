import { EXIT_FAILED } from "../base/exit_codes.ts";
import { sudoRemedy } from "../base/text/sudo_remedy.ts";
import type { ConfiguredDaemon, Host } from "./host.ts";
import { callHost } from "./host_calls.ts";
import type { Operation } from "./installation.ts";
import type { Restarter, RestartPlan } from "./rolling_restart.ts";
import { type HostFailure, runShell } from "./ssh.ts";
import { checkRights } from "./units/rights.ts";
import { unitScript } from "./units/daemon_units.ts";

const PREFIX = "masterd-unit";

/** Knows which daemons of a cluster are run by the units of conf/systemd. */
export class SystemdUnits {
  /** Found before the first restart, because a unit whose restart has failed may look unused. */
  readonly #units = new Map<ConfiguredDaemon, string>();

  /** Restarts units with systemctl, and all other daemons with `scripts`. */
  restarter(scripts: Restarter, operation: Operation & RestartPlan): Restarter {
    return {
      check: async (host) => await scripts.check(host) ?? await this.#findUnits(host, operation),
      restart: async (daemon) => {
        const unit = this.#units.get(daemon);
        if (unit === undefined) return await scripts.restart(daemon);
        const command = unitScript("restart_unit", [unit, `${operation.timeoutMs / 1000}`]);
        return await callHost({ host: daemon.host, command }, operation);
      },
    };
  }

  async #findUnits(
    host: Host,
    operation: Operation & RestartPlan,
  ): Promise<HostFailure | undefined> {
    const { homeDir, properties } = operation.installation;
    const { masters, workers, servers = [] } = operation;
    const daemons = [...masters, ...workers, ...servers].filter((daemon) =>
      daemon.host.key === host.key
    );
    const units = daemons.flatMap((daemon) => unitOf(daemon) ?? []);
    const script = unitScript("survey_units", [homeDir, ...units]);
    const { output, failure } = await runShell(host, script, operation);
    for (
      const [prefix, unit, state, enablement, access] of output.map((line) => line.split("\t"))
    ) {
      const daemon = daemons.find((daemon) => unitOf(daemon) === unit);
      const isInUse = state === "failed" ? enablement === "enabled" : state !== "inactive";
      if (prefix !== PREFIX || daemon === undefined || !isInUse) continue;
      if (access !== "allowed") {
        const reason = `No permission to restart ${unit}: ${
          sudoRemedy(access, `\`sudo systemctl restart ${unit}\``)
        }.`;
        return { exitCode: EXIT_FAILED, reason };
      }
      if (properties.length > 0) {
        operation.output.printError(`[WARN] -D and -z do not apply to ${unit} on ${host.name}.`);
      }
      this.#units.set(daemon, unit!);
    }
    return failure ?? await checkRights(host, { ...operation, verb: "restart", daemons });
  }
}

/** The unit of conf/systemd that can run a daemon. */
function unitOf(daemon: ConfiguredDaemon): string | undefined {
  switch (daemon.kind) {
    case "master":
      return `masterd-jobmanager@${daemon.port}.service`;
    case "worker":
      return daemon.instance === 0 ? "masterd-taskmanager.service" : undefined;
    case "server":
      return `masterd-zookeeper@${daemon.id}.service`;
  }
}
