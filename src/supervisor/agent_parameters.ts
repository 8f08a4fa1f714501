/** Reads the metadata that fence agents and OCF resource agents print. Both use the same XML. */
import { nearest } from "../base/text/edit_distance.ts";

export interface AgentParameter {
  isSwitch: boolean;
  isRequired?: boolean;
  fallback?: string;
}

/** By their names with underscores. */
export function parseParameters(xml: string): Map<string, AgentParameter> {
  return new Map(
    xml.split(/(?=<parameter\s)/).flatMap((part) => {
      const [[tag], [content]] = [tagsOf(part, "parameter"), tagsOf(part, "content")];
      const name = attributeOf(tag, "name");
      const parameter = {
        isSwitch: attributeOf(content, "type") === "boolean",
        isRequired: attributeOf(tag, "required") === "1",
        fallback: attributeOf(content, "default"),
      };
      return name === undefined ? [] : [[name.replaceAll("-", "_"), parameter] as const];
    }),
  );
}

/** The known name that an unknown one may stand for. */
export function similarName(name: string, known: readonly string[]): string | undefined {
  return nearest(name, known, name.length < 5 ? 1 : 2) ??
    known.find((one) => name.length > 2 && one.startsWith(name));
}

/** Agents do not escape their descriptions, so an XML parser would reject some of them. */
export function tagsOf(xml: string, name: string): string[] {
  return xml.match(new RegExp(`<${name}\\s[^>]*>`, "g")) ?? [];
}

export function attributeOf(tag: string | undefined, name: string): string | undefined {
  return new RegExp(`\\s${name}=(["'])(.*?)\\1`).exec(tag ?? "")?.[2];
}
