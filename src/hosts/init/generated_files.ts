import { createHash } from "node:crypto";
import { basename, dirname, join } from "node:path";
import { findConfFile, hasConfFile } from "../../config/syntax/conf_file.ts";
import { SECRET_NAME } from "../../config/secrets.ts";
import { OperationError } from "../errors.ts";
import { listed } from "../../base/text/phrases.ts";
import { ifExists, writeDraft } from "../../os/files.ts";

const HEADER = "# Written by masterd init";

export interface GeneratedFile {
  readonly name: string;
  readonly text: string;
  /** Whether it stays as it is: `text` may then contain changes by the user. */
  readonly isKept: boolean;
}

const SECURE_SETTING = /^masterd\.(?:zookeeper\.secure: |secure=)true/m;

/**
 * Compares new files with those in the directory. A file can be replaced if it equals the example or matches the
 * checksum in its first line. An edited file is kept if init would write the same as last time. Any other edited file
 * is an error, because a mix of files for different hosts can result in two clusters.
 */
export async function compareFiles(
  bodies: Readonly<Record<string, string>>,
  confDir: string,
  { exampleDir = `${confDir}.example`, securedFrom = {} }: {
    exampleDir?: string;
    /** What init wrote before `masterd secure` made the same change as `--secure`. */
    securedFrom?: Readonly<Record<string, string>>;
  } = {},
): Promise<GeneratedFile[]> {
  const files: GeneratedFile[] = [];
  // A new flink-conf.yaml would hide this file.
  const edited = await hasConfFile(confDir, "config.yaml") ? ["config.yaml"] : [];
  for (const [name, body] of Object.entries(bodies)) {
    const old = (await findConfFile(confDir, name))?.text;
    const example = (await findConfFile(exampleDir, name))?.text;
    const wasSecured = name in securedFrom && old !== undefined &&
      isGeneratedFrom(old, securedFrom[name]!) && SECURE_SETTING.test(old);
    const wasOpened = SECURE_SETTING.test(body) && !SECURE_SETTING.test(old ?? "");
    if (old !== undefined && !wasOpened && (wasSecured || isGeneratedFrom(old, body))) {
      files.push({ name, text: old, isKept: true });
    } else if (old === undefined || old === example || isUnchanged(old)) {
      files.push({ name, text: `${header(body)}\n${body}`, isKept: false });
    } else {
      edited.push(name);
    }
  }
  if (edited.length === 0) return files;
  throw new OperationError(
    `Nothing was written, because your changes to ${listed(edited)} in ${confDir} would be lost. ` +
      "Move these files away, or edit them yourself: --dry-run prints what init would write.",
  );
}

/** Whether init has written this body, even if the file was edited since. */
export function isGeneratedFrom(text: string, body: string): boolean {
  return text.includes(header(body));
}

/** The text of a file, if init has written it. */
export async function readGenerated(confDir: string, name: string): Promise<string | undefined> {
  const text = (await findConfFile(confDir, name))?.text;
  return text?.includes(HEADER) ? text : undefined;
}

/** Edits a file, or creates one. If init could replace it before, it still can. */
export function editedText(old: string | undefined, edit: (body?: string) => string): string {
  if (old !== undefined && !isUnchanged(old)) return edit(old);
  const body = edit(old?.slice(old.indexOf("\n") + 1));
  return `${header(body)}\n${body}`;
}

/** Replaces the files only after all are written, so that a full disk changes nothing. */
export async function writeFiles(files: readonly GeneratedFile[], confDir: string): Promise<void> {
  const draftOf = (name: string) => join(confDir, dirname(name), `.${basename(name)}.${Deno.pid}`);
  try {
    await Deno.mkdir(confDir, { recursive: true });
    for (const { name, text } of files) {
      // Editors leave copies of the files in conf/fence, with any mode.
      await Deno.mkdir(dirname(draftOf(name)), { recursive: true, mode: 0o700 });
      await Deno.writeTextFile(draftOf(name), text, hasSecret(text) ? { mode: 0o600 } : {});
      // Daemons may run as another user, whatever the umask.
      if (!hasSecret(text)) {
        await Deno.chmod(draftOf(name), (await Deno.stat(draftOf(name))).mode! & 0o777 | 0o044);
      }
    }
    for (const { name } of files) await Deno.rename(draftOf(name), join(confDir, name));
  } catch (cause) {
    await Promise.allSettled(files.map(({ name }) => Deno.remove(draftOf(name))));
    throw new OperationError(`Cannot write to ${confDir}: ${(cause as Error).message}`, { cause });
  }
}

/** Only its owner can read such a file. */
function hasSecret(text: string): boolean {
  return SECRET_NAME.test(text.replace(/^masterd\.token-file: .*/m, "")) ||
    text.includes("authorization") || text.includes("PRIVATE KEY");
}

function isUnchanged(text: string): boolean {
  return text.startsWith(`${header(text.slice(text.indexOf("\n") + 1))}\n`);
}

function header(body: string): string {
  const checksum = createHash("sha256").update(body).digest("hex").slice(0, 12);
  return `${HEADER} (${checksum}), which does not overwrite your changes.`;
}

/** Replaces one file. Keeps link, owner and mode, because the daemons may run as another user. */
export function rewrite(
  file: string,
  text: string,
  { isDryRun, mode }: { isDryRun?: boolean; mode?: number },
): void {
  try {
    const path = ifExists(() => Deno.realPathSync(file)) ?? file;
    const old = ifExists(() => Deno.statSync(path));
    using draft = writeDraft(path, text, { isDurable: true, mode: 0o600 });
    if (old && Deno.uid() === 0) Deno.chownSync(draft.path, old.uid, old.gid);
    Deno.chmodSync(draft.path, mode ?? (old?.mode ?? 0o644) & 0o777);
    if (!isDryRun) Deno.renameSync(draft.path, path);
  } catch (cause) {
    throw new OperationError(`Cannot write ${file}: ${(cause as Error).message}.`, { cause });
  }
}
