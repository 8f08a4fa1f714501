import { basename } from "node:path";

/** For a command that has exited successfully while processes that it started were running. */
export const DAEMONIZED =
  "the program moved to the background, so masterd killed it; keep it in the foreground " +
  "(for example nginx -g 'daemon off;', or postgres instead of pg_ctl), and end start scripts with exec";

/** For a command that has exited successfully right after its start, and left no process. */
export const HANDED_OVER =
  "the command exited with code 0 right after its start; if it asked another daemon, such as systemd or Docker, " +
  "to run the program, masterd cannot stop that: run the program itself, or wait for it and stop it in an after-stop hook";

/** The name of a program, what its arguments must match, and the advice. */
type Rule = readonly [program: RegExp, args: RegExp, advice: string];

const DAEMONIZING: readonly Rule[] = [
  [
    /^nginx$/,
    /^(?!.*(daemon\s+off| -[tTsvV]\b))/,
    "add -g 'daemon off;' unless its configuration has that line",
  ],
  [/^pg_ctl(cluster)?$/, /^(?!.*--foreground).*\b(re)?start\b/, "run postgres -D DIRECTORY"],
  [/^(redis|valkey)-server$/, /--daemonize yes/, "write --daemonize no"],
  [/^haproxy$/, / -D\b/, "replace -D with -db"],
  [/^(apache2?ctl|httpd|apache2)$/, /^(?!.*(FOREGROUND|NO_DETACH| -X))/, "add -DFOREGROUND"],
  [/^start-stop-daemon$/, / (--background|-b)\b/, "run the program itself"],
];

const HANDING_OVER: readonly Rule[] = [
  [/^service$/, /^ [^ -]\S* (re)?start$/, "service NAME stop"],
  [/^systemctl$/, / (re)?start\b/, "systemctl stop UNIT"],
  [/^systemd-run$/, /^(?!.*--scope)/, "systemctl stop UNIT"],
  [/^(docker|podman|nerdctl)(-compose)?$/, / (run|start|up)\b/, "docker rm --force NAME"],
  [/^supervisorctl$/, / (re)?start\b/, "supervisorctl stop NAME"],
  [/^virsh$/, / (start|create)\b/, "virsh destroy NAME"],
  [/^mount$/, /./, "umount DIRECTORY"],
];

const CHANGES_USER = /^(sudo|doas|su|runuser)$/;
const WRAPPER = /^(env|exec|nice|nohup|setsid|sudo|doas|su|runuser|then|do|\w+=.*|(ba|da)?sh)$/;
/** Up to the next operator of the shell that is not quoted. */
const STATEMENT = /(?:'[^']*'|"[^"]*"|[^;&|\n])+/g;

export interface DetachingOptions {
  /** The key of the after-stop hook, and whether it is set. Absent where there are no hooks. */
  afterStop?: { key: string; isSet: boolean };
  /** The key for the user of the command, where there is one. */
  userKey?: string;
  /** A hook may exit, and may use sudo. */
  isHook?: boolean;
}

/** Warns of well-known programs whose work would not end with the command. Scripts in files are not read. */
export function detachingWarnings(
  argv: readonly string[],
  { afterStop, userKey, isHook }: DetachingOptions = {},
): string[] {
  const warnings = new Set<string>();
  for (const [name, args] of callsIn(argv)) {
    const adviceOf = (rules: readonly Rule[]) =>
      rules.find(([program, pattern]) => program.test(name) && pattern.test(args))?.[2];
    const [foreground, stop] = [adviceOf(DAEMONIZING), adviceOf(HANDING_OVER)];
    if (foreground && !isHook) {
      warnings.add(`${name} moves to the background, where masterd kills it; ${foreground}`);
    }
    if (stop && !afterStop?.isSet) {
      const fix = afterStop
        ? `set ${afterStop.key}, for example to ${stop}`
        : "run the program itself";
      warnings.add(
        `killing the command does not undo what ${name} does, so that can remain on two hosts; ${fix}`,
      );
    }
    if (CHANGES_USER.test(name) && !isHook) {
      const fix = userKey ? `use ${userKey}` : "run masterd as that user";
      warnings.add(
        `${name} starts processes of another user, which masterd may be unable to stop; ${fix}`,
      );
    }
  }
  return [...warnings];
}

/** The programs that a command calls, also behind wrappers and in `sh -c`, each with its arguments. */
function* callsIn(argv: readonly string[]): Generator<[name: string, args: string]> {
  const text = argv.join(" ");
  const isWrapped = WRAPPER.test(basename(argv[0] ?? ""));
  for (const statement of isWrapped ? text.match(STATEMENT) ?? [] : [text]) {
    const words = statement.trim().split(/\s+/);
    for (const [index, word] of words.entries()) {
      if (word.startsWith("-") || /^-[ugC]?$/.test(words[index - 1] ?? "")) continue;
      yield [basename(word), ` ${words.slice(index + 1).join(" ")}`];
      if (!WRAPPER.test(basename(word)) && !WRAPPER.test(word)) break;
    }
  }
}
