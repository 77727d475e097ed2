/**
 * Renders the UI for a screen reader: the selected row with its column names, the cluster's health, and any open dialog. Does no
 * I/O.
 */

import { assessHealth } from '../data/cluster-health.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { toSafeLine } from '../layout/text-width.ts';
import { formatTime } from '../layout/value-format.ts';
import { formatIncident } from '../overview/events-panel.ts';
import { getListing, getSelectedIndex, getViewContext, type Model } from '../state/screen-model.ts';
import { PROMPT_PREFIXES } from './footer.ts';
import { getPaneTitle, renderPane } from './panes.ts';

/** Each new line makes the screen reader start again. */
const MAX_LOG_LINES = 15;

export function renderForScreenReader(model: Model): string[] {
  return listSentences(model).map(toSafeLine);
}

function listSentences(model: Model): string[] {
  const { ui } = model;
  if (ui.dialog !== null) {
    const { title, lines, choices, chosen } = ui.dialog;
    return [
      title,
      ...lines.filter((line) => line !== ''),
      `Choice ${chosen + 1} of ${choices.length}: ${choices[chosen]?.label}`,
    ];
  }
  if (ui.prompt !== null)
    return [`${ui.prompt.kind === 'maintain' ? PROMPT_PREFIXES.maintain : `${ui.prompt.kind}: `}${ui.prompt.text}`];
  const note = ui.note === null ? [] : [ui.note];
  if (ui.pane === 'list') return listRowSentences(model, note);
  const lines = renderPane(model, Number.POSITIVE_INFINITY).filter((line) => line !== '');
  const isLog = ui.pane === 'output' && ui.inspection?.kind === 'log';
  return [...getPaneTitle(model), ...(isLog ? lines.slice(-MAX_LOG_LINES) : lines), ...note];
}

function listRowSentences(model: Model, note: readonly string[]): string[] {
  const { ui } = model;
  if (ui.at !== null && model.past === null) return ['Loading the earlier moment'];
  const context = getViewContext(model);
  const listing = getListing(model);
  const index = getSelectedIndex(model, listing);
  let columnIndex = 0;
  const cells = listing.cells(index).flatMap(({ text, span }) => {
    const title = span === 1 ? `${listing.columns[columnIndex]?.title.replace('  -> ', '')}: ` : '';
    columnIndex += span;
    return text.trim() === '' || text === '-' ? [] : [`${title}${text.replace('  -> ', '')}`];
  });
  const { verdict, problems } = assessHealth(context);
  const alarms = problems.map(({ text }) => text);
  return [
    `View ${ui.place.view}, row ${listing.count === 0 ? 0 : index + 1} of ${listing.count}`,
    cells.length === 0 ? listing.empty : cells.join(', '),
    ...note,
    ...(ui.at === null ? [] : [`Showing ${formatTime(getClusterTime(context.cluster))} UTC, Escape returns to now`]),
    ...formatIncident(context).map(({ text }) => text),
    `Cluster health: ${ui.frozen === null ? '' : 'paused, '}${(ui.frozen ?? ui.at) === null ? '' : 'was '}${verdict.toLowerCase()}`,
    ...(alarms.length === 0 ? [] : [`${alarms.length} alarms: ${alarms.slice(0, 3).join('; ')}`]),
    'Question mark for help, q to quit',
  ];
}
