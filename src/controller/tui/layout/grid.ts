/** A listing as lines of a given width: columns as wide as what is on the screen, the most spare ones gone where there is no room. Pure. */
import type { Cell, Listing, Look } from './listing.ts';
import { clipped, fitted, widthOf } from './text-width.ts';
import type { Theme } from './theme.ts';

const GAP = 2;
/** Of the signs before each row. */
const MARGIN = 2;
const NARROWEST = 12;

export interface GridOptions {
  readonly width: number;
  /** Rows shown, from and up to. */
  readonly from: number;
  readonly to: number;
  readonly selected: number;
  readonly marks: ReadonlySet<string>;
  readonly look: Look;
  readonly theme: Theme;
}

export interface Grid {
  readonly head: string;
  readonly rows: readonly string[];
}

interface Layout {
  /** Places of the columns that are shown, in their order, and the width of each. */
  readonly places: readonly number[];
  readonly widths: readonly number[];
}

export function gridOf(listing: Listing, options: GridOptions): Grid {
  const { width, from, to, theme } = options;
  const length = Math.max(0, Math.min(to, listing.count) - from);
  const shown = Array.from({ length }, (_, index) => listing.cells(from + index));
  const titles = listing.columns.map(({ title }) => titleOf(title, options));
  const layout = layoutOf(listing, titles, shown, width - MARGIN);
  const head = layout.places.map((place) =>
    fitted(titles[place] ?? '', layout.widths[place] ?? 0, theme.sign.more, listing.columns[place]?.align),
  );
  return {
    head: theme.paint('strong', clipped(`${' '.repeat(MARGIN)}${head.join(' '.repeat(GAP))}`, width, theme.sign.more)),
    rows: shown.map((cells, index) => rowOf(listing, layout, cells, from + index, options)),
  };
}

function titleOf(title: string, { look, theme: { sign } }: GridOptions): string {
  if (look.sort !== title) return title;
  return `${title}${look.isReversed ? sign.up : sign.down}`;
}

function layoutOf(
  { columns }: Listing,
  titles: readonly string[],
  rows: readonly (readonly Cell[])[],
  room: number,
): Layout {
  const natural = naturalWidths(titles, rows);
  const heads = rows.flatMap(([first]) => (first !== undefined && first.span > 1 ? [first] : []));
  const spare = (place: number): number => columns[place]?.spare ?? 0;
  let places = columns.map((_column, place) => place);
  for (;;) {
    const widths = [...natural];
    widenFor(heads, widths, places, room);
    const wide = places.find((place) => columns[place]?.isWide);
    const excess = totalOf(widths, places) - room;
    if (wide !== undefined && excess > 0) widths[wide] = Math.max(NARROWEST, (widths[wide] ?? 0) - excess);
    const most = places.reduce((best, place) => (spare(place) > spare(best) ? place : best), 0);
    if (totalOf(widths, places) <= room || spare(most) === 0) return { places, widths };
    places = places.filter((place) => spare(place) !== spare(most));
  }
}

function naturalWidths(titles: readonly string[], rows: readonly (readonly Cell[])[]): number[] {
  const widths = titles.map(widthOf);
  for (const cells of rows) {
    let place = 0;
    for (const { text, span } of cells) {
      if (span === 1) widths[place] = Math.max(widths[place] ?? 0, widthOf(text));
      place += span;
    }
  }
  return widths;
}

function totalOf(widths: readonly number[], places: readonly number[]): number {
  return places.reduce((sum, place) => sum + (widths[place] ?? 0) + GAP, -GAP);
}

/** What takes several columns may ask for a wider first one, as long as it leaves room for the rest. */
function widenFor(heads: readonly Cell[], widths: number[], places: readonly number[], room: number): void {
  for (const { text, span } of heads) {
    const inside = places.filter((place) => place > 0 && place < span);
    const beside = inside.reduce((sum, place) => sum + (widths[place] ?? 0) + GAP, 0);
    widths[0] = Math.max(widths[0] ?? 0, Math.min(widthOf(text), Math.floor(room * 0.6)) - beside);
  }
}

function rowOf(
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
    const inside = places.filter((one) => one >= place && one < place + span);
    const align = columns[place]?.align;
    place += span;
    if (inside.length === 0 || left <= 0) continue;
    const cell = inside.reduce((sum, one) => sum + (widths[one] ?? 0) + GAP, -GAP);
    const shown = fitted(text, Math.min(cell, left), sign.more, align);
    parts.push(isSelected ? shown : theme.paint(tone, shown));
    left -= cell + GAP;
  }
  const line = `${signs}${parts.join(' '.repeat(GAP))}`;
  return isSelected ? theme.selected(fitted(line, width, sign.more)) : line;
}
