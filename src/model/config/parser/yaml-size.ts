/**
 * Checks YAML text against the input limits before it is parsed. The YAML library needs about 2 KB of memory for each
 * value, so a check of the parsed tree would come too late.
 */

import { describeLimit, INPUT_LIMITS } from '../../input-limits.ts';
import { type OutlineEntry, YamlOutline } from './yaml-outline.ts';

export const TOO_DEEP = `the value is nested too deeply: ${describeLimit(INPUT_LIMITS.nesting, 'levels')}`;
export const TOO_MANY_VALUES = `the file contains too many values: ${describeLimit(INPUT_LIMITS.values, 'values')}`;
const TOO_MANY_LINES = `the file has ${describeLimit(INPUT_LIMITS.lines, 'lines')}`;

/** Returns an error message if the entry exceeds a limit that only one kind of file has. */
export type EntryCheck = (entry: OutlineEntry) => string | undefined;

export interface ExceededLimit {
  readonly offset: number;
  readonly message: string;
}

/** Applies the limits to the sum of one or more files. */
export class YamlSizeGuard {
  #lines = 0;
  #writtenValues = 0;
  #expandedValues = 0;

  /** Adds a file before it is parsed. The counts are lower bounds, because aliases are not expanded. */
  measure(text: string, check?: EntryCheck): ExceededLimit | null {
    for (let end = text.indexOf('\n'); end !== -1; end = text.indexOf('\n', end + 1))
      if (++this.#lines > INPUT_LIMITS.lines) return { offset: end, message: TOO_MANY_LINES };
    const outline = new YamlOutline(text);
    for (let entry = outline.next(); entry !== null; entry = outline.next()) {
      const message = this.#add(entry) ?? check?.(entry);
      if (message !== undefined) return { offset: entry.offset, message };
    }
    return null;
  }

  /** Counts a value of the parsed tree. Returns true for the one value that exceeds the limit. */
  countValue(): boolean {
    return ++this.#expandedValues === INPUT_LIMITS.values + 1;
  }

  get hasTooManyValues(): boolean {
    return this.#expandedValues > INPUT_LIMITS.values;
  }

  #add({ kind, depth }: OutlineEntry): string | undefined {
    if (depth > INPUT_LIMITS.nesting + 1) return TOO_DEEP;
    return kind !== 'open' && ++this.#writtenValues > INPUT_LIMITS.values ? TOO_MANY_VALUES : undefined;
  }
}
