/** View 8 of `lvsctl top`: the blocked clients, manual weights and drains, with the time that each has left. */

import { formatAge } from '../../../model/status/format-age.ts';
import { listOverrides, type Override } from '../data/overrides.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatDateTime } from '../layout/value-format.ts';
import { getEmptyMessage, NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

export const overridesView: TopView = {
  name: 'overrides',
  description: 'blocked clients, manual weights and drains, with their remaining time',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: ({ cluster }, key) => {
    const override = listOverrides(cluster).find((candidate) => getKey(candidate) === key);
    if (override === undefined) return null;
    const { kind, target, service, since, owner, reason, directors } = override;
    const facts: [string, string][] = [
      ['Override', formatKind(override)],
      [kind === 'block' ? 'Client' : 'Realserver', target],
      ['Service', service ?? 'all'],
      ['Since', `${formatDateTime(since)} UTC`],
      ['Ends', formatEnd(override)],
      ['Directors', directors.join(', ')],
      ['By', owner],
      ['Reason', reason ?? 'none given'],
    ];
    return { ...NO_TARGET, service, realserver: kind === 'block' ? null : target, override, facts };
  },
  operationHints: ['U remove'],
  drillDownView: null,
};

function getKey({ kind, target, service }: Override): string {
  return `${kind} ${target} ${service}`;
}

function formatKind({ kind, weight }: Override): string {
  return kind === 'weight' ? `weight ${weight}` : kind;
}

function formatEnd({ leftMs }: Override): string {
  return leftMs === null ? 'when removed' : `in ${formatAge(leftMs)}`;
}

function buildTable({ cluster }: ViewContext): TableDefinition<Override> {
  const isEverywhere = ({ directors }: Override): boolean => directors.length === cluster.directors.length;
  return {
    columns: [
      { title: 'Override', text: formatKind },
      { title: 'Target', text: ({ target }) => target },
      { title: 'Service', dropOrder: 1, text: ({ service }) => service ?? 'all' },
      { title: 'Ends', text: formatEnd, value: ({ leftMs }) => leftMs ?? Number.MAX_SAFE_INTEGER },
      {
        title: 'Directors',
        dropOrder: 2,
        text: (row) => (isEverywhere(row) ? 'all' : `only ${row.directors.join(', ')}`),
        tone: (row) => (isEverywhere(row) ? 'plain' : 'attention'),
      },
      { title: 'By', dropOrder: 4, text: ({ owner }) => owner },
      { title: 'Reason', dropOrder: 3, isWide: true, text: ({ reason }) => reason ?? '' },
    ],
    rows: listOverrides(cluster),
    getKey,
    caption: 'Blocked clients, manual weights and drains',
    empty: getEmptyMessage(cluster, 'no blocks, manual weights or drains'),
  };
}
