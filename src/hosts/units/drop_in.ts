/**
 * Adapts the templates of conf/systemd to the configuration. They belong to a package or to the operator, so the
 * settings go into a drop-in file of the instance.
 * @module
 */
import { join } from "node:path";
import { ifExists } from "../../os/files.ts";
import { findMismatches, propertyOf, readUnitSettings } from "./mismatches.ts";
import type { Unit } from "./unit.ts";
import { dropInText, type UnitNeeds } from "./unit_file.ts";

/** The files, relative to the directory of the units. The second is for the unit that releases a dead master. */
export function dropInsOf({ name }: Unit): string[] {
  // The override.conf of `systemctl edit` sorts after this name, and so takes precedence.
  return [...new Set([name, name.replace("-jobmanager@", "-release@")])]
    .map((unit) => `${unit}.d/masterd.conf`);
}

/** Writes the drop-in files if the template does not fit, or if they are outdated. Returns whether it did. */
export async function adaptTemplate(unit: Unit, needs: UnitNeeds): Promise<boolean> {
  const { systemd } = unit;
  const [file, releaseFile] = dropInsOf(unit);
  const settings = await readUnitSettings(unit);
  const user = propertyOf(settings, "User") || "root";
  const text = dropInText(needs, user);
  const old = ifExists(() => Deno.readTextFileSync(join(systemd.directory, file!)));
  if (old === undefined ? findMismatches(needs, settings).length === 0 : old === text) return false;
  if (releaseFile) {
    await systemd.write(releaseFile, dropInText({ capabilities: needs.capabilities }, user));
  }
  await systemd.write(file!, text);
  await systemd.control(["daemon-reload"]);
  return true;
}
