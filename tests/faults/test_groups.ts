import { crashScenario } from "./scenarios/crash.ts";
import { briefPartitionScenario, partitionScenario } from "./scenarios/partition.ts";
import { frozenScenario } from "./scenarios/frozen.ts";
import { randomScenario } from "./scenarios/random.ts";
import { rollingScenario } from "./scenarios/rolling.ts";
import type { Scenario } from "./scenario.ts";
import { stateScenario } from "./state/scenario.ts";
import { switchoverScenario } from "./scenarios/switchover.ts";

/** The groups of fault tests by name. */
export const TEST_GROUPS: Readonly<Record<string, Scenario>> = {
  crash: crashScenario,
  rolling: rollingScenario,
  partition: partitionScenario,
  brief: briefPartitionScenario,
  frozen: frozenScenario,
  random: randomScenario,
  switchover: switchoverScenario,
  state: stateScenario,
};
