/**
 * Defines a "fact": one kind of information about a host, such as its routes. A fact consists of POSIX sh code that
 * prints the information, and a pure function that parses the output. The code of all facts is sent to the host as one
 * script. It avoids starting processes where possible, for example by reading /proc and /sys with the `read` builtin.
 */
export interface Fact<Query, Result> {
  /** The name that identifies this shell code and its output within the combined script that is sent to the host. */
  readonly name: string;
  /** The shell code changes nothing and always succeeds, even if the information is missing. */
  script(query: Query): string;
  /** Parses the output of the shell code. Never throws: lines that cannot be parsed are ignored. */
  parse(printed: string): Result;
}

export function splitNonEmptyLines(printed: string): string[] {
  return printed.split('\n').filter((line) => line !== '');
}
