/**
 * A fact is a POSIX sh snippet plus a pure parser for its output. All facts of a host run as steps of one script.
 * Snippets avoid forks where possible, for example by reading /proc and /sys with the `read` builtin.
 */
export interface Fact<Query, Result> {
  /** The name of this fact's step in the script. */
  readonly name: string;
  /**
   * Returns the shell code that prints the information. The code changes nothing and always succeeds, even if the
   * information is missing.
   */
  script(query: Query): string;
  /** Parses the output of the shell code. Never throws: lines that cannot be parsed are ignored. */
  parse(printed: string): Result;
}

export function splitNonEmptyLines(printed: string): string[] {
  return printed.split('\n').filter((line) => line !== '');
}
