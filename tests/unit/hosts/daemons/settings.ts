import { type DaemonSettings, readTimeouts } from "../../../../src/hosts/daemons/settings.ts";

/** The workers of the user ann in /opt/m on host1. */
export const SETTINGS: DaemonSettings = {
  kind: "taskexecutor",
  homeDir: "/opt/m",
  confDir: "/opt/m/conf",
  pidDir: "/opt/m/run",
  logDir: "/opt/m/log",
  logMax: 1,
  program: "/opt/m/masterd",
  ident: "ann",
  hostname: "host1",
  host: "host1",
  environment: {},
  timeouts: readTimeouts({}),
  output: { print() {}, printError() {} },
};
