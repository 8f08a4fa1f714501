import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ifExists } from "./files.ts";

/** Files that a package manager has installed. Configuration and state are in other directories. */
export interface InstalledPackage {
  /** `system`: a .deb or .rpm. */
  readonly kind: "system" | "npm";
  /** Contains `masterd`, `bin` and `conf.example`. */
  readonly directory: string;
}

/** Used if there is no installation directory, for example if masterd was installed from a package. */
export const SYSTEM = { confDir: "/etc/masterd", homeDir: "/var/lib/masterd" };

/** The binary, or the launcher of tools/build/launcher.sh. Undefined if masterd runs from its sources. */
export function builtProgram(): string | undefined {
  if (Deno.build.standalone) return Deno.execPath();
  // See BASE_URL in tools/build/package/loader.mjs.
  const root = /^file:\/\/\/dev\/null(.*)\/bin\/lib\/runtime\/modules\/[^/]+$/.exec(import.meta.url)
    ?.[1];
  return root === undefined ? undefined : fileURLToPath(`file://${root}/masterd`);
}

/** The program and arguments that start masterd. */
export function ownProgram(): readonly string[] {
  return [builtProgram() ?? fileURLToPath(new URL("../../tools/masterd.sh", import.meta.url))];
}

let known: { package: InstalledPackage | undefined } | undefined;

/** The package of this program. Only the first call, at the start of the process, reads the disk. */
export function ownPackage(): InstalledPackage | undefined {
  return (known ??= { package: readPackage() }).package;
}

/** A script of `bin` as an operator types it. A package keeps its scripts outside the installation directory. */
export function scriptPath(name: string, installed = ownPackage()): string {
  return join(installed?.directory ?? "", "bin", name);
}

/** The file PACKAGE contains the kind. */
function readPackage(): InstalledPackage | undefined {
  const program = builtProgram();
  if (program === undefined || Deno.build.standalone) return undefined;
  const directory = dirname(program);
  const kind = ifExists(() => Deno.readTextFileSync(join(directory, "PACKAGE")).trim());
  if (kind === undefined) return undefined;
  return { kind: kind === "npm" ? kind : "system", directory };
}

/** The directory with `masterd` and `bin`. */
export function programDirOf(place: { homeDir: string; package?: InstalledPackage }): string {
  return place.package?.directory ?? place.homeDir;
}

/** Whether many programs share this directory, like /usr/local/bin. */
export function isProgramDirectory(path: string): boolean {
  return /\/s?bin$/.test(path);
}

/** Whether an installation in this directory would mix its files with those of the system. */
export function isSystemDirectory(path: string): boolean {
  return isProgramDirectory(path) || ["/", "/etc", "/usr", "/usr/local"].includes(path);
}
