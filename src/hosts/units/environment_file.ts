import type { Environment } from "../../config/environment.ts";

/** The variables of the login shell that daemons keep. */
const INHERITED =
  /^(?:PATH|LD_LIBRARY_PATH|LANG|TZ|JAVA_HOME|JVMFLAGS|ZOOKEEPER_HOME|ZK_HEAP|KRB5_CONFIG|HIGH_AVAILABILITY|CONTAINER_ID|JVM_ARGS|FLINK_(?:ENV_JAVA_OPTS\w*|TM_COMPUTE_NUMA|(?:LIB|OPT|PLUGINS)_DIR)|(?:HADOOP|SSL_CERT)_\w+)$/;
/** Operators correct these in their profile. Others, such as PATH, differ between a terminal, SSH and sudo. */
const FOLLOWED = ["JAVA_HOME", "ZOOKEEPER_HOME"] as const;
/** Precedes the copy of a line, which shows whether the operator has changed that line. */
const ORIGIN = "# From the login shell: ";

/** The text of a new .env file. */
export function environmentText(variables: Readonly<Record<string, string>>): string {
  const lines = Object.entries(variables).filter(([name]) => INHERITED.test(name))
    .flatMap(([name, value]) => {
      const line = assignment(name, value);
      return FOLLOWED.some((one) => one === name) ? [ORIGIN + line, line] : [line];
    });
  return [
    "# Variables of the daemons and their commands. masterd keeps your changes.",
    ...lines,
    "",
  ].join("\n");
}

/** Takes over the paths that have changed in the login shell. `notes` describe each change and each conflict. */
export function followLogin(old: string, login: Environment): { text: string; notes: string[] } {
  let lines = old.replace(/\n$/, "").split("\n");
  const notes: string[] = [];
  for (const name of FOLLOWED) {
    const current = lines.findLast((line) => line.trimStart().startsWith(`${name}=`));
    const origin = lines.findLast((line) => line.startsWith(`${ORIGIN}${name}=`));
    const written = origin?.slice(ORIGIN.length);
    const wanted = login[name] ? assignment(name, login[name]) : undefined;
    if (wanted === current || wanted === written) continue;
    // sudo removes these variables, so their absence is no correction.
    if (wanted === undefined || current !== undefined && current !== written) {
      notes.push(`keeps ${current}, unlike this shell. If that is wrong, edit the file.`);
      continue;
    }
    lines = [
      ...lines.filter((line) => line !== current && line !== origin),
      ORIGIN + wanted,
      wanted,
    ];
    notes.push(`now has ${wanted}, which daemons use from their next start.`);
  }
  return { text: `${lines.join("\n")}\n`, notes };
}

/** The variables of an .env file. */
export function parseAssignments(text: string): Environment {
  const lines = text.matchAll(
    /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|[^\n\\])*))/gms,
  );
  return Object.fromEntries(lines.map(([, name, literal, quoted, bare]) => [
    name,
    literal ?? (quoted ?? bare!.trim()).replace(/\\(?:\n|(["\\$` ]))/g, "$1"),
  ]));
}

function assignment(name: string, value: string): string {
  return `${name}="${value.replace(/["\\$`]/g, "\\$&")}"`;
}
