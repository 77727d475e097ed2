/** What is typed after `/`: a regular expression over a row's text, `!` for what does not fit, `column:value` for one column. Pure. */

export interface Filter {
  readonly isInverted: boolean;
  /** Lower case, the beginning of a word of a column's title; null: any column. */
  readonly column: string | null;
  readonly pattern: RegExp;
}

/** What is no regular expression is looked for as it stands. Null: everything fits. @param titles - columns that may be named */
export function parseFilter(text: string, titles: readonly string[]): Filter | null {
  const isInverted = text.startsWith('!');
  const rest = isInverted ? text.slice(1) : text;
  const [, word = '', value = ''] = /^([A-Za-z]+):(.*)$/.exec(rest) ?? [];
  const isColumn = word !== '' && titles.some((title) => matchesTitle(title, word.toLowerCase()));
  const searchText = isColumn ? value : rest;
  if (searchText === '') return null;
  // weight 0 is not weight 100
  const source = isColumn && /^\d+$/.test(searchText) ? `(?<!\\d)${searchText}(?!\\d)` : searchText;
  return { isInverted, column: isColumn ? word.toLowerCase() : null, pattern: compilePattern(source) };
}

/** By any word of its title: `lb1:Weight`, `-> RemoteAddress:Port`, `Last error`. */
function matchesTitle(title: string, prefix: string): boolean {
  return title.split(/\W+/).some((word) => word.toLowerCase().startsWith(prefix));
}

function compilePattern(text: string): RegExp {
  try {
    return new RegExp(text, 'i');
  } catch {
    return new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'i');
  }
}

/** @param texts - by column */
export function matchesFilter(
  { column, pattern, isInverted }: Filter,
  titles: readonly string[],
  texts: readonly string[],
): boolean {
  const candidates =
    column === null ? texts : texts.filter((_text, index) => matchesTitle(titles[index] ?? '', column));
  return candidates.some((text) => pattern.test(text)) !== isInverted;
}
