import type { NodeStatus } from "../../../src/api/status.ts";

/** The status of a leader without workers, command and state. */
export const STATUS: NodeStatus = {
  node: {
    host: "localhost",
    webuiPort: 8081,
    rpcPort: 50010,
    pid: 42,
    version: "1.2.3",
    startedAt: "2026-01-02T03:04:05.678Z",
    now: "2026-01-02T04:00:00.000Z",
    clockStepMs: 0,
  },
  clusterId: "/cluster_one",
  role: "leader",
  leader: {
    address: "http://localhost:8081",
    leaderSessionId: "6c7bb16e-6f70-4d5a-b3a8-4b3ad2ef0b3f",
    epoch: "9007199254740993",
    own: true,
    leaseLeftMs: 6200,
  },
  connection: { kind: "connected", sessionId: "0x1", server: "localhost:2181" },
  workers: [],
  command: null,
  state: null,
};
