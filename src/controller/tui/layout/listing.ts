/**
 * A table to be looked at: rows filtered and sorted, of which only those on the screen are put into words. Rows may hang below
 * another one (realservers below their service): they are sorted within it, and it stays while one of them fits the filter. Pure.
 */
import { type Filter, matchesFilter, parseFilter } from './filter.ts';
import { toSafeLine } from './text-width.ts';
import type { Tone } from './theme.ts';

export interface Column<Row> {
  readonly title: string;
  readonly align?: 'right';
  /** The highest goes first when there is no room, equal ones together. @default 0, never */
  readonly spare?: number;
  /** Takes what room is left, and is cut to it. */
  readonly isWide?: boolean;
  readonly text: (row: Row) => string;
  /** By which it is sorted. @default its text */
  readonly value?: (row: Row) => number | string;
  readonly tone?: (row: Row) => Tone;
}

export interface TableDefinition<Row> {
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /** Whether it hangs below the last one that does not. @default none does */
  readonly isBelow?: (row: Row) => boolean;
  /** The cells of a row only sum up those below it, so that a filter on a column is not about them. */
  readonly isSummed?: boolean;
  /** What a row says in the place of its first columns, and of how many. */
  readonly title?: (row: Row) => { readonly text: string; readonly columns: number } | null;
  /** A line above the columns' titles. */
  readonly caption?: string;
  readonly empty: string;
}

/** How one view is looked at; kept from one run to the next. */
export interface ListSettings {
  /** Title of the column; null: the order of the topology. */
  readonly sort: string | null;
  readonly isReversed: boolean;
  readonly filter: string;
}

export const DEFAULT_LIST_SETTINGS: ListSettings = { sort: null, isReversed: false, filter: '' };

export interface Cell {
  readonly text: string;
  readonly tone: Tone;
  /** How many columns it takes. */
  readonly span: number;
}

export interface Listing {
  readonly columns: readonly Pick<Column<never>, 'title' | 'align' | 'spare' | 'isWide'>[];
  readonly caption: string | undefined;
  readonly empty: string;
  /** Rows that fit the filter. */
  readonly count: number;
  /** Rows without the filter. */
  readonly total: number;
  /** Made when it is asked for, as cells are: thousands of them each second are as much garbage. */
  keyAt(index: number): string | undefined;
  cells(index: number): readonly Cell[];
}

export function createListing<Row>(table: TableDefinition<Row>, look: ListSettings): Listing {
  const { columns, keyOf } = table;
  const titles = columns.map(({ title }) => title);
  const filter = parseFilter(look.filter, titles);
  const column = columns.find(({ title }) => title === look.sort);
  const isPlain = filter === null && column === undefined && !look.isReversed;
  const rows = isPlain ? table.rows : filterAndSort(table, filter, column, look.isReversed);
  return {
    columns,
    caption: table.caption,
    empty: table.empty,
    count: rows.length,
    total: table.rows.length,
    keyAt: (index) => {
      const row = rows[index];
      return row === undefined ? undefined : keyOf(row);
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
  readonly below: readonly Row[];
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
  return sorted.flatMap(({ head, below }) => [
    head,
    ...(order === null ? applyDirection(below) : below.toSorted(order)),
  ]);
}

function groupRows<Row>({ rows, isBelow }: TableDefinition<Row>): Group<Row>[] {
  const groups: { head: Row; below: Row[] }[] = [];
  for (const row of rows) {
    const last = groups.at(-1);
    if (last !== undefined && isBelow?.(row)) last.below.push(row);
    else groups.push({ head: row, below: [] });
  }
  return groups;
}

/** A service that fits keeps all that is below it; else it stays for those that do. */
function filterGroup<Row>(
  { columns, title, isSummed }: TableDefinition<Row>,
  filter: Filter,
  { head, below }: Group<Row>,
): Group<Row>[] {
  const titles = columns.map((column) => column.title);
  const matches = (row: Row): boolean => {
    const texts = columns.map((column) => column.text(row));
    return matchesFilter(filter, titles, filter.column === null ? [...texts, title?.(row)?.text ?? ''] : texts);
  };
  if (below.length === 0) return matches(head) ? [{ head, below }] : [];
  const isHeadMatch = !(isSummed && filter.column !== null) && matches(head) !== filter.isInverted;
  if (isHeadMatch) return filter.isInverted ? [] : [{ head, below }];
  const left = below.filter(matches);
  return left.length > 0 ? [{ head, below: left }] : [];
}

/** Numbers begin with the highest: the busiest is what is looked for. */
function createComparator<Row>({ text, value = text }: Column<Row>, isReversed: boolean): (a: Row, b: Row) => number {
  const sign = isReversed ? -1 : 1;
  return (a, b) => {
    const [one, other] = [value(a), value(b)];
    if (typeof one === 'number' && typeof other === 'number') return sign * (other - one);
    return sign * String(one).localeCompare(String(other), 'en', { numeric: true });
  };
}
