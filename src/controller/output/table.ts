/** Formats plain tables that awk can parse: no borders, two spaces between columns, no trailing spaces. */
import { stripVTControlCharacters } from 'node:util';

export interface TableOptions {
  /** Zero-based indexes of the right-aligned columns. */
  readonly right?: readonly number[];
  /** The column separator. @default two spaces */
  readonly gap?: string;
}

export function formatTable(rows: readonly (readonly string[])[], options: TableOptions = {}): string {
  const { right = [], gap = '  ' } = options;
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, column) => {
      widths[column] = Math.max(widths[column] ?? 0, getVisibleWidth(cell));
    });
  }
  const line = (row: readonly string[]): string =>
    row
      .map((cell, column) => {
        const blanks = ' '.repeat((widths[column] ?? 0) - getVisibleWidth(cell));
        return right.includes(column) ? blanks + cell : cell + blanks;
      })
      .join(gap)
      .trimEnd();
  return rows.map(line).join('\n');
}

/** Counting code points is enough, because these tables hold only ASCII names and addresses. */
function getVisibleWidth(cell: string): number {
  return [...stripVTControlCharacters(cell)].length;
}
