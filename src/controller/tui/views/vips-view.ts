/** View 0 of `lvsctl top`: the VIPs of every director, each with its trackers and its notify commands. */

import type { TrackerState } from '../../../model/status/agent-state.ts';
import { formatVips } from '../../../model/status/announcements.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import {
  describeDenial,
  describeLateEnd,
  describeProgress,
  describeUnknownAnswer,
  listCommandsOf,
} from '../../../model/status/notify-commands.ts';
import type { NotifyState } from '../../../model/status/notify-state.ts';
import { buildAnnouncementRows, formatLabel, labelAnnouncement } from '../data/announcement-rows.ts';
import { getStaleAge, hasNoServices } from '../data/live-cluster-state.ts';
import { type Cell, createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { getEmptyMessage, NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';
import { formatTransitions } from './vrrp-transitions.ts';
import { getVrrpStateCell } from './vrrp-view.ts';

interface Item {
  /** For example `VIP 192.0.2.100` or `script nginx`. */
  readonly item: string;
  readonly state: Omit<Cell, 'span'>;
  readonly detail: string;
}

interface Row extends Item {
  /** The VRRP instance or the announcement. */
  readonly name: string;
  readonly isInstance: boolean;
  readonly director: string;
}

export const vipsView: TopView = {
  name: 'vips',
  description: 'VIPs on each director, with their trackers and notify commands',
  isListed: hasNoServices,
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = findRow(context, key);
    if (row === undefined) return null;
    const { name, isInstance, director, item, state, detail } = row;
    const facts = Object.entries({ Name: name, Director: director, Item: item, State: state.text, Detail: detail });
    return { ...NO_TARGET, instance: isInstance ? name : null, director, facts };
  },
  annex: (context, key) => {
    const row = findRow(context, key);
    return row?.isInstance ? [`Last transitions of ${row.name} (UTC)`, ...formatTransitions(context, row.name)] : [];
  },
  operationHints: ['F failover'],
  drillDownView: 'events',
};

function getKey({ name, isInstance, director, item }: Row): string {
  return `${name} ${isInstance} ${director} ${item}`;
}

function findRow(context: ViewContext, key: string): Row | undefined {
  return buildRows(context).find((row) => getKey(row) === key);
}

function buildTable(context: ViewContext): TableDefinition<Row> {
  return {
    columns: [
      { title: 'Name', text: ({ name }) => name },
      { title: 'Director', text: ({ director }) => director },
      { title: 'Item', text: ({ item }) => item },
      { title: 'State', text: ({ state }) => state.text, tone: ({ state }) => state.tone },
      { title: 'Detail', dropOrder: 1, isWide: true, text: ({ detail }) => detail },
    ],
    rows: buildRows(context),
    getKey,
    caption: 'VIPs, trackers and commands',
    empty: getEmptyMessage(context.cluster, 'no VIPs reported yet'),
  };
}

function buildRows(context: ViewContext): Row[] {
  const { cluster, nowMs, everyMs, symbols, scope } = context;
  const ofInstances = cluster.directors.flatMap((director) => {
    const { state } = director;
    const isStale = getStaleAge(director, nowMs, everyMs) !== null || state?.vrrp.alive === false;
    return (state?.vrrp.instances ?? []).flatMap(({ name, vips, cause, waitingFor, trackers, state: role }) => {
      const detail = waitingFor === null || role === 'FAULT' ? cause : `waiting for ${waitingFor}`;
      const own = { item: `VIP ${formatVips(vips)}`, state: getVrrpStateCell(role, isStale, symbols), detail };
      const commands =
        state === null ? [] : listCommandsOf(state, [name]).map((one) => describeCommands(one, state.at));
      const items = [own, ...markStale([...trackers.map(describeTracker), ...commands], isStale)];
      return items.map((item) => ({ ...item, name, isInstance: true, director: director.name }));
    });
  });
  const ofAnnouncements = buildAnnouncementRows(context).flatMap((row) => {
    const [{ name, director, own, isStale }, label] = [row, labelAnnouncement(row)];
    const state = { text: formatLabel(label, symbols), tone: label.tone };
    const first = { item: `VIP ${formatVips(own?.vips ?? [])}`, state, detail: own?.reason ?? '' };
    const items = [first, ...markStale((own?.trackers ?? []).map(describeTracker), isStale)];
    return items.map((item) => ({ ...item, name, isInstance: false, director: director.name }));
  });
  const shown = [...ofInstances, ...ofAnnouncements].filter(({ name }) => scope === null || scope === name);
  return [...Map.groupBy(shown, ({ name }) => name).values()].flat();
}

function markStale(items: readonly Item[], isStale: boolean): readonly Item[] {
  return isStale ? items.map((own) => ({ ...own, state: { text: `${own.state.text}?`, tone: 'attention' } })) : items;
}

function describeTracker({ kind, name, state, isDown, weight, onFail, role, error }: TrackerState): Item {
  if (role && isDown)
    return { item: `${kind} ${name}`, state: { text: 'no role', tone: 'plain' }, detail: error ?? '' };
  const effect = weight === 0 ? `on failure: ${role ? 'BACKUP' : onFail ? 'hand over' : 'FAULT'}` : `weight ${weight}`;
  const [text, tone] =
    state === 'unknown' ? [state, 'attention' as const] : isDown ? ['down', 'bad' as const] : ['up', 'good' as const];
  return { item: `${kind} ${name}`, state: { text, tone }, detail: (isDown && error) || effect };
}

function describeCommands(own: NotifyState, nowMs: number): Item {
  const item = own.kind === 'group' ? `commands of ${own.name}` : 'commands';
  const failure = own.failures.map(({ command, problem }) => `${command}: ${problem}`)[0] ?? describeDenial(own);
  const [doubt, progress] = [describeLateEnd(own) ?? describeUnknownAnswer(own), describeProgress(own, nowMs)];
  if (failure !== undefined) return { item, state: { text: 'failed', tone: 'bad' }, detail: failure };
  if (doubt !== undefined) return { item, state: { text: 'in doubt', tone: 'attention' }, detail: doubt };
  if (progress !== undefined) return { item, state: { text: own.progress, tone: 'attention' }, detail: progress };
  const confirmed = own.confirmation && `confirmed ${formatAge(Math.max(0, nowMs - own.confirmation.at))} ago`;
  return {
    item,
    state: { text: 'ok', tone: 'good' },
    detail: confirmed ?? `nothing has failed since it became ${own.role}`,
  };
}
