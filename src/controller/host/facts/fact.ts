/**
 * A fact is a POSIX sh snippet plus a pure parser for its output. All facts of a host run as steps of one script.
 * Snippets avoid forks where possible, for example by reading /proc and /sys with the `read` builtin.
 */
export interface Fact<Query, Result> {
  /** The name of this fact's step in the script. */
  readonly name: string;
  /** Returns a read-only snippet that always succeeds. Missing information is not an error. */
  script(query: Query): string;
  /** Never throws. Lines that cannot be parsed are ignored. */
  parse(printed: string): Result;
}

export function splitNonEmptyLines(printed: string): string[] {
  return printed.split('\n').filter((line) => line !== '');
}
