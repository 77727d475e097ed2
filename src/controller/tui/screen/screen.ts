/** Renders the whole screen as lines of text. Does no I/O. */
import { assessHealth } from '../data/cluster-health.ts';
import { fillWrapped, renderPanel, renderSegments, type Segment } from '../layout/panel.ts';
import { truncate } from '../layout/text-width.ts';
import { renderOverview } from '../overview/overview.ts';
import type { Dialog } from '../state/cluster-operation.ts';
import { getListing, getSelectedIndex, getViewContext, type Model } from '../state/screen-model.ts';
import { getView } from '../views/registry.ts';
import { FRAME, renderDialog } from './dialog.ts';
import { renderFooter } from './footer.ts';
import { renderHeader } from './header.ts';
import { formatProblem, listUnshownProblems } from './health-line.ts';
import { renderList } from './list.ts';
import { getPaneTitle, renderPane } from './panes.ts';
import { buildRoleLines } from './role-lines.ts';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface Screen {
  /** One line for each row of the terminal. */
  readonly lines: readonly string[];
  /** The number of visible data rows, which is how far PgUp and PgDn move. */
  readonly pageRows: number;
  /** The maximum scroll position of the help, details or alarms pane. Set only while a pane is open. */
  readonly maxScroll?: number;
}

export const MIN_SCREEN_SIZE: Size = { columns: 60, rows: 15 };

export function isTooSmall({ columns, rows }: Size): boolean {
  return columns < MIN_SCREEN_SIZE.columns || rows < MIN_SCREEN_SIZE.rows;
}

export function renderScreen(model: Model, size: Size): Screen {
  if (model.ui.dialog !== null) return renderDialogScreen(model, model.ui.dialog, size);
  const { columns, rows } = size;
  const header = renderHeader(model, columns);
  const overview = renderOverview(model, { width: columns, height: rows - header.length - 1 });
  const footer = renderFooter(model, columns, overview?.canShowIncident ? 0 : Math.max(3, Math.floor(rows / 6)));
  const body = overview ?? renderBody(model, size, rows - header.length - footer.length);
  // Long messages cover the lowest panels, so that the others keep their places.
  const cut = overview?.hasAlarms === false && footer.length === 1 ? renderCutProblem(model, columns) : [];
  const bottom = [...cut, ...footer];
  return { ...body, lines: [...fillLines([...header, ...body.lines], rows - bottom.length), ...bottom] };
}

const MAX_CUT_PROBLEM_LINES = 3;

/** Repeats the first problem in full if the health line cuts it off. */
function renderCutProblem(model: Model, width: number): string[] {
  const { problems } = assessHealth(getViewContext(model));
  const cut = listUnshownProblems(problems, width).filter((problem) => problem === problems[0]);
  const items = cut.map((problem) => formatProblem(problem, model.theme.symbols));
  return fillWrapped(items, { width, height: MAX_CUT_PROBLEM_LINES }, model.theme);
}

/** Cuts the lines to the count, or adds empty ones. */
function fillLines(lines: readonly string[], count: number): string[] {
  return Array.from({ length: count }, (_, index) => lines[index] ?? '');
}

/**
 * Renders the screen while a dialog is open. The dialog replaces the table instead of covering part of it, so that
 * table rows cannot be mistaken for choices. The header is shortened if necessary, down to one line.
 */
function renderDialogScreen(model: Model, dialog: Dialog, { columns, rows }: Size): Screen {
  const { theme } = model;
  const room = rows - 1 - FRAME.rows;
  const lines = renderDialog(dialog, theme, columns - FRAME.columns, room - 1);
  const area = { width: columns, height: lines.length + FRAME.rows };
  const box = renderPanel({ title: '', tone: 'plain', lines }, area, theme);
  const header = renderHeader(model, columns).slice(0, room - lines.length);
  const footer = theme.paint('dim', 'arrows select, Enter accepts, Esc cancels');
  return { lines: [...fillLines([...header, ...box], rows - 1), footer], pageRows: 1 };
}

/**
 * Renders a view without panels. The alarms that the health line has no room for are at the bottom, so that a new alarm
 * does not move the table.
 */
function renderBody(model: Model, { columns: width, rows }: Size, room: number): Screen {
  const { ui, theme } = model;
  if (ui.pane !== 'list') return renderScrolledPane(model, width, room);
  const context = getViewContext(model);
  const maxLines = Math.floor(rows / 6);
  const draw = (line: readonly Segment[]): string => renderSegments(line, width, theme);
  const roles = buildRoleLines(context, width, maxLines).map(draw);
  const problems = listUnshownProblems(assessHealth(context).problems, width).slice(0, maxLines);
  const items = problems.map((problem) => formatProblem(problem, theme.symbols));
  const alarms = fillWrapped(items, { width, height: maxLines }, theme);
  const height = room - roles.length - alarms.length;
  const annex = renderLinesBelowTable(model, width, height);
  const table = renderList(model, getListing(model), width, height - annex.length);
  return {
    lines: [...roles, ...fillLines([...table, ...annex], height), ...alarms],
    pageRows: Math.max(1, height - annex.length - 2),
  };
}

function renderScrolledPane(model: Model, width: number, height: number): Screen {
  const title = getPaneTitle(model).flatMap((text) =>
    fillWrapped([{ text, tone: 'strong' }], { width, height: 3 }, model.theme),
  );
  const room = height - title.length;
  const all = renderPane(model, width);
  const maxScroll = Math.max(0, all.length - room);
  const from = Math.min(model.ui.scrolled, maxScroll);
  return {
    lines: [...title, ...all.slice(from, from + room).map((line) => truncate(line, width, model.theme.symbols.more))],
    pageRows: Math.max(1, room - 2),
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
  const [caption = '', ...texts] = annex(getViewContext(model), listing.keyAt(getSelectedIndex(model, listing)) ?? '');
  const items = texts.map((text): Segment => ({ text, tone: 'plain' }));
  const lines = fillWrapped(items, { width: width - 2, height: maxLines - 2 }, theme).map((line) => `  ${line}`);
  return lines.length === 0
    ? []
    : ['', renderSegments([{ text: `  ${caption}`, tone: 'dim' }], width, theme), ...lines];
}
