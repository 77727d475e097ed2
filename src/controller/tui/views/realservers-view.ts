/**
 * View 3 of `lvsctl top`: every health check of every realserver, with one row for each director that runs the check.
 */

import type { CheckState } from '../../../model/status/agent-state.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { findChecks, findDrain, getRealserverHealth, markStale } from '../data/health-labels.ts';
import { SERVING_DIRECTOR } from '../data/ipvs-rows.ts';
import { getStaleAge, type LiveDirector } from '../data/live-cluster-state.ts';
import { keepsHistory } from '../data/timeline.ts';
import { type Column, createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatCount, formatDateTime, formatLatency, formatPercent } from '../layout/value-format.ts';
import { getEmptyMessage, NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

interface Row {
  readonly key: string;
  readonly director: LiveDirector;
  readonly service: string;
  readonly realserver: string;
  /** The health check, or null if the realserver has none. */
  readonly check: CheckState | null;
  /** The number of the realserver's entries in this director's connection table. */
  readonly left: number;
  readonly weight: number | null;
}

export const realserversView: TopView = {
  name: 'realservers',
  shortName: 'reals',
  description: 'health checks (status, loss, latency, last error) and remaining connections of each realserver',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return null;
    const { service, realserver } = row;
    const facts: [string, string][] = [['Realserver', realserver], ['Service', service], ...describeCheck(row)];
    return { ...NO_TARGET, service, realserver, facts };
  },
  annex: (context, key) => {
    const check = findCheck(context, key);
    return check?.lastError ? [`Last error of ${check.realserver}`, check.lastError] : [];
  },
  drillDownView: 'connections',
};

/** This runs for each key press, so it builds no rows. */
function findCheck({ cluster }: ViewContext, key: string): CheckState | undefined {
  const director = cluster.directors.find(({ name }) => key.startsWith(`${name} `));
  return director?.state?.checks.find((check) => check.lastError !== null && getKey(director, check, check) === key);
}

function getKey(
  { name }: LiveDirector,
  { service, realserver }: Pick<Row, 'service' | 'realserver'>,
  check: CheckState | null,
): string {
  return `${name} ${service} ${realserver} ${check?.check ?? ''}${check?.port ?? ''}`;
}

function describeCheck({ director, check }: Row): [string, string][] {
  if (check === null) return [['Check', 'none']];
  const { verdict, since, lastError, latencyMs, loss, usualLatencyMs = null, worstLatencyMs = null } = check;
  return [
    ['Checked by', director.name],
    ['Check', check.check],
    ['Status', `${verdict} since ${formatDateTime(since)} UTC`],
    ['Latency', latencyMs === null ? 'no response yet' : `${latencyMs.toFixed(1)} ms`],
    [
      'Last 5-10 min',
      keepsHistory(director)
        ? `loss ${formatLoss(loss)}, usual latency ${formatLatency(usualLatencyMs)}, worst ${formatLatency(worstLatencyMs)}`
        : 'this agent is too old to report loss and latencies',
    ],
    ['Last error', lastError ?? 'none'],
  ];
}

function buildTable(context: ViewContext): TableDefinition<Row> {
  const rows = buildRows(context);
  const at = ({ director }: Row): number => director.state?.at ?? 0;
  return {
    columns: [
      { title: 'Realserver', text: ({ realserver }) => realserver },
      { title: 'Service', text: ({ service }) => service },
      { title: 'Director', dropOrder: 1, text: ({ director }) => director.name },
      {
        title: 'Health',
        text: (row) => getRowHealth(row, context).word,
        tone: (row) => getRowHealth(row, context).tone,
      },
      {
        title: 'For',
        dropOrder: 5,
        align: 'right',
        text: (row) => (row.check === null ? '-' : formatAge(at(row) - row.check.since)),
        value: (row) => (row.check === null ? 0 : at(row) - row.check.since),
      },
      {
        title: 'Loss',
        dropOrder: 3,
        align: 'right',
        text: ({ check }) => formatLoss(check?.loss),
        value: ({ check }) => check?.loss ?? 0,
        tone: ({ check }) => (check?.loss ? 'attention' : 'plain'),
      },
      // An older agent reports only the last latency.
      createLatencyColumn('Latency', (check) => check.usualLatencyMs ?? check.latencyMs),
      createLatencyColumn('Worst', (check) => check.worstLatencyMs ?? null),
      {
        title: 'Weight',
        dropOrder: 6,
        align: 'right',
        text: ({ weight }) => (weight === null ? '-' : String(weight)),
        value: ({ weight }) => weight ?? 0,
      },
      { title: 'Conns', align: 'right', text: (row) => formatConnections(row), value: ({ left }) => left },
      { title: 'Check', dropOrder: 7, text: ({ check }) => check?.check ?? '' },
      {
        title: 'Last error',
        dropOrder: 4,
        isWide: true,
        keepsEnd: true,
        text: ({ check }) => check?.lastError ?? '',
        tone: ({ check }) => (check?.verdict === 'down' ? 'bad' : 'dim'),
      },
    ],
    rows,
    getKey: ({ key }) => key,
    caption: context.scope === null ? 'Realserver checks' : `Checks of ${context.scope}   (Esc: all)`,
    empty: getEmptyMessage(context.cluster, 'no realservers'),
  };
}

function formatLoss(loss: number | undefined): string {
  return loss === undefined ? '-' : formatPercent(loss);
}

function createLatencyColumn(title: string, read: (check: CheckState) => number | null): Column<Row> {
  return {
    title,
    dropOrder: 3,
    align: 'right',
    text: ({ check }) => formatLatency(check && read(check)),
    value: ({ check }) => (check && read(check)) ?? 0,
  };
}

function getRowHealth({ director, service, realserver, check }: Row, { symbols, nowMs, everyMs }: ViewContext) {
  const overall = getRealserverHealth(director.state, { service, realserver }, symbols);
  if (overall.word === '') return { ...overall, word: 'unchecked' };
  const health =
    check?.verdict === 'up' && overall.tone === 'bad'
      ? { word: `${symbols.master} up`, tone: 'good' as const }
      : overall;
  return getStaleAge(director, nowMs, everyMs) === null ? health : markStale(health, symbols);
}

/**
 * Formats the connection count. For a drained realserver the text is like `12 left`, and the drain is complete when the
 * count reaches 0.
 */
function formatConnections({ director, service, realserver, left }: Row): string {
  const isDrained = director.state !== null && findDrain(director.state, service, realserver) !== undefined;
  return isDrained ? `${formatCount(left)} left` : formatCount(left);
}

function buildRows({ cluster: { directors }, perspective, scope }: ViewContext): Row[] {
  const shown =
    directors[perspective] === undefined || perspective === SERVING_DIRECTOR ? directors : [directors[perspective]];
  return shown.flatMap((director) => {
    const { state } = director;
    if (state === null) return [];
    const totals = sumByRealserver(state.ipvs.services);
    const buildRow = ({ service, realserver }: Pick<Row, 'service' | 'realserver'>, check: CheckState | null): Row => {
      const found = totals.get(`${service} ${realserver}`);
      const key = getKey(director, { service, realserver }, check);
      return { key, director, service, realserver, check, left: found?.left ?? 0, weight: found?.weight ?? null };
    };
    const unchecked = [...totals.values()].filter(
      (candidate) => findChecks(state, candidate.service, candidate.realserver).length === 0,
    );
    const rows = [
      ...state.checks.map((check) => buildRow(check, check)),
      ...unchecked.map((item) => buildRow(item, null)),
    ];
    return rows.filter(({ service, realserver }) => scope === null || scope === service || scope === realserver);
  });
}

function sumByRealserver(services: NonNullable<LiveDirector['state']>['ipvs']['services']) {
  const totals = new Map<string, { service: string; realserver: string; left: number; weight: number }>();
  for (const { name, destinations } of services)
    for (const destination of destinations) {
      if (name === null || destination.name === null) continue;
      const before = totals.get(`${name} ${destination.name}`) ?? { left: 0, weight: 0 };
      const left = before.left + destination.active + destination.inactive + destination.persistent;
      totals.set(`${name} ${destination.name}`, {
        service: name,
        realserver: destination.name,
        left,
        weight: Math.max(before.weight, destination.weight),
      });
    }
  return totals;
}
