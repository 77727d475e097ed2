/**
 * Reads a director's IPVS connection table. Every read has a time limit: the table can have millions of entries, and
 * without Linux commit 178883fd039d the time to list them grows with the square of their number.
 */
import { buildGrepScript } from './limited-grep.ts';

const TABLE = '/proc/net/ip_vs_conn';
/** The exit code of timeout(1). */
const TIMED_OUT = 124;

/** Lists the lines that match an extended regular expression. Parse the output with `parseGrepOutput`. */
export function buildTableSearch(pattern: string, maxSeconds: number): string {
  // The file is missing if IPVS is not loaded.
  return `if [ -e ${TABLE} ]; then ${buildGrepScript(pattern, TABLE, maxSeconds)}; else echo status 1; fi`;
}

/** Runs awk with these arguments on the table. Check the output with {@link hasTimedOut}. */
export function buildTableSummary(awkArguments: string, maxSeconds: number): string {
  return `timeout ${maxSeconds} awk ${awkArguments} ${TABLE} 2>/dev/null || [ $? != ${TIMED_OUT} ] || echo timeout`;
}

export function hasTimedOut(printed: string): boolean {
  return printed.endsWith('timeout\n');
}
