/**
 * A daemon reloads on SIGHUP, and writes the result to a file in its PID directory. That file also shows that the
 * signal is safe to send: it kills a daemon that is still starting, and those of some older releases.
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import { parseJson } from "../base/json_document.ts";
import { Count, tryParse } from "../base/schema.ts";
import { readUserFile, regularFile } from "../base/text/text_file.ts";

/** How soon a daemon writes its file again after somebody has deleted it. */
export const RESTORE_INTERVAL_MS = 2000;

const Lines = v.array(v.string());

export type ReloadResult = v.InferOutput<typeof ReloadResult>;
export const ReloadResult = v.variant("kind", [
  v.object({ kind: v.literal("reloaded"), applied: Lines, needsRestart: Lines }),
  v.object({ kind: v.picklist(["rejected", "failed"]), problems: Lines }),
]);

export type ReloadRecord = v.InferOutput<typeof ReloadRecord>;
export const ReloadRecord = v.object({
  role: v.picklist(["master", "worker"]),
  pid: Count,
  startTime: Count,
  confDir: v.string(),
  /** The number of reloads that have begun. */
  serial: Count,
  /** Missing until the last of them has ended. */
  result: v.optional(ReloadResult),
});

export function reloadFile(pidDir: string, pid: number): string {
  return join(pidDir, `masterd-${Deno.hostname()}-${pid}.reload`);
}

/** Undefined for the names of other files. */
export function pidOfReloadFile(name: string): number | undefined {
  return Number(/-(\d{1,7})\.reload$/.exec(name)?.[1]) || undefined;
}

/** Undefined if the file is missing, unreadable or invalid. */
export async function readReloadFile(path: string): Promise<ReloadRecord | undefined> {
  const text = await readUserFile(path, { objection: regularFile(16) }).catch(() => "");
  return tryParse(ReloadRecord, parseJson(text));
}
