/**
 * A filtered and sorted table. Only visible rows are formatted. Rows can have children, such as the realservers of a
 * service. Children are sorted within their parent, and a parent stays visible if one of its children matches the
 * filter. Does no I/O.
 */
import { type Filter, matchesFilter, parseFilter } from './row-filter.ts';
import { toSafeLine } from './text-width.ts';
import type { Tone } from './theme.ts';

export interface Column<Row> {
  readonly title: string;
  readonly align?: 'right';
  /**
   * The order in which columns are hidden if there is not enough space. The column with the highest value is hidden
   * first. Columns with equal values are hidden together.
   * @default 0 (never hidden)
   */
  readonly dropOrder?: number;
  /** Whether the column takes the remaining width, and is truncated to it. */
  readonly isWide?: boolean;
  /** Whether a long text loses its middle, because its cause is at the end. */
  readonly keepsEnd?: boolean;
  /** Whether the column is hidden before a wide column is truncated. It needs the highest `dropOrder`. */
  readonly isExtra?: boolean;
  /** The column is at least this wide, so that a change of its usual values does not move or hide other columns. */
  readonly minWidth?: number;
  /** Whether the text moves into the free end of the first column when this column is hidden. */
  readonly joinsFirstColumn?: boolean;
  readonly text: (row: Row) => string;
  /**
   * Returns the value by which a row is sorted in this column.
   * @default the column's text
   */
  readonly value?: (row: Row) => number | string;
  readonly tone?: (row: Row) => Tone;
}

export interface TableDefinition<Row> {
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly getKey: (row: Row) => string;
  /**
   * Whether the row is a child. A child belongs to the nearest preceding row that is not a child. By default, no row is
   * a child.
   */
  readonly isChild?: (row: Row) => boolean;
  /**
   * Whether a parent row shows the sums of its child rows, as a service does for its realservers. If true, a column
   * filter such as `weight:0` tests only the child rows and ignores the sums.
   */
  readonly hasTotals?: boolean;
  /**
   * Returns a label that spans the first columns of a row, like a merged cell, together with the number of columns.
   * Returns null if the row has only ordinary cells.
   */
  readonly title?: (row: Row) => { readonly text: string; readonly columns: number } | null;
  /** A line of text that is shown above the column titles. */
  readonly caption?: string;
  readonly empty: string;
}

/** The sort order and filter of one view. These settings are saved for the next start of `lvsctl top`. */
export interface ListSettings {
  /** The title of the column to sort by. With null, the rows stay in the default order of the view. */
  readonly sort: string | null;
  readonly isReversed: boolean;
  readonly filter: string;
}

export const DEFAULT_LIST_SETTINGS: ListSettings = { sort: null, isReversed: false, filter: '' };

export interface Cell {
  readonly text: string;
  readonly tone: Tone;
  readonly span: number;
}

export interface Listing {
  readonly columns: readonly Pick<
    Column<never>,
    'title' | 'align' | 'dropOrder' | 'isWide' | 'keepsEnd' | 'isExtra' | 'minWidth' | 'joinsFirstColumn'
  >[];
  readonly caption: string | undefined;
  readonly empty: string;
  readonly count: number;
  /** The number of rows before filtering. */
  readonly total: number;
  /**
   * Returns the key of a row. Keys and cells are computed on demand, because building thousands of them per second
   * would cause too much garbage collection.
   */
  keyAt(index: number): string | undefined;
  cells(index: number): readonly Cell[];
}

export function createListing<Row>(table: TableDefinition<Row>, settings: ListSettings): Listing {
  const { columns, getKey } = table;
  const titles = columns.map(({ title }) => title);
  const filter = parseFilter(settings.filter, titles);
  const column = columns.find(({ title }) => title === settings.sort);
  const isPlain = filter === null && column === undefined && !settings.isReversed;
  const rows = isPlain ? table.rows : filterAndSort(table, filter, column, settings.isReversed);
  return {
    columns,
    caption: table.caption,
    empty: table.empty,
    count: rows.length,
    total: table.rows.length,
    keyAt: (index) => {
      const row = rows[index];
      return row === undefined ? undefined : getKey(row);
    },
    cells: (index) => {
      const row = rows[index];
      return row === undefined ? [] : buildCells(table, row);
    },
  };
}

function buildCells<Row>({ columns, title }: TableDefinition<Row>, row: Row): Cell[] {
  const head = title?.(row) ?? null;
  const rest = columns
    .slice(head?.columns ?? 0)
    .map((column) => ({ text: toSafeLine(column.text(row)), tone: column.tone?.(row) ?? 'plain', span: 1 }));
  return head === null ? rest : [{ text: toSafeLine(head.text), tone: 'strong', span: head.columns }, ...rest];
}

interface Group<Row> {
  readonly head: Row;
  readonly children: readonly Row[];
}

function filterAndSort<Row>(
  table: TableDefinition<Row>,
  filter: Filter | null,
  column: Column<Row> | undefined,
  isReversed: boolean,
): Row[] {
  const groups = groupRows(table).flatMap((group) => (filter === null ? [group] : filterGroup(table, filter, group)));
  const order = column === undefined ? null : createComparator(column, isReversed);
  const applyDirection = <Item>(items: readonly Item[]): readonly Item[] =>
    order === null && isReversed ? items.toReversed() : items;
  const sorted = order === null ? applyDirection(groups) : groups.toSorted((a, b) => order(a.head, b.head));
  return sorted.flatMap(({ head, children }) => [
    head,
    ...(order === null ? applyDirection(children) : children.toSorted(order)),
  ]);
}

function groupRows<Row>({ rows, isChild }: TableDefinition<Row>): Group<Row>[] {
  const groups: { head: Row; children: Row[] }[] = [];
  for (const row of rows) {
    const last = groups.at(-1);
    if (last !== undefined && isChild?.(row)) last.children.push(row);
    else groups.push({ head: row, children: [] });
  }
  return groups;
}

/**
 * Filters a parent row and its children. If the parent matches, all its children are kept. Otherwise only the matching
 * children are kept, together with their parent. With an inverted filter, a parent that matches the pattern is removed
 * together with all its children.
 */
function filterGroup<Row>(
  { columns, title, hasTotals }: TableDefinition<Row>,
  filter: Filter,
  { head, children }: Group<Row>,
): Group<Row>[] {
  const titles = columns.map((column) => column.title);
  const matches = (row: Row): boolean => {
    const texts = columns.map((column) => column.text(row));
    return matchesFilter(filter, titles, filter.column === null ? [...texts, title?.(row)?.text ?? ''] : texts);
  };
  if (children.length === 0) return matches(head) ? [{ head, children }] : [];
  const isHeadMatch = !(hasTotals && filter.column !== null) && matches(head) !== filter.isInverted;
  if (isHeadMatch) return filter.isInverted ? [] : [{ head, children }];
  const matching = children.filter(matches);
  return matching.length > 0 ? [{ head, children: matching }] : [];
}

/**
 * Creates a function that compares two rows by one column. By default, numbers sort in descending order, because
 * operators look for the busiest rows.
 */
function createComparator<Row>({ text, value = text }: Column<Row>, isReversed: boolean): (a: Row, b: Row) => number {
  const sign = isReversed ? -1 : 1;
  return (a, b) => {
    const [first, second] = [value(a), value(b)];
    if (typeof first === 'number' && typeof second === 'number') return sign * (second - first);
    return sign * String(first).localeCompare(String(second), 'en', { numeric: true });
  };
}
