import { invalidText } from "../../base/config_error.ts";

/** A physical quantity with its units, in the syntax of Flink. */
export interface Quantity {
  /** The name in errors: `a duration`. */
  readonly name: string;
  readonly example: string;
  /** The unit of results, and of numbers without a unit. */
  readonly baseUnit: string;
  /** The factor of a unit converts to the base unit. */
  readonly units: readonly { readonly factor: number; readonly names: readonly string[] }[];
}

/** Parses a whole number with an optional unit and returns it in the base unit. */
export function parseQuantity(
  text: string,
  { name, example, baseUnit, units }: Quantity,
  { min, max }: { min: number; max: number },
): number {
  const fail = (fact: string) => invalidText(text, fact);
  const [, number, unitName = ""] = /^(\d+)\s*(\p{L}*)$/u.exec(text.trim()) ?? [];
  if (number === undefined) {
    throw fail(`is not ${name}; write a whole number and a unit, for example ${example}`);
  }
  const unit = units.find(({ names }) => names.includes(unitName.toLowerCase() || baseUnit));
  if (unit === undefined) {
    const known = units.map(({ names }) => names[0]).join(", ");
    throw fail(`has the unknown unit ${JSON.stringify(unitName)}; units are ${known}`);
  }
  const value = Number(number) * unit.factor;
  if (value >= min && value <= max) return value;
  throw fail(`is out of range; write ${min} ${baseUnit} to ${max} ${baseUnit}`);
}
