import { yarnApplicationId } from "../../../../src/config/values/cluster_id.ts";
import { testResults } from "../../../support/config_problems.ts";

testResults("yarnApplicationId() reads", yarnApplicationId, [
  ["container_e17_1410901177871_0001_01_000005", "application_1410901177871_0001"],
  ["container_1410901177871_12345_01_000005", "application_1410901177871_12345"],
  ["", undefined],
  ["4c01db0b339c", undefined],
  ["container_1410901177871_0001", undefined],
  ["container_eX_1_1_1_1", undefined],
]);
