/**
 * Renders a listing as lines of a given width. Columns fit the visible rows; optional columns are dropped if space runs
 * out. Pure.
 */
import type { Cell, Listing, ListSettings } from './listing.ts';
import { fitToWidth, getTextWidth, truncate } from './text-width.ts';
import type { Theme } from './theme.ts';

const GAP = 2;
/** Width of the selection and mark symbols before each row. */
const MARGIN = 2;
const MIN_WIDE_COLUMN_WIDTH = 12;

export interface GridOptions {
  readonly width: number;
  /** The range of visible rows. `to` is exclusive. */
  readonly from: number;
  readonly to: number;
  readonly selected: number;
  readonly marks: ReadonlySet<string>;
  readonly look: ListSettings;
  readonly theme: Theme;
}

export interface Grid {
  readonly head: string;
  readonly rows: readonly string[];
}

interface Layout {
  /** Indexes of the visible columns, in order. `widths` is indexed by column. */
  readonly places: readonly number[];
  readonly widths: readonly number[];
}

export function renderGrid(listing: Listing, options: GridOptions): Grid {
  const { width, from, to, theme } = options;
  const length = Math.max(0, Math.min(to, listing.count) - from);
  const shown = Array.from({ length }, (_, index) => listing.cells(from + index));
  const titles = listing.columns.map(({ title }) => formatColumnTitle(title, options));
  const layout = computeLayout(listing, titles, shown, width - MARGIN);
  const head = layout.places.map((place) =>
    fitToWidth(titles[place] ?? '', layout.widths[place] ?? 0, theme.sign.more, listing.columns[place]?.align),
  );
  return {
    head: theme.paint('strong', truncate(`${' '.repeat(MARGIN)}${head.join(' '.repeat(GAP))}`, width, theme.sign.more)),
    rows: shown.map((cells, index) => renderRow(listing, layout, cells, from + index, options)),
  };
}

function formatColumnTitle(title: string, { look, theme: { sign } }: GridOptions): string {
  if (look.sort !== title) return title;
  return `${title}${look.isReversed ? sign.up : sign.down}`;
}

function computeLayout(
  { columns }: Listing,
  titles: readonly string[],
  rows: readonly (readonly Cell[])[],
  availableWidth: number,
): Layout {
  const natural = measureColumns(titles, rows);
  const heads = rows.flatMap(([first]) => (first !== undefined && first.span > 1 ? [first] : []));
  const getDropOrder = (place: number): number => columns[place]?.spare ?? 0;
  let places = columns.map((_column, place) => place);
  for (;;) {
    const widths = [...natural];
    widenForSpanningCells(heads, widths, places, availableWidth);
    const wide = places.find((place) => columns[place]?.isWide);
    const excess = sumWidths(widths, places) - availableWidth;
    if (wide !== undefined && excess > 0) widths[wide] = Math.max(MIN_WIDE_COLUMN_WIDTH, (widths[wide] ?? 0) - excess);
    const nextToDrop = places.reduce((best, place) => (getDropOrder(place) > getDropOrder(best) ? place : best), 0);
    if (sumWidths(widths, places) <= availableWidth || getDropOrder(nextToDrop) === 0) return { places, widths };
    places = places.filter((place) => getDropOrder(place) !== getDropOrder(nextToDrop));
  }
}

function measureColumns(titles: readonly string[], rows: readonly (readonly Cell[])[]): number[] {
  const widths = titles.map(getTextWidth);
  for (const cells of rows) {
    let place = 0;
    for (const { text, span } of cells) {
      if (span === 1) widths[place] = Math.max(widths[place] ?? 0, getTextWidth(text));
      place += span;
    }
  }
  return widths;
}

function sumWidths(widths: readonly number[], places: readonly number[]): number {
  return places.reduce((sum, place) => sum + (widths[place] ?? 0) + GAP, -GAP);
}

/** Widens the first column to fit cells that span several columns, up to 60 % of the available width. */
function widenForSpanningCells(
  heads: readonly Cell[],
  widths: number[],
  places: readonly number[],
  availableWidth: number,
): void {
  for (const { text, span } of heads) {
    const inside = places.filter((place) => place > 0 && place < span);
    const beside = inside.reduce((sum, place) => sum + (widths[place] ?? 0) + GAP, 0);
    widths[0] = Math.max(widths[0] ?? 0, Math.min(getTextWidth(text), Math.floor(availableWidth * 0.6)) - beside);
  }
}

function renderRow(
  { columns, keyAt }: Listing,
  { places, widths }: Layout,
  cells: readonly Cell[],
  index: number,
  { width, selected, marks, theme }: GridOptions,
): string {
  const { sign } = theme;
  const isSelected = index === selected;
  const signs = `${isSelected ? sign.selected : ' '}${marks.has(keyAt(index) ?? '') ? sign.marked : ' '}`;
  const parts: string[] = [];
  let [place, left] = [0, width - MARGIN];
  for (const { text, tone, span } of cells) {
    const inside = places.filter((candidate) => candidate >= place && candidate < place + span);
    const align = columns[place]?.align;
    place += span;
    if (inside.length === 0 || left <= 0) continue;
    const cell = inside.reduce((sum, item) => sum + (widths[item] ?? 0) + GAP, -GAP);
    const shown = fitToWidth(text, Math.min(cell, left), sign.more, align);
    parts.push(isSelected ? shown : theme.paint(tone, shown));
    left -= cell + GAP;
  }
  const line = `${signs}${parts.join(' '.repeat(GAP))}`;
  return isSelected ? theme.selected(fitToWidth(line, width, sign.more)) : line;
}
