/** Defines the rows of the table of keepalived's keywords. */
import { memoize } from '../../memoize.ts';
import type { Keys } from '../parser/record.ts';

export type Range = readonly [min: number, max: number];

export interface NumberRule {
  /** The values that keepalived accepts. */
  readonly range: Range;
  /** The values that the topology accepts, if these are fewer. */
  readonly supported?: Range;
  /** Set if keepalived rejects other characters after the number. */
  readonly isStrict?: true;
  /** What keepalived uses in place of an invalid number. Without it, an earlier value stays. */
  readonly fallback?: number;
}

export const INT_MAX = 2 ** 31 - 1;
export const UINT_MAX = 2 ** 32 - 1;
/** Many of keepalived's timers hold microseconds in 32 bits. */
export const MAX_TIMER_SECONDS = 4294;

export interface Row {
  /**
   * The keywords that set the key. The export writes the first one. `word=value` gives the value of the key that a
   * keyword stands for.
   */
  readonly words: string;
  /** How a plain value is written. The import and the export need no code for a row that has a form. */
  readonly form?: 'flag' | 'switch' | 'count' | 'seconds' | 'whole seconds';
  /** The range of a number, in the keyword's unit. Without it, the import has its own code for the keyword. */
  readonly rule?: NumberRule | undefined;
  /** Why the export leaves the key out. It is reported whenever the key is set. */
  readonly lack?: string;
  readonly keys?: readonly KeyRow[];
}

export interface KeyRow extends Row {
  readonly key: string;
  readonly field: Keys[string];
  readonly keywords: readonly string[];
  /** The value that the first keyword stands for. */
  readonly value: string | boolean | undefined;
}

export type Section = Row & { readonly keys: readonly KeyRow[]; readonly declared: readonly string[] };

/** Splits the `words` of a row. */
export function splitWords(words: string): (readonly [word: string, value?: string])[] {
  return (words.match(/\S+/g) ?? []).map((text) => text.split('=') as [string, string]);
}

/**
 * Lists the keywords of a mapping's keys, in the order in which the export writes them. A row can also be:
 * - a string: the keywords of a key that the import and the export convert with ordinary code
 * - null: the key has no keyword of its own; if the export must report it, that is ordinary code
 * @param words - the keywords of the mapping itself
 */
export function section<K extends Keys>(
  { keys }: { readonly keys: K },
  words: string,
  rows: { readonly [Name in Exclude<keyof NoInfer<K>, 'per_director'>]: Row | string | null },
): Section {
  const keyRows = Object.entries<Row | string | null>(rows).map(([key, given]): KeyRow => {
    const row = typeof given === 'object' && given !== null ? given : { words: given ?? '' };
    const pairs = splitWords(row.words);
    const text = pairs[0]?.[1];
    const value = text === 'true' || text === 'false' ? text === 'true' : text;
    return { ...row, key, field: keys[key] as Keys[string], keywords: pairs.map(([word]) => word), value };
  });
  return { words, keys: keyRows, declared: Object.keys(keys) };
}

/** Returns null rows for several keys. */
export function none<Name extends string>(...keys: Name[]): Record<NoInfer<Name>, null> {
  return Object.fromEntries(keys.map((key) => [key, null])) as Record<Name, null>;
}

export const flag = (words: string): Row => ({ words, form: 'flag' });
export const count = (words: string, rule?: NumberRule): Row => ({ words, form: 'count', rule });
export const seconds = (words: string, rule?: NumberRule): Row => ({ words, form: 'seconds', rule });
export const wholeSeconds = (words: string, rule?: NumberRule): Row => ({ words, form: 'whole seconds', rule });
export const lacking = (lack: string, words = ''): Row => ({ words, lack });

/** Lists the rows of a section and of the sections under it. Each has the path from `parent` as its key. */
export const listRows: (parent: Row) => KeyRow[] = memoize((parent: Row) =>
  (parent.keys ?? []).flatMap((row) => [
    row,
    ...listRows(row).map((inner) => ({ ...inner, key: `${row.key}.${inner.key}` })),
  ]),
);

/** Lists the rows that the import reads without code of its own. */
export function listReadableRows(parent: Row): KeyRow[] {
  return listRows(parent).filter(({ form, rule }) => form === 'flag' || form === 'switch' || rule !== undefined);
}
