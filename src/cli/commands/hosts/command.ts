import type { Declaration } from "../../command.ts";
import { flag, PRINTING_EXIT_CODES, REPORTING } from "../../common_options.ts";

export const MASTERS: Declaration = {
  name: "masters",
  task: "scripts",
  summary: "Prints conf/masters: host, web UI port, local or remote",
  notes: PRINTING_EXIT_CODES,
  options: REPORTING,
  examples: [
    ["masters", "Print conf/masters, tab-separated"],
  ],
  permissions: { run: true },
  load: async () => (await import("./hosts.ts")).masters,
};

export const WORKERS: Declaration = {
  name: "workers",
  task: "scripts",
  summary: "Prints conf/workers: host, local or remote",
  notes: PRINTING_EXIT_CODES,
  options: {
    "report": flag("Reports problems of the configuration on standard error"),
    ...REPORTING,
  },
  examples: [
    ["workers", "Print conf/workers, tab-separated"],
  ],
  permissions: { net: true, run: true },
  load: async () => (await import("./hosts.ts")).workers,
};

export const QUORUM_SERVERS: Declaration = {
  name: "quorum-servers",
  task: "scripts",
  summary: "Prints the servers of conf/zoo.cfg: id, host, local or remote",
  notes: PRINTING_EXIT_CODES,
  options: REPORTING,
  examples: [
    ["quorum-servers", "Print the servers of conf/zoo.cfg, tab-separated"],
  ],
  permissions: { run: true },
  load: async () => (await import("./hosts.ts")).quorumServers,
};
