/**
 * Where the advice of each finding is followed. A new finding needs a row, or a place in one of these lists.
 * @module
 */
import { ELECTION_ROWS } from "./election_rows.ts";
import { FENCING_ROWS } from "./fencing_rows.ts";
import { FILES_ROWS } from "./files_rows.ts";
import { FLINK_ROWS } from "./flink_rows.ts";
import { PROGRAM_ROWS } from "./program_rows.ts";

export interface Table {
  rows: readonly { finding: string | readonly string[] }[];
  /** The findings that need real hosts, by the file in `tests` that follows their advice. */
  elsewhere: Readonly<Record<string, readonly string[]>>;
  /** The findings whose sentence and advice name no command of masterd. */
  withoutCommand: readonly string[];
}

/** Without the findings about ZooKeeper, which are the same for Flink. */
export const FLINK_TABLE: Table = {
  rows: FLINK_ROWS,
  elsewhere: {},
  withoutCommand: `
    checkpoints-stale jobs-interrupted jobs-not-running jobs-restarting jobs-unreadable
    slow-failover storage-not-shared storage-unusable taskmanagers-dead well
  `.trim().split(/\s+/),
};

export const TABLE: Table = {
  rows: [...PROGRAM_ROWS, ...ELECTION_ROWS, ...FENCING_ROWS, ...FILES_ROWS],
  elsewhere: {
    "integration/cli/znode_test.ts": ["wrong-acl", "zombie-in-queue"],
    "integration/daemon/hooks_test.ts": ["cleanup-pending"],
    "integration/daemon/cluster_memory_test.ts": ["election-changed", "state-lost"],
    "integration/daemon/first_files_test.ts": ["files-differ", "first-files"],
    "cluster/add_host_test.ts": ["replacement-incomplete"],
    "vm/drbd.sh": ["drbd-no-replica"],
    "systemd/server_data.sh": ["zookeeper-waits"],
    "systemd/short_reserve.sh": ["unit-needs-cleanup"],
    "systemd/unit_cases/cases/disks.sh": ["disk-held"],
    "systemd/unit_fit.sh": ["unit-mismatch"],
    "systemd/unit_cases/cases/later_disks.sh": ["unit-unsafe"],
    "systemd/unit_cases/cases/operations.sh": ["drop-in-outdated", "unit-unprotected"],
    "systemd/unit_cases/cases/ocf_files.sh": ["ocf-cannot-start", "ocf-runner-edited"],
    "systemd/advice.sh": [
      ...["configuration-differs", "connections-exhausted", "failsafe-forced", "merged-clusters"],
      ...["removed-master", "servers-missing", "unlisted-masters", "virtual-ip-unusable"],
      ...["zookeeper-disk", "unit-outdated", "host-down"],
    ],
  },
  withoutCommand: `
    certificate-expiring restart-would-fail zookeeper-would-not-start
    clock-jump clocks-apart command-not-stopped command-untracked resources-kept unit-on-standby
    disk-full duplicate-identity
    failsafe-active files-left-behind files-near-limit files-unrestorable
    files-incomplete files-not-compared files-permissions files-restless
    foreign-candidates foreign-leader
    host-check-failing host-trouble leader-unreadable maintenance-ignored masters-busy
    masters-disconnected masters-unreachable missing-protection name-service no-lines
    port-range-full program-starting run-directory servers-alone state-unreadable
    storage-unreachable virtual-ip-conflict web-ui-port-taken well workers-delayed workers-rejected
    wrong-storage zookeeper-mismatch zookeeper-refuses zookeeper-unreachable
    service-down validation-failing
    ocf-probe-failed routes-endangered routes-lost port-closed host-name
    drbd-blocked drbd-degraded drbd-differs drbd-split-brain drbd-unsafe drbd-unused
    cleanup-unfinished fence-doubt lease-pending
    port-taken-on-standby unit-changing unit-empty unit-escaped
    disk-missing disk-stalled mounted-twice
  `.trim().split(/\s+/),
};
