/**
 * Renders a table as lines of a given width. Each column is sized to fit the visible rows. Optional columns are hidden
 * if there is not enough space. Does no I/O.
 */
import type { Cell, Listing, ListSettings } from './filtered-sorted-table.ts';
import { fitToWidth, getTextWidth, shortenMiddle, truncate } from './text-width.ts';
import type { Theme } from './theme.ts';

const GAP = 2;
/** The width of the space before each row, in which symbols show whether the row is selected or marked. */
const MARGIN = 2;
const MIN_WIDE_COLUMN_WIDTH = 10;
const MIN_JOINED_WIDTH = 4;
/** The part of the width that a cell over several columns may take. It gives way to the last optional column. */
const SPAN_SHARE = { usual: 0.6, least: 0.5 } as const;

export interface GridOptions {
  readonly width: number;
  /** The range of visible rows. `to` is exclusive. */
  readonly from: number;
  readonly to: number;
  readonly selected: number;
  readonly marks: ReadonlySet<string>;
  readonly settings: ListSettings;
  readonly theme: Theme;
}

export interface Grid {
  readonly head: string;
  readonly rows: readonly string[];
}

interface Layout {
  /** The indexes of the visible columns, in order. Use these indexes to look up the column widths in `widths`. */
  readonly visible: readonly number[];
  readonly widths: readonly number[];
}

export function renderGrid(listing: Listing, options: GridOptions): Grid {
  const { width, from, to, theme } = options;
  const length = Math.max(0, Math.min(to, listing.count) - from);
  const shown = Array.from({ length }, (_, index) => listing.cells(from + index));
  const titles = listing.columns.map(({ title }) => formatColumnTitle(title, options));
  const layout = computeLayout(listing, titles, shown, width - MARGIN);
  const head = layout.visible.map((columnIndex) =>
    fitToWidth(
      titles[columnIndex] ?? '',
      layout.widths[columnIndex] ?? 0,
      theme.symbols.more,
      listing.columns[columnIndex]?.align,
    ),
  );
  return {
    head: theme.paint(
      'strong',
      truncate(`${' '.repeat(MARGIN)}${head.join(' '.repeat(GAP))}`, width, theme.symbols.more),
    ),
    rows: shown.map((cells, index) => renderRow(listing, layout, cells, from + index, options)),
  };
}

function formatColumnTitle(title: string, { settings, theme: { symbols } }: GridOptions): string {
  if (settings.sort !== title) return title;
  return `${title}${settings.isReversed ? symbols.up : symbols.down}`;
}

function computeLayout(
  { columns }: Listing,
  titles: readonly string[],
  rows: readonly (readonly Cell[])[],
  availableWidth: number,
): Layout {
  const natural = measureColumns(titles, rows).map((width, index) => Math.max(width, columns[index]?.minWidth ?? 0));
  const heads = rows.flatMap(([first]) => (first !== undefined && first.span > 1 ? [first] : []));
  const getDropOrder = (columnIndex: number): number => columns[columnIndex]?.dropOrder ?? 0;
  let visible = columns.map((_column, columnIndex) => columnIndex);
  let share: number = SPAN_SHARE.usual;
  for (;;) {
    const widths = [...natural];
    widenForSpanningCells(heads, widths, visible, Math.floor(availableWidth * share));
    const hasExtra = visible.some((columnIndex) => columns[columnIndex]?.isExtra);
    const wide = hasExtra ? undefined : visible.find((columnIndex) => columns[columnIndex]?.isWide);
    const excess = sumWidths(widths, visible) - availableWidth;
    if (wide !== undefined && excess > 0) widths[wide] = Math.max(MIN_WIDE_COLUMN_WIDTH, (widths[wide] ?? 0) - excess);
    const nextToDrop = visible.reduce(
      (best, columnIndex) => (getDropOrder(columnIndex) > getDropOrder(best) ? columnIndex : best),
      0,
    );
    if (sumWidths(widths, visible) <= availableWidth || getDropOrder(nextToDrop) === 0) return { visible, widths };
    if (getDropOrder(nextToDrop) === 1 && share > SPAN_SHARE.least) share = SPAN_SHARE.least;
    else visible = visible.filter((columnIndex) => getDropOrder(columnIndex) !== getDropOrder(nextToDrop));
  }
}

function measureColumns(titles: readonly string[], rows: readonly (readonly Cell[])[]): number[] {
  const widths = titles.map(getTextWidth);
  for (const cells of rows) {
    let columnIndex = 0;
    for (const { text, span } of cells) {
      if (span === 1) widths[columnIndex] = Math.max(widths[columnIndex] ?? 0, getTextWidth(text));
      columnIndex += span;
    }
  }
  return widths;
}

function sumWidths(widths: readonly number[], visible: readonly number[]): number {
  return visible.reduce((sum, columnIndex) => sum + (widths[columnIndex] ?? 0) + GAP, -GAP);
}

/** Widens the first column to fit cells that span several columns. */
function widenForSpanningCells(
  heads: readonly Cell[],
  widths: number[],
  visible: readonly number[],
  maxWidth: number,
): void {
  for (const { text, span } of heads) {
    const inside = visible.filter((columnIndex) => columnIndex > 0 && columnIndex < span);
    const beside = inside.reduce((sum, columnIndex) => sum + (widths[columnIndex] ?? 0) + GAP, 0);
    widths[0] = Math.max(widths[0] ?? 0, Math.min(getTextWidth(text), maxWidth) - beside);
  }
}

function renderRow(
  { columns, keyAt }: Listing,
  { visible, widths }: Layout,
  cells: readonly Cell[],
  index: number,
  { width, selected, marks, theme }: GridOptions,
): string {
  const { symbols } = theme;
  const isSelected = index === selected;
  const gutter = `${isSelected ? symbols.selected : ' '}${marks.has(keyAt(index) ?? '') ? symbols.marked : ' '}`;
  const parts: string[] = [];
  let [columnIndex, left] = [0, width - MARGIN];
  for (const { text, tone, span } of joinHiddenCell(cells, columns, { visible, widths })) {
    const inside = visible.filter((candidate) => candidate >= columnIndex && candidate < columnIndex + span);
    const { align, keepsEnd } = columns[columnIndex] ?? {};
    columnIndex += span;
    if (inside.length === 0 || left <= 0) continue;
    const cell = inside.reduce((sum, item) => sum + (widths[item] ?? 0) + GAP, -GAP);
    const room = Math.min(cell, left);
    const shown = fitToWidth(keepsEnd ? shortenMiddle(text, room, symbols.more) : text, room, symbols.more, align);
    parts.push(isSelected ? shown : theme.paint(tone, shown));
    left -= cell + GAP;
  }
  const line = `${gutter}${parts.join(' '.repeat(GAP))}`;
  return isSelected ? theme.selected(fitToWidth(line, width, symbols.more)) : line;
}

/** Appends the text of a hidden `joinsFirstColumn` column to the first cell, if a useful part of it fits there. */
function joinHiddenCell(
  cells: readonly Cell[],
  columns: Listing['columns'],
  { visible, widths }: Layout,
): readonly Cell[] {
  const hidden = cells[columns.findIndex((column, index) => column.joinsFirstColumn && !visible.includes(index))];
  const [first] = cells;
  if (hidden === undefined || first?.span !== 1) return cells;
  const room = (widths[0] ?? 0) - getTextWidth(first.text) - GAP;
  return room < MIN_JOINED_WIDTH ? cells : cells.with(0, { ...first, text: `${first.text}  ${hidden.text}` });
}
