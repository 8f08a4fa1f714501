/**
 * The programs, scripts and configuration files that a master must have before it is elected.
 * @module
 */
import { basename, dirname, join, resolve } from "node:path";
import type { FileNeed } from "../../supervisor/launch/program_check.ts";
import { isInstalledRunner } from "../../supervisor/units/ocf/files.ts";
import { isMount, mountPointOf } from "../../supervisor/units/unit_name.ts";
import type { Configuration } from "../configuration.ts";
import type { Key } from "../key.ts";
import { KEYS } from "../keys.ts";
import { contains } from "../../state/files/options.ts";
import type { NamedFile } from "./named_files.ts";
import { type Step, stepsOf } from "./steps.ts";
import { guardedProcess } from "../../supervisor/command_options.ts";

export interface RequiredFile extends FileNeed {
  /** The setting that names it. */
  readonly key: Key<unknown>;
}

/** Directories of an installation that are never a mount point of a hook. */
const SHIPPED = ["bin", "conf", "examples"];
/** A script with one of these words may provide a configuration file without naming it. */
const GENERATORS = [
  "confd",
  "template",
  "render",
  "vault",
  "ansible",
  "mount",
  "systemctl",
  "git ",
];

/** `workingDirectory` is that of the daemon. */
export function requiredFiles(
  { jobmanager: { command }, state: { files } }: Configuration,
  workingDirectory: string,
): RequiredFile[] {
  if (command === undefined) return [];
  const { argv } = guardedProcess(command);
  const { beforeStart, cleanup, ready } = command;
  const [hook, own] = [beforeStart ? stepsOf(beforeStart.argv) : [], stepsOf(argv)];
  const needs = (key: Key<unknown>, steps: Step[], before: Step[] = []): RequiredFile[] =>
    needsOf(steps, { before, workingDirectory }).map((need) => (
      {
        ...need,
        key,
        isOfCommandUser: key === KEYS.jobmanagerCommand || key === KEYS.jobmanagerReady,
      }
    ));
  const caFile = ready?.kind === "http" ? ready.caFile : undefined;
  const isRestored = ({ path }: FileNeed) =>
    files?.paths.values().some((saved) => contains(saved, resolve(workingDirectory, path)));
  // The last step is the service. It provides no scripts, but may write a configuration for its clients.
  const mounts = (command.units ?? []).filter(isMount).flatMap((unit) =>
    stepsOf(["mount", mountPointOf(unit)])
  );
  const [beforeCheck, service] = [[...hook, ...mounts, ...own.slice(0, -1)], own.at(-1)!];
  const afterService = [
    ...ready?.kind === "command"
      ? needs(KEYS.jobmanagerReady, stepsOf(ready.argv), beforeCheck)
      : [],
    // It also runs if before-start has failed.
    ...cleanup?.argv ? needs(KEYS.jobmanagerAfterStop, stepsOf(cleanup.argv)) : [],
  ].filter(({ kind, path }) =>
    kind !== "configuration" ||
    !mentions(service, { path: resolve(workingDirectory, path), workingDirectory })
  );
  return [
    ...needs(KEYS.jobmanagerBeforeStart, hook),
    ...needs(KEYS.jobmanagerCommand, own, hook),
    ...afterService,
    ...caFile
      ? [{ key: KEYS.jobmanagerReadyCaFile, kind: "configuration", path: caFile } as const]
      : [],
  ].filter((file) => !isRestored(file) && !isInstalledRunner(file.path, command.units));
}

function needsOf(
  steps: readonly Step[],
  { before, workingDirectory }: { before: readonly Step[]; workingDirectory: string },
): FileNeed[] {
  return steps.flatMap(({ needs }, index) => {
    const earlier = [...before, ...steps.slice(0, index)];
    return needs.flatMap((file) => needAfter(file, { earlier, workingDirectory }) ?? []);
  });
}

/** Undefined if an earlier step is likely to provide the file. */
function needAfter(
  file: NamedFile,
  { earlier, workingDirectory }: { earlier: readonly Step[]; workingDirectory: string },
): FileNeed | undefined {
  const path = resolve(workingDirectory, file.path);
  const created = earlier.flatMap(({ creates }) => creates);
  if (created.some((other) => resolve(workingDirectory, other) === path)) return undefined;
  const providers = earlier.filter(({ unknownEffect }) => unknownEffect !== undefined);
  if (providers.length === 0) return file;
  if (file.kind === "program" && !file.path.includes("/")) return undefined;
  if (providers.some((step) => mentions(step, { path, workingDirectory }))) return undefined;
  const isShipped = SHIPPED.some((name) => contains(join(workingDirectory, name), path));
  const scripts = providers.map(({ needs }) =>
    needs.some(({ kind }) => kind === "script")
      ? needs.filter(({ kind }) => kind === "script")
      : needs.filter(({ kind, path }) => kind === "program" && path.includes("/"))
  );
  const mayBeGenerated = file.kind === "configuration" && !isShipped;
  if (mayBeGenerated && scripts.some(({ length }) => length === 0)) return undefined;
  return {
    ...file,
    provision: {
      mayBeMounted: !isShipped,
      scripts: scripts.flat().map(({ path }) => path),
      clues: [basename(path), ...mayBeGenerated ? [dirname(path), ...GENERATORS] : []],
    },
  };
}

/** Whether a step names the file, or a directory of it other than those of the whole installation. */
function mentions(
  { unknownEffect = "" }: Step,
  { path, workingDirectory }: { path: string; workingDirectory: string },
): boolean {
  return unknownEffect.split(/[\s=>'";]+/).some((word) => {
    const named = resolve(workingDirectory, word);
    return basename(word) === basename(path) ||
      contains(named, path) && !contains(named, workingDirectory);
  });
}
