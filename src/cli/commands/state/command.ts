import type { Command } from "../../command.ts";
import { COMMON, JSON_OUTPUT } from "../../common_options.ts";
import type { OptionSpecs } from "../../options.ts";

/** The options of all subcommands. */
const STATE_OPTIONS: OptionSpecs = {
  "timeout": {
    kind: "text",
    placeholder: "SECONDS",
    summary: "Timeout (default: none while data is transferred)",
  },
  ...JSON_OUTPUT,
  ...COMMON,
};

const IF_MATCH: OptionSpecs = {
  "if-match": {
    kind: "text",
    placeholder: "VERSION",
    summary: "Fails unless this is the current version",
  },
};

/** The subcommands of `masterd state`. */
export const STATE_COMMANDS: Readonly<Record<string, Command>> = {
  "ls": {
    summary: "Lists all entries",
    options: STATE_OPTIONS,
    examples: [
      ["state ls", "List all entries with version and size"],
    ],
    load: async () => (await import("./ls.ts")).ls,
  },
  "get": {
    summary: "Prints the content of an entry, or writes it to a file",
    notes: [
      "A file is created or replaced only after the checksum of the whole content was verified. When the",
      "content is printed, the checksum is verified at the end: if it is wrong, the exit code is 1. Binary",
      "content is not printed to a terminal unless the second argument is -.",
    ],
    operands: { usage: "NAME [FILE|-]", min: 1, max: 2, values: ["entry", "file"] },
    options: {
      "version": {
        kind: "text",
        placeholder: "VERSION",
        summary: "Version to print (default: the newest); see `masterd state history NAME`",
      },
      ...STATE_OPTIONS,
    },
    examples: [
      ["state get checkpoint copy.bin", "Write the newest version to copy.bin"],
      ["state get checkpoint - --version 17 | sha256sum", "Pass version 17 to another program"],
    ],
    load: async () => (await import("./get.ts")).get,
  },
  "put": {
    summary: "Stores a file or standard input as an entry",
    notes: [
      "Creates the entry or adds a version. masterd.state.history sets how many old versions are kept.",
    ],
    operands: { usage: "NAME [FILE|-]", min: 1, max: 2, values: ["entry", "file"] },
    options: {
      ...IF_MATCH,
      "if-absent": { kind: "flag", summary: "Fails if the entry exists" },
      ...STATE_OPTIONS,
    },
    examples: [
      ["state put checkpoint copy.bin", "Store copy.bin as the entry checkpoint"],
      ["state put lock --if-absent </dev/null", "Create an empty entry unless it exists"],
    ],
    load: async () => (await import("./put.ts")).put,
  },
  "rm": {
    summary: "Deletes entries with all their versions",
    operands: { usage: "NAME...", min: 1, max: Infinity, values: ["entry"] },
    options: { ...IF_MATCH, ...STATE_OPTIONS },
    examples: [
      ["state rm checkpoint", "Delete the entry with all its versions"],
      ["state rm checkpoint --if-match 17", "Delete it only if version 17 is the newest"],
    ],
    load: async () => (await import("./rm.ts")).rm,
  },
  "history": {
    summary: "Lists the stored versions of an entry",
    operands: { usage: "NAME", min: 1, max: 1, values: ["entry"] },
    options: STATE_OPTIONS,
    examples: [
      ["state history checkpoint", "List the stored versions of checkpoint"],
    ],
    load: async () => (await import("./history.ts")).history,
  },
  "fsck": {
    summary: "Verifies all entries in the storage without changing anything",
    notes: [
      "Reads all stored data and verifies its checksums. Also lists unreferenced data, which `masterd state gc`",
      "deletes.",
    ],
    options: {
      "quick": { kind: "flag", summary: "Checks only existence and size" },
      ...STATE_OPTIONS,
    },
    examples: [
      ["state fsck", "Read all data and verify checksums"],
      ["state fsck --quick", "Check only existence and size"],
    ],
    load: async () => (await import("./fsck.ts")).fsck,
  },
  "gc": {
    summary: "Deletes unreferenced data and completes interrupted deletions",
    notes: ["The leader deletes data that has been unreferenced for at least the grace period."],
    options: {
      "grace": {
        kind: "text",
        placeholder: "DURATION",
        summary: "Grace period, for example 30 min (default: masterd.state.collect-grace)",
      },
      "dry-run": { kind: "flag", summary: "Only lists what would be deleted" },
      ...STATE_OPTIONS,
    },
    examples: [
      ["state gc --dry-run", "List what would be deleted"],
      ["state gc --grace '1 day'", "Delete data that has been unreferenced for a day"],
    ],
    load: async () => (await import("./gc.ts")).gc,
  },
  "files": {
    summary: "Lists the generations of the saved files",
    options: STATE_OPTIONS,
    examples: [["state files", "List the last save and earlier ones, with time and size"]],
    load: async () => (await import("./files.ts")).files,
  },
  "restore": {
    summary: "Restores a generation of the saved files",
    notes: [
      "Stop the masters first, and run this as their user. The next leader starts with these files, and the",
      "save that they replace becomes a generation. The generation `last` discards the changes that a",
      "stopped leader could not save.",
    ],
    operands: { usage: "GENERATION", min: 1, max: 1 },
    options: {
      "to": {
        kind: "text",
        placeholder: "DIRECTORY",
        values: "directory",
        summary: "Only copies the files into this new directory; masters may be running",
      },
      ...STATE_OPTIONS,
    },
    examples: [
      ["state restore 3f9c2a71b0de --to copy", "Look at the files of a generation"],
      ["state restore 3f9c2a71b0de", "Let the next leader start with them"],
    ],
    load: async () => (await import("./files.ts")).restore,
  },
  "save": {
    summary: "Saves the files of this host for the next leader",
    notes: [
      "Stop the masters first, and run this as their user. The save that it replaces becomes a generation.",
    ],
    options: STATE_OPTIONS,
    examples: [["state save", "Continue with the files of this host"]],
    load: async () => (await import("./files.ts")).save,
  },
  "export": {
    summary: "Writes all entries and saved files into one archive",
    notes: ["Masters may be running. The file is created or replaced only when it is complete."],
    operands: { usage: "FILE|-", min: 1, max: 1, values: ["file"] },
    options: STATE_OPTIONS,
    examples: [["state export state.backup", "Back up the state"]],
    load: async () => (await import("./export.ts")).exportArchive,
  },
  "import": {
    summary: "Replaces all entries and saved files with those of an archive",
    notes: [
      "Stop the masters first, and run this as their user. It verifies the whole archive before it changes",
      "anything. If it is interrupted, run it again with --force.",
    ],
    operands: { usage: "FILE", min: 1, max: 1, values: ["file"] },
    options: {
      "force": { kind: "flag", summary: "Replaces existing entries and saved files" },
      "dry-run": { kind: "flag", summary: "Only verifies the archive; masters may be running" },
      ...STATE_OPTIONS,
    },
    examples: [["state import state.backup", "Fill an empty cluster from a backup"]],
    load: async () => (await import("./export.ts")).importArchive,
  },
  "move": {
    summary: "Moves the state to another storage",
    notes: [
      "Stop the masters first, and run this as their user. It copies all versions from the configured storage,",
      "verifies the copy, switches to it, and deletes the original. Then set high-availability.storageDir on",
      "all hosts. If the command fails or is interrupted, run it again.",
    ],
    operands: { usage: "STORAGE", min: 1, max: 1, values: ["directory"] },
    options: STATE_OPTIONS,
    examples: [
      ["state move zookeeper:", "Move the state into ZooKeeper"],
      ["state move s3://bucket/masterd", "Move it to S3"],
    ],
    load: async () => (await import("./move.ts")).move,
  },
};
