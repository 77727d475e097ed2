/**
 * Parses and applies the row filter that the operator types after `/`. The filter is a regular expression. A leading
 * `!` inverts the filter, and `column:value` restricts the filter to one column. Does no I/O.
 */

export interface Filter {
  readonly isInverted: boolean;
  /**
   * The column to search, given as the lower-case beginning of any word in the column's title. With null, all columns
   * are searched.
   */
  readonly column: string | null;
  readonly pattern: RegExp;
}

/**
 * Parses a filter. Text that is not a valid regular expression is matched literally. Returns null for an empty filter.
 * @param titles - the column titles that `column:` can refer to
 */
export function parseFilter(text: string, titles: readonly string[]): Filter | null {
  const isInverted = text.startsWith('!');
  const rest = isInverted ? text.slice(1) : text;
  const [, word = '', value = ''] = /^([A-Za-z]+):(.*)$/.exec(rest) ?? [];
  const isColumn = word !== '' && titles.some((title) => matchesTitle(title, word.toLowerCase()));
  const searchText = isColumn ? value : rest;
  if (searchText === '') return null;
  // In a column filter, do not match a number inside a longer number. For example, `weight:0` must not match weight
  // 100.
  const source = isColumn && /^\d+$/.test(searchText) ? `(?<!\\d)${searchText}(?!\\d)` : searchText;
  return { isInverted, column: isColumn ? word.toLowerCase() : null, pattern: compilePattern(source) };
}

/**
 * Whether any word of the column title starts with the prefix. Titles can have several words, as in `lb1:Weight`, `->
 * RemoteAddress:Port` or `Last error`.
 */
function matchesTitle(title: string, prefix: string): boolean {
  return title.split(/\W+/).some((word) => word.toLowerCase().startsWith(prefix));
}

function compilePattern(text: string): RegExp {
  try {
    return new RegExp(text, 'i');
  } catch {
    return new RegExp(RegExp.escape(text), 'i');
  }
}

/**
 * Returns true if a row passes the filter.
 * @param texts - the row's text in each column
 */
export function matchesFilter(
  { column, pattern, isInverted }: Filter,
  titles: readonly string[],
  texts: readonly string[],
): boolean {
  const candidates =
    column === null ? texts : texts.filter((_text, index) => matchesTitle(titles[index] ?? '', column));
  return candidates.some((text) => pattern.test(text)) !== isInverted;
}
