/** Searches a table in /proc that can be very large, with limits on the time and on the output. */
import { splitNonEmptyLines } from './host-fact-interface.ts';

export interface Listing<Item> {
  readonly items: readonly Item[];
  /** False if a limit was reached, or if the table or one of its lines could not be read. */
  readonly isWhole: boolean;
}

/** About 5 MB of output. */
const MAX_LINES = 40_000;
/** Shorter than the timeout of a script, after which the SSH connection cannot be used again. */
const MAX_SECONDS = 10;

/** @param pattern - an extended regular expression without single quotes */
export function buildGrepScript(pattern: string, files: string, maxSeconds = MAX_SECONDS): string {
  return `{ LC_ALL=C timeout ${maxSeconds} grep -hE '${pattern}' ${files}; echo "status $?"; } 2>/dev/null | head -n ${MAX_LINES}`;
}

/** @param parseLine - returns undefined for a line that it does not understand */
export function parseGrepOutput<Item>(printed: string, parseLine: (line: string) => Item | undefined): Listing<Item> {
  const lines = splitNonEmptyLines(printed);
  const items = lines.map(parseLine).filter((item) => item !== undefined);
  // grep exits with 1 if no line matches.
  return { items, isWhole: /^status [01]$/.test(lines.at(-1) ?? '') && items.length === lines.length - 1 };
}
