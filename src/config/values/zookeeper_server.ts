import { parseChoice } from "./plain_values.ts";

/** The ZooKeeper server that runs conf/zoo.cfg. `auto` is resolved on each host. */
export type ServerChoice = "auto" | "embedded" | "apache";

export function parseServerChoice(text: string): ServerChoice {
  return parseChoice<ServerChoice>(text, { auto: "auto", embedded: "embedded", apache: "apache" });
}
