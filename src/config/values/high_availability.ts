import { pathToFileURL } from "node:url";
import { invalidText } from "../../base/config_error.ts";
import type { ParseContext } from "../key.ts";
import { nearest } from "../../base/text/edit_distance.ts";
import { resolvePath } from "./path_value.ts";

/** How a leader is elected: not at all, with ZooKeeper, or by a module of the user. */
export type HighAvailabilityMode =
  | { readonly kind: "none" }
  | { readonly kind: "zookeeper" }
  | { readonly kind: "module"; readonly specifier: string };

const MODES: Readonly<Record<string, "none" | "zookeeper">> = {
  none: "none",
  // The name of the mode without high availability before Flink 1.0.
  standalone: "none",
  zookeeper: "zookeeper",
};

/** Parses the mode. The path of a module is resolved as in `resolvePath()` and becomes a `file:` URL. */
export function parseHighAvailabilityMode(
  text: string,
  context: ParseContext,
): HighAvailabilityMode {
  const trimmed = text.trim();
  const name = trimmed.toLowerCase();
  const kind = Object.hasOwn(MODES, name) ? MODES[name] : undefined;
  if (kind !== undefined) return { kind };
  if (/^(?:file|https?|data):/i.test(trimmed)) return { kind: "module", specifier: trimmed };
  if (/\/|\.(?:js|mjs|ts)$/.test(trimmed)) {
    return { kind: "module", specifier: pathToFileURL(resolvePath(trimmed, context)).href };
  }
  throw invalidText(text, `is not a high availability mode; ${advice(name)}`);
}

function advice(name: string): string {
  const modes = "modes are NONE, ZOOKEEPER, or the path or URL of a JavaScript module";
  const meant = nearest(name, Object.keys(MODES));
  if (meant !== undefined) return `did you mean ${meant}? ${modes}`;
  if (/^[a-z_]\w*(?:\.\w+)+$/.test(name)) return `Java classes cannot be loaded; ${modes}`;
  return modes;
}
