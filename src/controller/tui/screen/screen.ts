/**
 * Renders the whole screen as lines of text, region by region. The React components only display these lines. Does no
 * I/O.
 */
import { renderGrid } from '../layout/table-renderer.ts';
import { getTextWidth, toSafeLine, truncate, wrapText } from '../layout/text-width.ts';
import type { Dialog } from '../state/confirmation-dialogs.ts';
import { getListing, getSelectedIndex, getViewContext, type Model } from '../state/screen-model.ts';
import { getListSettings, type Prompt } from '../state/ui-state.ts';
import { getView, VIEWS } from '../views/registry.ts';
import { FRAME, renderDialog } from './dialog.ts';
import { renderHeader } from './header.ts';
import { renderPane } from './help-details-alarms-panes.ts';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface Screen {
  readonly header: readonly string[];
  readonly tabs: string;
  readonly body: readonly string[];
  readonly footer: readonly string[];
  /** The number of visible data rows, which is how far PgUp and PgDn move. */
  readonly pageRows: number;
  /** The maximum scroll position of the help, details or alarms pane. Set only while a pane is open. */
  readonly maxScroll?: number;
}

export const MIN_SCREEN_SIZE: Size = { columns: 60, rows: 15 };

export function isTooSmall({ columns, rows }: Size): boolean {
  return columns < MIN_SCREEN_SIZE.columns || rows < MIN_SCREEN_SIZE.rows;
}

export function renderScreen(model: Model, { columns, rows }: Size): Screen {
  if (model.ui.dialog !== null) return renderDialogScreen(model, model.ui.dialog, { columns, rows });
  const header = renderHeader(model, columns, rows);
  const footer = renderFooter(model, columns);
  const tabs = renderTabs(model, columns);
  const room = rows - header.length - footer.length - 1;
  return { header, tabs, pageRows: Math.max(1, room - 2), ...renderBody(model, columns, room), footer };
}

/**
 * Renders the screen while a dialog is open. To make space for the dialog, the header is shortened if necessary, down
 * to one line.
 */
function renderDialogScreen(model: Model, dialog: Dialog, { columns, rows }: Size): Screen {
  const footer = [model.theme.paint('dim', 'arrows select, Enter confirms, Esc cancels')];
  const room = rows - footer.length - 1 - FRAME.rows;
  const body = renderDialog(dialog, model.theme, columns - FRAME.columns, room - 1);
  const header = renderHeader(model, columns, rows).slice(0, room - body.length);
  return { header, tabs: renderTabs(model, columns), body, footer, pageRows: 1 };
}

function renderBody(model: Model, width: number, room: number): Pick<Screen, 'body'> & Partial<Screen> {
  if (model.ui.pane === 'list') {
    const annex = renderLinesBelowTable(model, width, room);
    const left = room - annex.length;
    return { body: [...renderList(model, width, left), ...annex], pageRows: Math.max(1, left - 2) };
  }
  const all = renderPane(model, width);
  const maxScroll = Math.max(0, all.length - room);
  const from = Math.min(model.ui.scrolled, maxScroll);
  return {
    body: all.slice(from, from + room).map((line) => truncate(line, width, model.theme.symbols.more)),
    maxScroll,
  };
}

/**
 * Renders the extra lines about the selected row that appear below the table. They may use all the height that the
 * table leaves free, and always at least a third of the available height.
 */
function renderLinesBelowTable(model: Model, width: number, room: number): string[] {
  const { ui, theme } = model;
  const { annex } = getView(ui.place.view);
  if (annex === undefined) return [];
  const listing = getListing(model);
  const maxLines = Math.max(room - listing.count - 2, Math.floor(room / 3), 1);
  const [caption = '', ...lines] = annex(getViewContext(model), listing.keyAt(getSelectedIndex(model, listing)) ?? '')
    .slice(0, maxLines - 1)
    .map((line) => truncate(`  ${toSafeLine(line)}`, width, theme.symbols.more));
  return lines.length === 0 ? [] : ['', theme.paint('dim', caption), ...lines];
}

function renderList(model: Model, width: number, room: number): string[] {
  const { ui, theme } = model;
  const listing = getListing(model);
  const count = Math.max(1, room - (listing.caption === undefined ? 1 : 2));
  const selected = getSelectedIndex(model, listing);
  const from = Math.max(0, Math.min(selected - Math.floor(count / 2), listing.count - count));
  const options = { width, from, to: from + count, selected, marks: ui.marks, settings: getListSettings(ui), theme };
  const { head, rows } = renderGrid(listing, options);
  const caption =
    listing.caption === undefined
      ? []
      : [theme.paint('dim', truncate(`  ${listing.caption}`, width, theme.symbols.more))];
  const emptyMessage = listing.total > 0 ? 'no rows match the filter (Esc clears it)' : listing.empty;
  return [...caption, head, ...(rows.length > 0 ? rows : [truncate(`  ${emptyMessage}`, width, theme.symbols.more)])];
}

function renderTabs({ ui, theme }: Model, width: number): string {
  const names = VIEWS.map(({ name }, index) => ({ name, text: `${index + 1} ${name}` }));
  const isLong = names.reduce((sum, { text }) => sum + text.length + 2, 0) > width;
  let left = width;
  return names
    .flatMap(({ name, text }) => {
      const isActive = name === ui.place.view;
      const shown = truncate(isLong && !isActive ? text.slice(0, 4) : text, left, '');
      left -= shown.length + 2;
      return shown === ''
        ? []
        : [theme.paint(isActive ? 'head' : 'dim', isActive && !theme.hasColor ? `[${shown}]` : shown)];
    })
    .join('  ');
}

const PROMPT_PREFIXES: Readonly<Record<Prompt['kind'], string>> = { filter: '/', command: ':', weight: 'weight: ' };

/**
 * The maximum number of lines for a message in the footer. Messages wrap over several lines, because the cause of an
 * error often comes at the end.
 */
const MAX_NOTE_LINES = 4;

function renderFooter(model: Model, width: number): string[] {
  const { ui, theme } = model;
  if (ui.prompt !== null || ui.note === null) return [renderStatusLine(model, width)];
  return wrapText(ui.note, width)
    .slice(0, MAX_NOTE_LINES)
    .map((line) => theme.paint('attention', line));
}

function renderStatusLine(model: Model, width: number): string {
  const { ui, theme } = model;
  const { more } = theme.symbols;
  if (ui.prompt !== null) return truncate(`${PROMPT_PREFIXES[ui.prompt.kind]}${ui.prompt.text}_`, width, more);
  if (ui.pane !== 'list') return theme.paint('dim', truncate('Esc back   arrows scroll', width, more));
  const listing = getListing(model);
  const { filter } = getListSettings(ui);
  const place = listing.count === 0 ? '0' : `${getSelectedIndex(model, listing) + 1}/${listing.count}`;
  const found = [
    place,
    ...(filter === '' ? [] : [`/${filter}`]),
    ...(ui.marks.size > 0 ? [`${ui.marks.size} marked`] : []),
  ].join('  ');
  const keys = [
    '/ filter',
    '< > sort',
    'Tab director',
    'Enter open',
    'd details',
    ...(model.isReadonly ? [] : ['D drain']),
  ];
  const line = (): string => [found, '? help', ...keys, 'q quit'].join('  ');
  while (keys.length > 0 && getTextWidth(line()) > width) keys.pop();
  return theme.paint('dim', truncate(line(), width, more));
}
