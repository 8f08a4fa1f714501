import type { Command, Declaration } from "../../command.ts";
import { flag, REPORTING, text } from "../../common_options.ts";
import type { OptionSpecs } from "../../options.ts";
import { FILES_ACCESS, HOST_ACCESS, STATE_ACCESS } from "../../permissions.ts";

/** The options of all subcommands. */
const STATE_OPTIONS: OptionSpecs = {
  "timeout": text("SECONDS", "Timeout (default: none while data is transferred)"),
  ...REPORTING,
};

const IF_MATCH: OptionSpecs = {
  "if-match": text("VERSION", "Fails unless this is the current version"),
};

const SUBCOMMANDS: Readonly<Record<string, Command>> = {
  "ls": {
    summary: "Lists all entries",
    options: STATE_OPTIONS,
    examples: [
      ["state ls", "List all entries with version and size"],
    ],
    permissions: STATE_ACCESS,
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
      "version": text(
        "VERSION",
        "Version to print (default: the newest); see `masterd state history NAME`",
      ),
      ...STATE_OPTIONS,
    },
    examples: [
      ["state get checkpoint copy.bin", "Write the newest version to copy.bin"],
      ["state get checkpoint - --version 17 | sha256sum", "Pass version 17 to another program"],
    ],
    permissions: { ...STATE_ACCESS, write: true },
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
      "if-absent": flag("Fails if the entry exists"),
      ...STATE_OPTIONS,
    },
    examples: [
      ["state put checkpoint copy.bin", "Store copy.bin as the entry checkpoint"],
      ["state put lock --if-absent </dev/null", "Create an empty entry unless it exists"],
    ],
    permissions: STATE_ACCESS,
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
    permissions: STATE_ACCESS,
    load: async () => (await import("./rm.ts")).rm,
  },
  "history": {
    summary: "Lists the stored versions of an entry",
    operands: { usage: "NAME", min: 1, max: 1, values: ["entry"] },
    options: STATE_OPTIONS,
    examples: [
      ["state history checkpoint", "List the stored versions of checkpoint"],
    ],
    permissions: STATE_ACCESS,
    load: async () => (await import("./history.ts")).history,
  },
  "fsck": {
    summary: "Verifies all entries in the storage without changing anything",
    notes: [
      "Reads all stored data and verifies its checksums. Also lists unreferenced data, which `masterd state gc`",
      "deletes.",
    ],
    options: {
      "quick": flag("Checks only existence and size"),
      ...STATE_OPTIONS,
    },
    examples: [
      ["state fsck", "Read all data and verify checksums"],
      ["state fsck --quick", "Check only existence and size"],
    ],
    permissions: STATE_ACCESS,
    load: async () => (await import("./fsck.ts")).fsck,
  },
  "gc": {
    summary: "Deletes unreferenced data and completes interrupted deletions",
    notes: ["The leader deletes data that has been unreferenced for at least the grace period."],
    options: {
      "grace": text(
        "DURATION",
        "Grace period, for example 30 min (default: masterd.state.collect-grace)",
      ),
      "dry-run": flag("Only lists what would be deleted"),
      ...STATE_OPTIONS,
    },
    examples: [
      ["state gc --dry-run", "List what would be deleted"],
      ["state gc --grace '1 day'", "Delete data that has been unreferenced for a day"],
    ],
    permissions: STATE_ACCESS,
    load: async () => (await import("./gc.ts")).gc,
  },
  "files": {
    summary: "Lists the generations of the saved files",
    options: STATE_OPTIONS,
    examples: [["state files", "List the last save and earlier ones, with time and size"]],
    permissions: STATE_ACCESS,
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
      "to": text(
        "DIRECTORY",
        "Only copies the files into this new directory; masters may be running",
        "directory",
      ),
      ...STATE_OPTIONS,
    },
    examples: [
      ["state restore 3f9c2a71b0de --to copy", "Look at the files of a generation"],
      ["state restore 3f9c2a71b0de", "Let the next leader start with them"],
    ],
    permissions: { ...HOST_ACCESS, ffi: true },
    load: async () => (await import("./files.ts")).restore,
  },
  "save": {
    summary: "Saves the files of this host for the next leader",
    notes: [
      "Stop the masters first, and run this as their user. The save that it replaces becomes a generation.",
    ],
    options: STATE_OPTIONS,
    examples: [["state save", "Continue with the files of this host"]],
    permissions: FILES_ACCESS,
    load: async () => (await import("./files.ts")).save,
  },
  "export": {
    summary: "Writes all entries and saved files into one archive",
    notes: ["Masters may be running. The file is created or replaced only when it is complete."],
    operands: { usage: "FILE|-", min: 1, max: 1, values: ["file"] },
    options: STATE_OPTIONS,
    examples: [["state export state.backup", "Back up the state"]],
    permissions: { ...STATE_ACCESS, write: true },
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
      "force": flag("Replaces existing entries and saved files"),
      "dry-run": flag("Only verifies the archive; masters may be running"),
      ...STATE_OPTIONS,
    },
    examples: [["state import state.backup", "Fill an empty cluster from a backup"]],
    permissions: { ...HOST_ACCESS, ...STATE_ACCESS },
    load: async () => (await import("./export.ts")).importArchive,
  },
  "accept-loss": {
    summary: "Lets the masters continue although ZooKeeper lacks the state that they remember",
    notes: [
      "Masters may be running. The next leader starts without the lost entries, and with the files that its host",
      "has. `masterd state import` and `masterd state save` end the wait, too, and keep more.",
    ],
    options: {
      "force": flag("Gives up the lost entries and saved files"),
      ...STATE_OPTIONS,
    },
    examples: [["state accept-loss --force", "Start the program without its former state"]],
    permissions: { ...STATE_ACCESS, run: ["audit"] },
    load: async () => (await import("./accept_loss.ts")).acceptLoss,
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
    // The configuration does not name its target.
    permissions: { ...HOST_ACCESS, ffi: true },
    load: async () => (await import("./move.ts")).move,
  },
};

export const STATE: Declaration = {
  name: "state",
  task: "operate",
  summary: "Reads and changes the state that a new leader recovers",
  notes: [
    "ls, get, history and fsck read ZooKeeper and the storage directly and do not need a leader. put, rm and",
    "gc send requests to the leader. They need the token of masterd.token-file or run on the leader's host.",
  ],
  sharedNotes: [
    "Exit codes:",
    "   0  success",
    "   1  the entry or version does not exist, is not the expected version, is corrupt or too large, or a",
    "      local file cannot be read or written",
    "  69  ZooKeeper, the storage or the leader cannot be reached",
    "  74  the storage is full, read-only or failed",
    "  75  no leader, timeout, or unknown whether the change was made: check and try again",
    "  77  the token is missing or invalid, or the key of ZooKeeper cannot be read",
    "  78  invalid configuration",
  ],
  commands: SUBCOMMANDS,
};
