/** The whole screen as lines, region by region: what a component shows is decided here. Pure. */
import { gridOf } from '../layout/grid.ts';
import { clipped, oneLine, widthOf, wrapped } from '../layout/text-width.ts';
import { listingIn, type Model, seenIn, selectedIndex } from '../state/model.ts';
import type { Dialog } from '../state/operation-dialogs.ts';
import { lookOf, type Prompt } from '../state/ui-state.ts';
import { VIEWS, viewNamed } from '../views/registry.ts';
import { FRAME, questionLines } from './dialog.ts';
import { headerLines } from './header.ts';
import { paneLines } from './pane.ts';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface Screen {
  readonly header: readonly string[];
  readonly tabs: string;
  readonly body: readonly string[];
  readonly footer: readonly string[];
  /** Rows of data that fit, for PgUp and PgDn. */
  readonly pageRows: number;
  /** How far help, details or alarms can be scrolled, while they are shown. */
  readonly mostScrolled?: number;
}

export const SMALLEST: Size = { columns: 60, rows: 15 };

export function isTooSmall({ columns, rows }: Size): boolean {
  return columns < SMALLEST.columns || rows < SMALLEST.rows;
}

export function screenOf(model: Model, { columns, rows }: Size): Screen {
  if (model.ui.dialog !== null) return askingScreen(model, model.ui.dialog, { columns, rows });
  const header = headerLines(model, columns, rows);
  const footer = footerLines(model, columns);
  const tabs = tabsLine(model, columns);
  const room = rows - header.length - footer.length - 1;
  return { header, tabs, pageRows: Math.max(1, room - 2), ...bodyOf(model, columns, room), footer };
}

/** The header gives way to a question, down to its first line. */
function askingScreen(model: Model, dialog: Dialog, { columns, rows }: Size): Screen {
  const footer = [model.theme.paint('dim', 'arrows choose, Enter answers, Esc cancels')];
  const room = rows - footer.length - 1 - FRAME.rows;
  const body = questionLines(dialog, model.theme, columns - FRAME.columns, room - 1);
  const header = headerLines(model, columns, rows).slice(0, room - body.length);
  return { header, tabs: tabsLine(model, columns), body, footer, pageRows: 1 };
}

function bodyOf(model: Model, width: number, room: number): Pick<Screen, 'body'> & Partial<Screen> {
  if (model.ui.pane === 'list') {
    const annex = annexLines(model, width, room);
    const left = room - annex.length;
    return { body: [...listLines(model, width, left), ...annex], pageRows: Math.max(1, left - 2) };
  }
  const all = paneLines(model, width);
  const mostScrolled = Math.max(0, all.length - room);
  const from = Math.min(model.ui.scrolled, mostScrolled);
  return {
    body: all.slice(from, from + room).map((line) => clipped(line, width, model.theme.sign.more)),
    mostScrolled,
  };
}

/** Takes what room the table leaves, and a third from a long one. */
function annexLines(model: Model, width: number, room: number): string[] {
  const { ui, theme } = model;
  const { annex } = viewNamed(ui.place.view);
  if (annex === undefined) return [];
  const listing = listingIn(model);
  const most = Math.max(room - listing.count - 2, Math.floor(room / 3), 1);
  const [caption = '', ...lines] = annex(seenIn(model), listing.keyAt(selectedIndex(model, listing)) ?? '')
    .slice(0, most - 1)
    .map((line) => clipped(`  ${oneLine(line)}`, width, theme.sign.more));
  return lines.length === 0 ? [] : ['', theme.paint('dim', caption), ...lines];
}

function listLines(model: Model, width: number, room: number): string[] {
  const { ui, theme } = model;
  const listing = listingIn(model);
  const count = Math.max(1, room - (listing.caption === undefined ? 1 : 2));
  const selected = selectedIndex(model, listing);
  const from = Math.max(0, Math.min(selected - Math.floor(count / 2), listing.count - count));
  const options = { width, from, to: from + count, selected, marks: ui.marks, look: lookOf(ui), theme };
  const { head, rows } = gridOf(listing, options);
  const caption =
    listing.caption === undefined ? [] : [theme.paint('dim', clipped(`  ${listing.caption}`, width, theme.sign.more))];
  const nothing = listing.total > 0 ? 'nothing fits the filter (Esc clears it)' : listing.empty;
  return [...caption, head, ...(rows.length > 0 ? rows : [clipped(`  ${nothing}`, width, theme.sign.more)])];
}

function tabsLine({ ui, theme }: Model, width: number): string {
  const names = VIEWS.map(({ name }, index) => ({ name, text: `${index + 1} ${name}` }));
  const isLong = names.reduce((sum, { text }) => sum + text.length + 2, 0) > width;
  let left = width;
  return names
    .flatMap(({ name, text }) => {
      const isHere = name === ui.place.view;
      const shown = clipped(isLong && !isHere ? text.slice(0, 4) : text, left, '');
      left -= shown.length + 2;
      return shown === ''
        ? []
        : [theme.paint(isHere ? 'head' : 'dim', isHere && !theme.hasColor ? `[${shown}]` : shown)];
    })
    .join('  ');
}

const SIGNS: Readonly<Record<Prompt['kind'], string>> = { filter: '/', command: ':', weight: 'weight: ' };

/** Of what is said to the person, the reason may come last. */
const MOST_NOTE_LINES = 4;

function footerLines(model: Model, width: number): string[] {
  const { ui, theme } = model;
  if (ui.prompt !== null || ui.note === null) return [footerLine(model, width)];
  return wrapped(ui.note, width)
    .slice(0, MOST_NOTE_LINES)
    .map((line) => theme.paint('attention', line));
}

function footerLine(model: Model, width: number): string {
  const { ui, theme } = model;
  const { more } = theme.sign;
  if (ui.prompt !== null) return clipped(`${SIGNS[ui.prompt.kind]}${ui.prompt.text}_`, width, more);
  if (ui.pane !== 'list') return theme.paint('dim', clipped('Esc back   arrows scroll', width, more));
  const listing = listingIn(model);
  const { filter } = lookOf(ui);
  const place = listing.count === 0 ? '0' : `${selectedIndex(model, listing) + 1}/${listing.count}`;
  const found = [
    place,
    ...(filter === '' ? [] : [`/${filter}`]),
    ...(ui.marks.size > 0 ? [`${ui.marks.size} marked`] : []),
  ].join('  ');
  const keys = [
    '/ filter',
    '< > sort',
    'Tab figures',
    'Enter in',
    'd describe',
    ...(model.isReadonly ? [] : ['D drain']),
  ];
  const line = (): string => [found, '? help', ...keys, 'q quit'].join('  ');
  while (keys.length > 0 && widthOf(line()) > width) keys.pop();
  return theme.paint('dim', clipped(line(), width, more));
}
