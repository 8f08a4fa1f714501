import type { Declaration } from "../../command.ts";
import { COMMON, flag, HOST_EXIT_CODES, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const DEPLOY_CLUSTER: Declaration = {
  name: "deploy-cluster",
  task: "setup",
  summary: "Copies masterd, bin and conf to all other hosts",
  scriptUsage:
    "deploy-cluster.sh [--dry-run | --partial] [--force] [--files-from HOST] [--rollback [--partial]]",
  notes: [
    "Each host in conf/masters, conf/workers and conf/zoo.cfg receives the files that it lacks, and verifies",
    "them. When all hosts are ready, each switches to the new version and keeps the old one as `previous`.",
    "If masterd belongs to a package, only the configuration is copied, and there are no versions.",
    "It refuses to leave a master without its file in conf/fence, or to delete one that running masters need.",
    "While daemons run, it refuses a change that needs a stop of the cluster or a move of the data.",
    "It changes no running daemon; masterd apply deploys a change, and also applies it.",
    "If it adds saved files, it compares them on the hosts, and writes into conf which ones the first start uses.",
    "Running masters then run masterd.jobmanager.validate; a failure is a warning.",
    "",
    ...HOST_EXIT_CODES,
  ],
  options: {
    "dry-run": flag("Prints what would be changed"),
    "partial": flag("Switches the hosts that are ready, even if others fail"),
    "force": flag(
      "Overwrites a newer deployment that this host has missed or another cluster on a witness, rolls back to revoked tokens, or accepts missing fence files and wrong OCF files",
    ),
    "files-from": text(
      "HOST",
      "Host whose saved files the first start uses, if the hosts have different ones",
    ),
    "rollback": flag(
      "Switches the other hosts to their previous version, and prints how to restore this one",
    ),
    ...COMMON,
  },
  examples: [
    ["deploy-cluster --dry-run", "List the files that each host would receive"],
    ["deploy-cluster --rollback", "Return the other hosts to their previous files"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./deploy_cluster.ts")).deployCluster,
};
