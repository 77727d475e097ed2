/** The panel with the last check error and the checks of the selected realserver or service. Does no I/O. */
import type { CheckState } from '../../../model/status/agent-state.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { findChecks, type HealthLabel, markStale } from '../data/health-labels.ts';
import type { TableRow } from '../data/ipvs-rows.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { type Panel, renderSegments, renderWrapped, type Segment } from '../layout/panel.ts';
import { formatEventTime, formatLatency, formatPercent } from '../layout/value-format.ts';
import { getEmptyMessage } from '../views/view-interface.ts';
import type { PanelContext } from './panel-context.ts';

interface Result {
  readonly director: string;
  readonly check: CheckState;
  readonly ageMs: number;
  readonly isStale: boolean;
}

export function buildCheckPanel(context: PanelContext): Panel {
  const { selected, area, theme, cluster } = context;
  const say = (text: string): string[] => [renderSegments([{ text, tone: 'dim' }], area.width, theme)];
  if (selected === undefined) return { title: 'Checks', lines: say(getEmptyMessage(cluster, 'no row is selected')) };
  const name = selected.kind === 'service' ? selected.shown.service.name : selected.destination.name;
  if (name === null) return { title: 'Checks', lines: say('this entry is not in the topology') };
  const title = `Checks of ${name}`;
  const results = listResults(selected);
  if (results.length === 0) return { title, lines: say('no health check is configured') };
  const errors = listErrors(results, selected, context).slice(0, area.height);
  const ordered = results.toSorted((a, b) => Number(a.check.verdict === 'up') - Number(b.check.verdict === 'up'));
  const lines = [
    ...errors.flatMap((error) => renderWrapped(error, area.width, theme)),
    ...ordered
      .slice(0, area.height)
      .map((result) => renderSegments(formatResult(result, selected, context), area.width, theme)),
  ];
  const isDown = results.some(({ check }) => check.verdict === 'down');
  return { title, tone: isDown ? 'bad' : 'dim', lines, ...(lines.length > area.height && { note: 'Enter for all' }) };
}

function listResults(row: TableRow): Result[] {
  return row.all.flatMap((entry) => {
    const state = entry?.director.state;
    if (entry === undefined || state == null) return [];
    const { name } = entry.service;
    // A failed realserver may have left the IPVS table, so the checks of a service are not found through its entries.
    const checks =
      row.kind === 'service'
        ? state.checks.filter(({ service }) => service === name)
        : findChecks(state, name, row.destination.name, row.destination.port);
    const { director, isStale } = entry;
    return checks.map((check) => ({ director: director.name, check, ageMs: state.at - check.since, isStale }));
  });
}

/** An agent forgets an error when the check passes again, so an earlier error is taken from the events. */
function listErrors(results: readonly Result[], row: TableRow, { cluster, symbols }: PanelContext): Segment[] {
  const failing = results.filter(({ check }) => check.lastError !== null && !check.role);
  const errors = [...Map.groupBy(failing, ({ check }) => `${check.realserver}: ${check.lastError}`)].map(
    ([text, same]): Segment =>
      same.some(({ check }) => check.verdict === 'down')
        ? { text: `${symbols.fault} ${text}`, tone: 'bad' }
        : { text: `${symbols.alarm} ${text}`, tone: 'attention' },
  );
  if (errors.length > 0) return errors;
  const event = cluster.events.findLast((candidate) => isCheckFailure(candidate, row));
  if (event !== undefined) {
    const error = 'error' in event.fields ? `${event.fields['realserver']}: ${event.fields['error']}` : event.message;
    return [{ text: `last error at ${formatEventTime(event.at, getClusterTime(cluster))}, ${error}`, tone: 'plain' }];
  }
  const isKnown = results.some(({ isStale }) => !isStale);
  return [isKnown ? { text: 'no recent check error', tone: 'dim' } : { text: 'no current data', tone: 'attention' }];
}

/** A probe that several realservers or services share lists all their names in one event. */
function isCheckFailure({ kind, level, fields }: AgentEvent, row: TableRow): boolean {
  if (kind !== 'check' || level !== 'warning' || fields['realserver'] === undefined) return false;
  const names = (field: string, name: string | null): boolean =>
    String(fields[field])
      .split(',')
      .includes(name ?? '');
  return (
    (row.kind === 'service' || names('realserver', row.destination.name)) && names('service', row.shown.service.name)
  );
}

function formatResult({ director, check, ageMs, isStale }: Result, row: TableRow, context: PanelContext): Segment[] {
  const { symbols, area } = context;
  const labels: Readonly<Record<string, HealthLabel>> = {
    up: { word: `${symbols.master} up`, tone: 'good' },
    down: { word: `${symbols.fault} down`, tone: 'bad' },
    'no-role': { word: `${symbols.backup} no role`, tone: 'plain' },
  };
  const label = labels[check.verdict] ?? { word: `${symbols.unknown} unknown`, tone: 'attention' };
  const { word, tone } = isStale ? markStale(label, symbols) : label;
  const latency = check.verdict === 'up' ? check.latencyMs : null;
  return [
    { text: row.kind === 'service' ? `${check.realserver} from ${director}` : `from ${director}`, tone: 'plain' },
    { text: word.padEnd('? down?'.length), tone },
    { text: formatAge(ageMs).padStart(6), tone: 'plain' },
    { text: formatLatency(latency).padStart(6), tone: 'plain' },
    { text: check.loss && area.width >= 50 ? `${formatPercent(check.loss)} loss` : '', tone: 'attention' },
    { text: area.width >= 50 ? check.check : '', tone: 'dim' },
  ];
}
