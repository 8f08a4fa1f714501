import { oneOf } from "./plain_values.ts";

export const parseServerChoice = oneOf("auto", "embedded", "apache");

/** The ZooKeeper server that runs conf/zoo.cfg. `auto` is resolved on each host. */
export type ServerChoice = ReturnType<typeof parseServerChoice>;
