/** What a master reports about the units of the program. */

/** `changing`: systemd starts, reloads or stops it. `stray`: it is active although this master has not started it. */
export const UNIT_STATES = ["active", "changing", "inactive", "failed", "stray"] as const;

export interface UnitStatus {
  name: string;
  state: typeof UNIT_STATES[number];
}

/** All fields are absent if the program is a command. */
export interface UnitReport {
  units?: readonly UnitStatus[];
}
