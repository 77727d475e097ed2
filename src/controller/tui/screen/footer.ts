/** Renders the last lines of the screen: a message, a prompt, or the keys. Does no I/O. */
import { formatAge } from '../../../model/status/format-age.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { fillWrapped } from '../layout/panel.ts';
import { getTextWidth, shortenMiddle, toSafeLine, truncate } from '../layout/text-width.ts';
import { formatIncident } from '../overview/events-panel.ts';
import { listRowKeys } from '../state/row-keys.ts';
import { getListing, getSelectedIndex, getViewContext, type Model } from '../state/screen-model.ts';
import { getListSettings, type Prompt } from '../state/ui-state.ts';
import { getView } from '../views/registry.ts';
import { servicesView } from '../views/services-view.ts';
import { NO_TARGET } from '../views/view-interface.ts';

export const PROMPT_PREFIXES: Readonly<Record<Prompt['kind'], string>> = {
  filter: '/',
  command: ':',
  weight: 'weight: ',
  maintain: 'command to run on each host: ',
};

const MAX_NOTE_LINES = 4;

/** @param incidentLines - the room for the events of the incident at which the screen stands */
export function renderFooter(model: Model, width: number, incidentLines: number): string[] {
  const { ui, theme } = model;
  const { more } = theme.symbols;
  if (ui.prompt !== null)
    return [shortenMiddle(`${PROMPT_PREFIXES[ui.prompt.kind]}${toSafeLine(ui.prompt.text)}_`, width, more)];
  if (ui.note !== null)
    return fillWrapped([{ text: ui.note, tone: 'attention' }], { width, height: MAX_NOTE_LINES }, theme);
  const incident = ui.pane === 'list' ? formatIncident(getViewContext(model)) : [];
  return [
    ...fillWrapped(incident, { width, height: incidentLines }, theme),
    theme.paint(
      'dim',
      truncate(ui.pane === 'list' ? formatListKeys(model, width) : formatPaneKeys(model), width, more),
    ),
  ];
}

function formatPaneKeys(model: Model): string {
  const { pane, inspection } = model.ui;
  const host = { ...NO_TARGET, service: '', director: inspection?.host ?? null, facts: [] };
  return ['Esc back', 'arrows scroll', ...(pane === 'output' ? listRowKeys(model, host) : [])].join('   ');
}

function formatListKeys(model: Model, width: number): string {
  const { ui, cluster, past } = model;
  const listing = getListing(model);
  const { filter } = getListSettings(ui);
  const found = [
    listing.count === 0 ? '0' : `${getSelectedIndex(model, listing) + 1}/${listing.count}`,
    ...(filter === '' ? [] : [`/${toSafeLine(filter)}`]),
    ...(ui.marks.size > 0 ? [`${ui.marks.size} marked`] : []),
    ...(ui.at === null
      ? []
      : [`${formatAge(getClusterTime(cluster) - ui.at)} ago${past?.at === ui.at ? '' : ', loading'}`]),
  ];
  const view = getView(ui.place.view);
  const operations = model.isReadonly ? [] : (view.operationHints ?? ['D drain', 'M maintain']);
  const time = ui.at === null ? ['[ last incident'] : ['Esc now', '[ ] incidents', 'arrows 10s'];
  const causes = [...time, 'l log', 'x doctor', 'd details'];
  // The last hints are the first to be left out. Keys that work in only one view are the hardest to guess.
  const keys =
    view.operationHints === undefined || ui.at !== null ? [...causes, ...operations] : [...operations, ...causes];
  keys.push('/ filter', '< > sort', 'Tab director', 'Enter open', ...(view === servicesView ? ['o panels'] : []));
  const line = (): string => [...found, '? help', ...keys, 'q quit'].join('  ');
  while (keys.length > 0 && getTextWidth(line()) > width) keys.pop();
  return line();
}
