import project from "../../deno.json" with { type: "json" };

/** The version of this masterd. */
export const VERSION: string = project.version;

/** The oldest masterd that may run beside this one. An older successor would ignore rules that prevent two leaders. */
export const OLDEST_PEER = "0.9.0";

/** Whether a masterd of this version must not run beside this one. A version that cannot be read is no proof that it may. */
export function isTooOld(version: string | null | undefined): boolean {
  return !version || !/^\d+\.\d+\.\d/.test(version) || isOlder(version, OLDEST_PEER);
}

/** Compares the versions of any program, part by part: 3.9 is older than 3.10. */
export function isOlder(version: string, other: string): boolean {
  return version.localeCompare(other, "en", { numeric: true }) < 0;
}
