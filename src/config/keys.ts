import type { Key } from "./key.ts";
import { KEYS as ACCESS_KEYS } from "./sections/access.ts";
import { KEYS as COMMANDS_KEYS } from "./sections/commands.ts";
import { KEYS as ENV_KEYS } from "./sections/env.ts";
import { KEYS as FENCING_KEYS } from "./sections/fencing.ts";
import { KEYS as HIGH_AVAILABILITY_KEYS } from "./sections/high_availability.ts";
import { KEYS as HOST_CHECK_KEYS } from "./sections/host_check.ts";
import { KEYS as HTTP_KEYS } from "./sections/http.ts";
import { KEYS as KERBEROS_KEYS } from "./sections/kerberos.ts";
import { KEYS as LEADER_KEYS } from "./sections/leader_command.ts";
import { KEYS as MASTERS_KEYS } from "./sections/masters.ts";
import { KEYS as NOTIFY_KEYS } from "./sections/notify.ts";
import { KEYS as OPERATIONS_KEYS } from "./sections/operations.ts";
import { KEYS as S3_KEYS } from "./sections/s3.ts";
import { KEYS as SERVICE_KEYS } from "./sections/service.ts";
import { KEYS as STATE_KEYS } from "./sections/state.ts";
import { KEYS as STORAGE_KEYS } from "./sections/storage.ts";
import { KEYS as WATCHDOG_KEYS } from "./sections/watchdog.ts";
import { KEYS as WORKER_KEYS } from "./sections/worker_command.ts";
import { KEYS as REGISTRATION_KEYS } from "./sections/workers.ts";
import { KEYS as ZOOKEEPER_KEYS } from "./sections/zookeeper.ts";
import { KEYS as ZOOKEEPER_ACCESS_KEYS } from "./sections/zookeeper_access.ts";

/** All configuration keys. To add one, define and resolve it in the file of its section. */
export const KEYS = {
  ...HIGH_AVAILABILITY_KEYS,
  ...ZOOKEEPER_KEYS,
  ...ZOOKEEPER_ACCESS_KEYS,
  ...MASTERS_KEYS,
  ...REGISTRATION_KEYS,
  ...ENV_KEYS,
  ...ACCESS_KEYS,
  ...LEADER_KEYS,
  ...HOST_CHECK_KEYS,
  ...WATCHDOG_KEYS,
  ...FENCING_KEYS,
  ...WORKER_KEYS,
  ...COMMANDS_KEYS,
  ...OPERATIONS_KEYS,
  ...NOTIFY_KEYS,
  ...KERBEROS_KEYS,
  ...HTTP_KEYS,
  ...SERVICE_KEYS,
  ...STORAGE_KEYS,
  ...S3_KEYS,
  ...STATE_KEYS,
} as const;

export const ALL_KEYS: readonly Key<unknown>[] = Object.values(KEYS);
