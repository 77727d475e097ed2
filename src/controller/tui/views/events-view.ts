/** View 6 of `lvsctl top`: the events of all directors, newest first. */
import type { ClusterEvent } from '../data/cluster-events.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import type { Symbols } from '../layout/theme.ts';
import { formatDateTime, formatEventTime } from '../layout/value-format.ts';
import { getEmptyMessage, NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

export const eventsView: TopView = {
  name: 'events',
  description: "the directors' events, newest first",
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: ({ cluster, symbols }, key) => {
    const event = cluster.events.find((candidate) => getEventKey(candidate) === key);
    if (event === undefined) return null;
    const { at, director, directors, level, kind, message, fields } = event;
    const more = Object.entries(fields).map(([name, value]): [string, string] => [name, String(value)]);
    const facts: [string, string][] = [
      ['Time', `${formatDateTime(at)} UTC`],
      ['Director', directors.join(', ')],
      ['Level', level],
      ['Kind', kind],
      ['Message', formatEventMessage(message, symbols)],
      ...more,
    ];
    const [realserver, service] = [fields['realserver'], fields['service']].map((names) =>
      typeof names === 'string' && !names.includes(',') ? names : null,
    );
    return { ...NO_TARGET, director, ...(realserver && { realserver, service: service ?? null }), facts };
  },
  annex: ({ cluster, symbols }, key) => {
    const event = cluster.events.findLast((candidate) => getEventKey(candidate) === key);
    return event === undefined ? [] : ['Selected event', formatEventMessage(event.message, symbols)];
  },
  drillDownView: null,
};

/**
 * Replaces the Unicode arrows in an event message with the arrow symbol of the theme. Agents always write a Unicode
 * arrow, but an ASCII terminal cannot display it.
 */
export function formatEventMessage(message: string, symbols: Symbols): string {
  return message.replaceAll('→', symbols.to);
}

export function formatDirectors({ directors }: ClusterEvent): string {
  return directors.length > 3 ? `${directors[0]}+${directors.length - 1}` : directors.join(',');
}

function getEventKey({ director, seq, at }: ClusterEvent): string {
  return `${director} ${seq} ${at}`;
}

function buildTable({ cluster, scope, symbols }: ViewContext): TableDefinition<ClusterEvent> {
  const now = getClusterTime(cluster);
  const isInScope = ({ message, fields, directors }: ClusterEvent): boolean =>
    scope === null || directors.includes(scope) || message.includes(scope) || Object.values(fields).includes(scope);
  return {
    columns: [
      { title: 'Time (UTC)', text: ({ at }) => formatEventTime(at, now), value: ({ at }) => at },
      { title: 'Director', text: formatDirectors },
      {
        title: 'Level',
        dropOrder: 2,
        text: ({ level }) => level,
        tone: ({ level }) => (level === 'error' ? 'bad' : level === 'warning' ? 'attention' : 'plain'),
      },
      { title: 'Kind', dropOrder: 1, text: ({ kind }) => kind },
      { title: 'Message', isWide: true, keepsEnd: true, text: ({ message }) => formatEventMessage(message, symbols) },
    ],
    rows: cluster.events.filter(isInScope).toReversed(),
    getKey: getEventKey,
    caption: scope === null ? 'Events' : `Events about ${scope}   (Esc: all)`,
    empty: getEmptyMessage(cluster, 'no events since the agents started'),
  };
}
