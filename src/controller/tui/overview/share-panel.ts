/** The panel that compares each realserver's share of the traffic with its share of the weight. Does no I/O. */

import { formatEndpoint } from '../../../model/address.ts';
import type { DestinationState, ServiceState } from '../../../model/status/agent-state.ts';
import { findShareGroup } from '../../../model/status/share-notes.ts';
import type { DestinationRow, DirectorService, TableRow } from '../data/ipvs-rows.ts';
import { renderMeter } from '../layout/charts.ts';
import { type Panel, renderSegments } from '../layout/panel.ts';
import { fitToWidth, getTextWidth, toSafeLine } from '../layout/text-width.ts';
import type { Symbols, Tone } from '../layout/theme.ts';
import { formatServiceTitle, getRowHealth } from '../views/services-view.ts';
import { getEmptyMessage } from '../views/view-interface.ts';
import type { PanelContext } from './panel-context.ts';

/** The width of ` 100% of 100%`. */
const FIGURES_WIDTH = 13;

export function buildSharePanel(context: PanelContext): Panel {
  const { rows, selected, area, theme, cluster } = context;
  const { full, mark } = theme.symbols.meter;
  const legend = `${full} traffic ${mark} weight`;
  if (selected === undefined) {
    const text = getEmptyMessage(cluster, 'no service is selected');
    return { title: 'Share', lines: [renderSegments([{ text, tone: 'dim' }], area.width, theme)] };
  }
  const { service } = selected.shown;
  if (rows.length <= area.height && rows.length > service.destinations.length + 1)
    return { title: 'Share', note: legend, lines: renderRows(rows, context) };
  const own = rows.filter((row) => row.kind === 'destination' && row.shown === selected.shown);
  const from = Math.max(0, Math.min(own.indexOf(selected) - Math.floor(area.height / 2), own.length - area.height));
  const shown = own.slice(from, from + area.height);
  return {
    title: `Share of ${service.name ?? formatEndpoint(service.address, service.port)}`,
    note: shown.length < own.length ? `${from + 1}-${from + shown.length} of ${own.length}` : legend,
    lines: renderRows(shown, context),
  };
}

function renderRows(rows: readonly TableRow[], context: PanelContext): string[] {
  const { area, theme } = context;
  const longest = Math.max(...rows.map((row) => (row.kind === 'service' ? 0 : getTextWidth(getLabel(row)))));
  const labelWidth = Math.min(longest, Math.floor(area.width / 3));
  return rows.map((row) =>
    row.kind === 'service'
      ? renderSegments([{ text: formatServiceTitle(row), tone: 'dim' }], area.width, theme)
      : renderShare(row, labelWidth, context),
  );
}

function renderShare(row: DestinationRow, labelWidth: number, { area, theme, selected }: PanelContext): string {
  const { symbols, paint } = theme;
  const { service, isStale } = row.shown;
  const weigh = createWeigher(row.shown);
  const value = isStale ? null : getTrafficShare(service, row.destination);
  const target = isStale ? null : (getShare(service, row.destination, weigh) ?? 0);
  const { word, tone } = getRowHealth(row, symbols);
  const meter = renderMeter(
    { value, target, scale: getScale(service, weigh), tone: tone === 'dim' ? 'plain' : tone },
    area.width - labelWidth - FIGURES_WIDTH - 3,
    theme,
  );
  const format = (share: number | null): string =>
    (share === null ? (isStale ? symbols.unknown : '-') : `${Math.round(share * 100)}%`).padStart(4);
  const label = fitToWidth(getLabel(row), labelWidth, symbols.more);
  return [
    paint(tone, getHealthMark(word, tone, symbols)),
    paint(row === selected ? 'head' : 'plain', label),
    meter,
    format(value),
    paint('dim', `of ${format(target)}`),
  ].join(' ');
}

/** With `shares`, a weight counts only within its group. */
function createWeigher({ director: { state }, service }: DirectorService): (destination: DestinationState) => number {
  if (!state?.shares?.some((own) => own.service === service.name)) return ({ weight }) => weight;
  const findGroup = ({ name }: DestinationState) => findShareGroup(state, service.name, name);
  const groups = [...Map.groupBy(service.destinations, findGroup)];
  const totals = new Map(
    groups.map(([group, members]) => [group, members.reduce((sum, { weight }) => sum + weight, 0)]),
  );
  if (totals.get(undefined)) return ({ weight }) => weight;
  return (own) => own.weight && (own.weight * (findGroup(own)?.percent ?? 0)) / (totals.get(findGroup(own)) ?? 1);
}

function getLabel({ destination, shown }: DestinationRow): string {
  const { name, address, port } = destination;
  if (name === null) return formatEndpoint(address, port);
  const hasSeveralPorts = shown.service.destinations.some((other) => other !== destination && other.name === name);
  return toSafeLine(hasSeveralPorts ? `${name}:${port}` : name);
}

/** Returns the symbol with which a health label starts. A drained realserver is marked like a BACKUP: it stands by. */
function getHealthMark(word: string, tone: Tone, symbols: Symbols): string {
  const mark = [symbols.master, symbols.backup, symbols.fault, symbols.unknown].find((symbol) =>
    word.startsWith(symbol),
  );
  return mark ?? (tone === 'attention' ? symbols.backup : ' ');
}

/**
 * Returns the share of new connections, which is what a scheduler distributes. A service with only long-lived
 * connections has none, so its active connections are compared.
 */
function getTrafficShare(service: ServiceState, destination: DestinationState): number | null {
  return (
    getShare(service, destination, ({ rates }) => rates?.connections ?? 0) ??
    getShare(service, destination, ({ active }) => active)
  );
}

/** Returns the share that fills a bar. With many realservers, a scale of 100 % would make all bars too short. */
function getScale(service: ServiceState, weigh: (destination: DestinationState) => number): number {
  const findLargest = (measure: (destination: DestinationState) => number): number => {
    const values = service.destinations.map(measure);
    return Math.max(...values) / values.reduce((sum, value) => sum + value, 0) || 0;
  };
  const traffic = findLargest(({ rates }) => rates?.connections ?? 0) || findLargest(({ active }) => active);
  return Math.min(1, Math.max(2 * findLargest(weigh), traffic)) || 1;
}

/** Returns null if the total is 0. */
function getShare(
  { destinations }: ServiceState,
  destination: DestinationState,
  measure: (destination: DestinationState) => number,
): number | null {
  const total = destinations.reduce((sum, other) => sum + measure(other), 0);
  return total > 0 ? measure(destination) / total : null;
}
