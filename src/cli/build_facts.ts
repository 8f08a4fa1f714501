import { VERSION } from "../base/version.ts";

/** tools/build/bundle.sh appends the build information to this marker. Without a build there is only the marker. */
const FACTS = "@masterd-build-facts@";

/** Information about the build of a binary. */
type BuildFacts = NonNullable<ReturnType<typeof parseFacts>>;

/** Formats the version and the build information for `masterd --version`. */
export function formatBuild(
  { isJson, facts = parseFacts(FACTS.replace(/^@.*@/, "")) }: {
    isJson: boolean;
    facts?: BuildFacts;
  },
): string {
  const { deno, v8 } = Deno.version;
  const runtime = { deno, v8, target: Deno.build.target };
  if (isJson) return JSON.stringify({ version: VERSION, build: facts ?? null, runtime });
  const engine = `V8 ${v8}, ${runtime.target}`;
  if (facts === undefined) {
    return `masterd ${VERSION}\nrunning from source with Deno ${deno} (${engine})`;
  }
  const changes = facts.isModified ? ", with uncommitted changes" : "";
  return [
    `masterd ${VERSION}`,
    `commit ${facts.commit}, ${facts.time}${changes}`,
    `built with Deno ${facts.deno}, runtime: ${facts.base} (Deno ${deno}, ${engine})`,
  ].join("\n");
}

/** Parses `commit=…;time=…;modified=no;deno=…;base=…`; undefined without a commit. */
export function parseFacts(text: string) {
  const facts = new Map(
    text.split(";").map((fact): [string, string] => {
      const [name, ...value] = fact.split("=");
      return [name!, value.join("=")];
    }),
  );
  const of = (name: string) => facts.get(name) || "unknown";
  if (!facts.has("commit")) return undefined;
  return {
    commit: of("commit"),
    /** The time of the commit in ISO 8601, UTC. The time of the build would make each binary different. */
    time: of("time"),
    /** Whether there were uncommitted changes. */
    isModified: of("modified") === "yes",
    /** The version of Deno that compiled the binary, or bundled the program of a package. */
    deno: of("deno"),
    /** The source of the embedded runtime. */
    base: of("base"),
  };
}
