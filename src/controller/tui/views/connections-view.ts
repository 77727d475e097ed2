/**
 * View 5 of `lvsctl top`: the clients, sorted by their number of connections. The data is fetched only while the view
 * is open, because collecting the data is expensive for a director.
 */
import { formatEndpoint } from '../../../model/address.ts';
import type { ConnectionGroup } from '../../../model/status/connection-report.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatCount } from '../layout/value-format.ts';
import { NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

interface Row extends ConnectionGroup {
  readonly key: string;
  readonly director: string;
}

export const connectionsView: TopView = {
  name: 'connections',
  description: 'connection counts and states per client; fetched while this view is open',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return null;
    const states = Object.entries(row.states).map(([state, count]): [string, string] => [state, String(count)]);
    const facts: [string, string][] = [
      ['Client', row.client],
      ['Listener', `${row.protocol} ${row.listener}`],
      ['Realserver', row.realserver],
      ['Director', row.director],
      ...states,
    ];
    return { ...NO_TARGET, director: row.director, facts };
  },
  drillDownView: null,
};

function buildRows({ connections, cluster: { directors }, perspective, scope }: ViewContext): Row[] {
  const only = directors[perspective]?.name;
  const addresses = scope === null ? null : findEndpoints(scope, directors);
  return [...(connections?.reports ?? [])]
    .filter(([director]) => only === undefined || only === director)
    .flatMap(([director, { groups }]) =>
      groups.map((group) => {
        const { protocol, client, listener, realserver } = group;
        return { ...group, director, key: [director, protocol, client, listener, realserver].join(' ') };
      }),
    )
    .filter(({ realserver, listener }) => addresses === null || addresses.has(realserver) || addresses.has(listener));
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
