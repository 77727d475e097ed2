/**
 * View 4 of `lvsctl top`: every VRRP instance on every director, with its state, the cause of that state, and its
 * advertisement counters.
 */

import type { InstanceState } from '../../../model/status/agent-state.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { explainServing, splitReason } from '../../../model/status/serving-reasons.ts';
import { describePriorityAdjustments } from '../../../model/status/vrrp-tracker-status.ts';
import { hasAnnouncements } from '../data/announcement-rows.ts';
import { getStaleAge, type LiveDirector } from '../data/live-cluster-state.ts';
import { type Cell, createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import type { Symbols } from '../layout/theme.ts';
import { formatDateTime } from '../layout/value-format.ts';
import { getEmptyMessage, NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';
import { formatTransitions } from './vrrp-transitions.ts';

interface Row {
  readonly key: string;
  readonly name: string;
  readonly director: LiveDirector;
  readonly instance: InstanceState | undefined;
}

export const vrrpView: TopView = {
  name: 'vrrp',
  description: 'VRRP instances: state and cause, priority, advertisements, timer lag, last transitions',
  isListed: (cluster) =>
    !hasAnnouncements(cluster) || cluster.directors.some(({ state }) => state?.vrrp.instances.length),
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return null;
    const transitions = formatTransitions(context, row.name).map((line): [string, string] => ['Transition', line]);
    return {
      ...NO_TARGET,
      instance: row.name,
      director: row.director.name,
      facts: [...describeInstance(row), ...transitions],
    };
  },
  annex: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return [];
    const reasons = context.cluster.directors.flatMap(({ state }) => (state && explainServing(state, row.name)) ?? []);
    const caption = `${reasons.length > 0 ? 'States and last' : 'Last'} transitions of ${row.name} (UTC)`;
    return [caption, ...reasons.flatMap(splitReason), ...formatTransitions(context, row.name)];
  },
  operationHints: ['F failover'],
  drillDownView: 'events',
};

function buildTable(context: ViewContext): TableDefinition<Row> {
  const at = ({ director }: Row): number => director.state?.at ?? 0;
  const getTimerLag = ({ director }: Row): number => director.state?.vrrp.latenessMs.worst ?? 0;
  const since = (row: Row): number => (row.instance === undefined ? 0 : at(row) - row.instance.since);
  return {
    columns: [
      { title: 'Instance', text: ({ name }) => name },
      {
        title: 'VRID',
        dropOrder: 5,
        align: 'right',
        text: ({ instance }) => String(instance?.vrid ?? ''),
        value: ({ instance }) => instance?.vrid ?? 0,
      },
      { title: 'Director', text: ({ director }) => director.name },
      { title: 'State', text: (row) => getRowState(row, context).text, tone: (row) => getRowState(row, context).tone },
      {
        title: 'Prio',
        align: 'right',
        text: ({ instance }) => String(instance?.priority ?? ''),
        value: ({ instance }) => instance?.priority ?? 0,
      },
      {
        title: 'For',
        align: 'right',
        text: (row) => (row.instance === undefined ? '' : formatAge(since(row))),
        value: since,
      },
      {
        title: 'Sent',
        dropOrder: 3,
        align: 'right',
        text: ({ instance }) => String(instance?.advertsSent ?? ''),
        value: ({ instance }) => instance?.advertsSent ?? 0,
      },
      {
        title: 'Received',
        dropOrder: 3,
        align: 'right',
        text: ({ instance }) => String(instance?.advertsReceived ?? ''),
        value: ({ instance }) => instance?.advertsReceived ?? 0,
      },
      {
        title: 'Lag',
        dropOrder: 4,
        align: 'right',
        text: (row) => (row.instance === undefined ? '' : `${getTimerLag(row).toFixed(1)}ms`),
        value: getTimerLag,
      },
      {
        title: 'VIPs',
        dropOrder: 2,
        text: ({ instance }) => (instance?.state === 'MASTER' ? instance.vips.join(' ') : ''),
      },
      { title: 'Cause', dropOrder: 1, isWide: true, keepsEnd: true, text: ({ instance }) => formatCause(instance) },
    ],
    rows: buildRows(context),
    getKey: ({ key }) => key,
    caption: 'VRRP instances',
    empty: getEmptyMessage(context.cluster, 'no VRRP instances reported yet'),
  };
}

/**
 * Returns the table cell for a VRRP state: a symbol, the state name and a colour. If the director's data is stale, the
 * state is shown with question marks.
 */
export function getVrrpStateCell(state: string | undefined, isStale: boolean, symbols: Symbols): Omit<Cell, 'span'> {
  if (state === undefined) return { text: `${symbols.unknown} unknown`, tone: 'attention' };
  const mark = state === 'MASTER' ? symbols.master : state === 'BACKUP' ? symbols.backup : symbols.fault;
  if (isStale) return { text: `${symbols.unknown} ${state}?`, tone: 'attention' };
  return { text: `${mark} ${state}`, tone: state === 'MASTER' ? 'good' : state === 'BACKUP' ? 'plain' : 'bad' };
}

function getRowState({ director, instance }: Row, { nowMs, everyMs, symbols }: ViewContext): Omit<Cell, 'span'> {
  if (director.foreign !== undefined) return { text: director.foreign.program, tone: 'attention' };
  if (director.state !== null && instance === undefined) return { text: 'not a member', tone: 'dim' };
  const shown = getVrrpStateCell(instance?.state, getStaleAge(director, nowMs, everyMs) !== null, symbols);
  return instance?.handingOver === undefined ? shown : { ...shown, text: `${shown.text} (handing over)` };
}

function formatCause(instance: InstanceState | undefined): string {
  if (instance === undefined) return '';
  const isWaiting = instance.waitingFor !== null && instance.state !== 'FAULT';
  return [
    isWaiting ? `waiting for ${instance.waitingFor}` : instance.cause,
    ...describePriorityAdjustments(instance.trackers),
  ].join('; ');
}

function buildRows({ cluster: { directors }, scope }: ViewContext): Row[] {
  const names = new Set(directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []));
  return [...names]
    .filter((name) => scope === null || scope === name)
    .flatMap((name) =>
      directors.map((director) => ({
        key: `${name} ${director.name}`,
        name,
        director,
        instance: director.state?.vrrp.instances.find((instance) => instance.name === name),
      })),
    );
}

function describeInstance({ name, director, instance }: Row): [string, string][] {
  if (instance === undefined)
    return [
      ['Instance', name],
      ['Director', `${director.name} does not report this instance`],
    ];
  const { lastAdvert, dropped, trackers } = instance;
  const reason = director.state && explainServing(director.state, name);
  const droppedCounts = Object.entries(dropped).map(([reason, count]) => `${count} ${reason}`);
  return [
    ['Instance', `${name}, VRID ${instance.vrid}, VRRP version ${instance.version}, on ${instance.interface}`],
    ['Director', director.name],
    [
      'State',
      `${instance.state} since ${formatDateTime(instance.since)} UTC, ${instance.transitions} transitions since start`,
    ],
    ['Cause', instance.cause],
    ...(reason ? [['Why', reason] as [string, string]] : []),
    ['Priority', `${instance.priority}, configured ${instance.basePriority}`],
    ...trackers.map((tracker): [string, string] => [
      'Tracks',
      `${tracker.kind} ${tracker.name}: ${tracker.state}${tracker.weight === 0 ? '' : `, weight ${tracker.weight}`}`,
    ]),
    ['VIPs', instance.vips.join(' ')],
    [
      'Advertisements',
      `every ${instance.advertIntervalMs} ms; ${instance.advertsSent} sent, ${instance.advertsReceived} received`,
    ],
    [
      'Last received',
      lastAdvert == null
        ? 'none'
        : `${lastAdvert.source}, priority ${lastAdvert.priority}, ${formatDateTime(lastAdvert.at)} UTC`,
    ],
    ['Dropped', droppedCounts.length === 0 ? 'none' : droppedCounts.join(', ')],
    ['Timer lag', `worst ${director.state?.vrrp.latenessMs.worst.toFixed(1)} ms`],
  ];
}
