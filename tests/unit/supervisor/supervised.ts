import { Supervisor, type SupervisorOptions } from "../../../src/supervisor/supervisor.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { FakeSystem } from "../../support/fakes/guard.ts";

/** A supervisor with fake guards, and its log. */
export function supervised(options: Partial<SupervisorOptions> = {}) {
  const system = new FakeSystem();
  const log = recordedLog();
  const supervisor = new Supervisor({
    guard: ["guard"],
    command: { argv: ["serve", "--now"], stopGraceMs: 0, logMaxBytes: 1000 },
    logFile: "/log/command.out",
    logKept: 3,
    logger: log.logger,
    system,
    ...options,
  });
  return {
    system,
    supervisor,
    log,
    async [Symbol.asyncDispose]() {
      for (const guard of system.guards) guard.isFrozen.set(false);
      await supervisor[Symbol.asyncDispose]();
      await Promise.all(system.guards.map((guard) => guard.resumed));
    },
  };
}
