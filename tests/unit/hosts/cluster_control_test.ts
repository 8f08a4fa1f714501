import assert from "node:assert/strict";
import type { MasterRole } from "../../../src/diagnosis/snapshot.ts";
import { masterStopOrder } from "../../../src/hosts/cluster_control.ts";
import { daemonName } from "../../../src/hosts/rolling_restart.ts";
import { masterOn } from "./example_hosts.ts";

function order(roles: MasterRole[], lastPort = 8082, isOutage = false): string[][] {
  const masters = [masterOn("a"), masterOn("b"), masterOn("c"), masterOn("b", lastPort)];
  return masterStopOrder(masters, roles, { isOutage }).map((steps) =>
    steps.map(({ verb, daemon }) => verb === "stop" ? daemonName(daemon) : daemon.host.name)
  );
}

Deno.test("masterStopOrder() stops the leader's host last, and the leader last on it", () => {
  assert.deepEqual(order(["standby", "leader", "unreachable", "standby"]), [
    ["master b:8082", "c", "a"],
    ["b"],
  ]);
});

Deno.test("masterStopOrder() stops the leader first during an outage of ZooKeeper", () => {
  const [first, rest] = order(["standby", "standby", "standby", "leader"], 8082, true);
  assert.deepEqual([first, rest], [["master b:8082"], ["b", "c", "a"]]);
});

Deno.test("masterStopOrder() does not identify a standby by port 0", () => {
  assert.deepEqual(order(["standby", "leader", "standby", "standby"], 0), [["c", "a"], ["b"]]);
});

Deno.test("masterStopOrder() stops all hosts at once if there is no leader", () => {
  assert.deepEqual(order([]), [["b", "c", "a"]]);
});
