import {
  type HighAvailabilityMode,
  parseHighAvailabilityMode,
} from "../../../../src/config/values/high_availability.ts";
import { testProblems, testResults } from "../../../support/config_problems.ts";

const parse = (text: string) => parseHighAvailabilityMode(text, { homeDir: "/opt/masterd" });
const module = (specifier: string): HighAvailabilityMode => ({ kind: "module", specifier });

testResults("parseHighAvailabilityMode() reads", parse, [
  ["NONE", { kind: "none" }],
  ["none", { kind: "none" }],
  ["Standalone", { kind: "none" }],
  ["zookeeper", { kind: "zookeeper" }],
  [" ZooKeeper ", { kind: "zookeeper" }],
  ["/etc/ha/factory", module("file:///etc/ha/factory")],
  ["plugins/my factory.ts", module("file:///opt/masterd/plugins/my%20factory.ts")],
  ["factory.js", module("file:///opt/masterd/factory.js")],
  ["factory.mjs", module("file:///opt/masterd/factory.mjs")],
  ["file:///ha.js", module("file:///ha.js")],
  ["https://example.com/ha.js", module("https://example.com/ha.js")],
  ["data:text/javascript,export default 1", module("data:text/javascript,export default 1")],
]);

const ALL = "modes are NONE, ZOOKEEPER, or the path or URL of a JavaScript module";
testProblems("parseHighAvailabilityMode() refuses", parse, [
  ["zookeper", `"zookeper" is not a high availability mode; did you mean zookeeper? ${ALL}`],
  ["ZOOKEPER", `"ZOOKEPER" is not a high availability mode; did you mean zookeeper? ${ALL}`],
  ["kubernetes", `"kubernetes" is not a high availability mode; ${ALL}`],
  ["constructor", `"constructor" is not a high availability mode; ${ALL}`],
  [
    "com.example.HaFactory",
    `"com.example.HaFactory" is not a high availability mode; Java classes cannot be loaded; ${ALL}`,
  ],
]);
