/** Highlights text on a terminal. For files and programs, text is not changed. */
export interface Style {
  heading(text: string): string;
  good(text: string): string;
  doubtful(text: string): string;
  bad(text: string): string;
  faint(text: string): string;
}

const unchanged = (text: string) => text;

export const PLAIN: Style = {
  heading: unchanged,
  good: unchanged,
  doubtful: unchanged,
  bad: unchanged,
  faint: unchanged,
};

export const COLORED: Style = {
  heading: sequence("1"),
  good: sequence("32"),
  doubtful: sequence("33"),
  bad: sequence("31"),
  faint: sequence("2"),
};

/** The style for standard output: colors if it is a terminal that supports them and NO_COLOR is not set. */
export function styleFor(
  { output, environment }: {
    output: { isTerminal: boolean };
    environment: { NO_COLOR?: string; TERM?: string };
  },
): Style {
  const { NO_COLOR, TERM } = environment;
  return output.isTerminal && !NO_COLOR && TERM !== "dumb" ? COLORED : PLAIN;
}

function sequence(code: string): (text: string) => string {
  return (text) => text === "" ? "" : `\x1b[${code}m${text}\x1b[0m`;
}
