/**
 * View 5 of `lvsctl top`: the clients, sorted by their number of connections. The data is fetched only while the view
 * is open, because collecting the data is expensive for a director.
 */

import { formatEndpoint } from '../../../model/address.ts';
import { collectBlocks, findCoveringBlock } from '../../../model/status/blocks.ts';
import type { ConnectionGroup } from '../../../model/status/connection-report.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { hasAnnouncements } from '../data/announcement-rows.ts';
import { SERVING_DIRECTOR } from '../data/ipvs-rows.ts';
import { describeOverride, listOverrideSources, listOverrides, type Override } from '../data/overrides.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatCount } from '../layout/value-format.ts';
import { NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

interface Row extends ConnectionGroup {
  readonly key: string;
  readonly director: string;
}

export const connectionsView: TopView = {
  name: 'connections',
  shortName: 'conns',
  description: 'connection counts and states per client; fetched while this view is open',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return null;
    const states = Object.entries(row.states).map(([state, count]): [string, string] => [state, String(count)]);
    const override = createBlockLookup(context)(row.client);
    const facts: [string, string][] = [
      ['Client', row.client],
      ['Listener', `${row.protocol} ${row.listener}`],
      ['Realserver', row.realserver],
      ['Director', row.director],
      ...(override === undefined ? [] : [['Block', describeOverride(override)] as [string, string]]),
      ...states,
    ];
    return { ...NO_TARGET, director: row.director, client: row.client, override, facts };
  },
  annex: ({ cluster }) => [
    'Overrides (press 8 to list or remove them)',
    ...listOverrides(cluster).map(describeOverride),
  ],
  operationHints: ['B block', 'U unblock'],
  drillDownView: null,
};

function createBlockLookup({ cluster }: ViewContext): (client: string) => Override | undefined {
  const overrides = listOverrides(cluster).filter(({ kind }) => kind === 'block');
  const byTarget = new Map(overrides.map((override) => [override.target, override]));
  const networks = collectBlocks(listOverrideSources(cluster)).filter(({ network }) => network.includes('/'));
  return (client) => byTarget.get(client) ?? byTarget.get(findCoveringBlock(networks, client)?.network ?? '');
}

function formatBlock(block: Override | undefined): string {
  if (block === undefined) return '';
  return block.leftMs === null ? 'yes' : `for ${formatAge(block.leftMs)}`;
}

function buildRows({ connections, cluster, perspective, scope }: ViewContext): Row[] {
  const { directors } = cluster;
  const only = directors[perspective]?.name;
  const addresses = scope === null ? null : findEndpoints(scope, directors);
  const rows = [...(connections?.reports ?? [])]
    .filter(([director]) => only === undefined || only === director)
    .flatMap(([director, { groups }]) =>
      groups.map((group) => {
        const { protocol, client, listener, realserver } = group;
        return { ...group, director, key: [director, protocol, client, listener, realserver].join(' ') };
      }),
    )
    .filter(({ realserver, listener }) => addresses === null || addresses.has(realserver) || addresses.has(listener));
  const isShared = hasAnnouncements(cluster) && directors.some(({ state }) => state?.sync?.hears);
  return isShared && perspective === SERVING_DIRECTOR ? withoutCopies(rows) : rows;
}

/** Every director has a copy of every connection, so the largest group stands for all. */
function withoutCopies(rows: readonly Row[]): Row[] {
  const largest = new Map<string, Row>();
  for (const row of rows) {
    const key = row.key.slice(row.director.length);
    if (row.connections > (largest.get(key)?.connections ?? 0)) largest.set(key, { ...row, key });
  }
  return [...largest.values()];
}

/** Returns the `address:port` endpoints of the realserver or service with this name. */
function findEndpoints(name: string, directors: ViewContext['cluster']['directors']): Set<string> {
  const services = directors.flatMap(({ state }) => state?.ipvs.services ?? []);
  const found = services.flatMap((service) => [
    ...(service.name === name ? [service] : []),
    ...service.destinations.filter((destination) => destination.name === name),
  ]);
  return new Set(found.map(({ address, port }) => formatEndpoint(address, port)));
}

function buildTable(context: ViewContext): TableDefinition<Row> {
  const { connections, scope } = context;
  const reports = [...(connections?.reports ?? [])];
  const totals = reports.map(([director, { read, isWhole, states }]) => {
    const topStates = Object.entries(states)
      .toSorted(([, a], [, b]) => b - a)
      .slice(0, 3);
    return `${director}: ${isWhole ? '' : 'more than '}${read} (${topStates.map(([state, count]) => `${state} ${count}`).join(', ') || 'none'})`;
  });
  const findBlock = createBlockLookup(context);
  const errors = [...(connections?.errors ?? [])].map(([director, why]) => `${director}: ${why}`);
  return {
    columns: [
      { title: 'Client', text: ({ client }) => client },
      {
        title: 'Conns',
        align: 'right',
        text: ({ connections: count }) => formatCount(count),
        value: ({ connections: count }) => count,
      },
      { title: 'Blocked', text: ({ client }) => formatBlock(findBlock(client)), tone: () => 'attention' },
      { title: 'Prot', dropOrder: 4, text: ({ protocol }) => protocol.toUpperCase() },
      { title: 'Listener', dropOrder: 2, text: ({ listener }) => listener },
      { title: 'Realserver', text: ({ realserver }) => realserver },
      { title: 'Director', dropOrder: 3, text: ({ director }) => director },
      {
        title: 'States',
        dropOrder: 1,
        isWide: true,
        text: ({ states }) =>
          Object.entries(states)
            .map(([state, count]) => `${state} ${count}`)
            .join(', '),
      },
    ],
    rows: buildRows(context),
    getKey: ({ key }) => key,
    caption: [scope === null ? 'Connections' : `Connections of ${scope} (Esc: all)`, ...totals, ...errors].join('   '),
    empty: connections === null ? 'loading connections from the directors' : 'no connections',
  };
}
