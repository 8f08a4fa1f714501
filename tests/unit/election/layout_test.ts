import assert from "node:assert/strict";
import { electionLayout } from "../../../src/election/layout.ts";

Deno.test("electionLayout() matches Flink since 1.15, with masterd's nodes beside it", () => {
  assert.deepEqual(electionLayout("/flink/cluster_one"), {
    latch: "/flink/cluster_one/leader/latch",
    connectionInfo: "/flink/cluster_one/leader/rest_server/connection_info",
    details: "/flink/cluster_one/leader/rest_server/masterd_info",
    masters: "/flink/cluster_one/masterd/masters",
    switchover: {
      request: "/flink/cluster_one/masterd/switchover/request",
      ready: "/flink/cluster_one/masterd/switchover/ready",
    },
    pause: "/flink/cluster_one/masterd/pause",
    program: {
      stop: "/flink/cluster_one/masterd/program/stop",
      requests: "/flink/cluster_one/masterd/program/requests",
      masters: "/flink/cluster_one/masterd/program/masters",
    },
    maintenance: "/flink/cluster_one/masterd/maintenance",
    addedHosts: "/flink/cluster_one/masterd/added-hosts",
    digestKey: "/flink/cluster_one/masterd/digest-key",
    drbd: "/flink/cluster_one/masterd/drbd",
    terms: "/flink/cluster_one/masterd/terms",
    wrongDevices: "/flink/cluster_one/masterd/wrong-devices",
    fenceTests: "/flink/cluster_one/masterd/fence-tests",
    claims: "/flink/cluster_one/masterd/claims",
    failback: "/flink/cluster_one/masterd/failback",
    failsafe: "/flink/cluster_one/masterd/failsafe",
    history: "/flink/cluster_one/masterd/history",
    lastService: "/flink/cluster_one/masterd/last-service",
    notify: "/flink/cluster_one/masterd/notify",
    audit: "/flink/cluster_one/masterd/audit",
    identity: "/flink/cluster_one/masterd/identity",
    operation: "/flink/cluster_one/masterd/operation",
  });
});

Deno.test("electionLayout() can start at the root", () => {
  assert.equal(electionLayout("/").latch, "/leader/latch");
});
