/** View 1: the table as `ipvsadm -Ln` prints it, people know it by heart; with names and health beside it. */
import type { DestinationState } from '../../../model/status/agent-state.ts';
import { FORWARD, serviceLine } from '../../../model/status/status-tables.ts';
import { doubted, healthOf, serviceHealth } from '../data/health.ts';
import {
  type DestinationRow,
  destinationAt,
  endpointText,
  perspectiveText,
  rowKey,
  type TableRow,
  tableRows,
} from '../data/ipvs-rows.ts';
import { type Column, listingOf, type Sheet } from '../layout/listing.ts';
import { countText } from '../layout/value-format.ts';
import { tableSubject } from './ipvs-row-details.ts';
import { emptyText, type Seen, type View } from './view.ts';

type Count = 'weight' | 'active' | 'inactive';

const SPARE: Readonly<Record<Count, number>> = { weight: 0, active: 1, inactive: 3 };

export const servicesView: View = {
  name: 'services',
  about: 'virtual services and their realservers, as ipvsadm -Ln shows them',
  list: (seen, look) => listingOf(sheetOf(seen), look),
  subject: tableSubject,
  below: 'realservers',
};

function sheetOf(seen: Seen): Sheet<TableRow> {
  const { cluster, perspective, sign } = seen;
  const isBeside = perspective >= cluster.directors.length && cluster.directors.length > 1;
  return {
    columns: [
      {
        title: '  -> RemoteAddress:Port',
        text: (row) => (row.kind === 'service' ? '' : `  -> ${endpointText(row.destination)}`),
      },
      { title: 'Forward', spare: 5, text: (row) => (row.kind === 'service' ? '' : FORWARD[row.destination.forward]) },
      ...(isBeside ? cluster.directors.flatMap((one, index) => countColumns(index, one.name)) : countColumns(null, '')),
      {
        title: 'Realserver',
        spare: 4,
        text: (row) => (row.kind === 'service' ? '' : (row.destination.name ?? 'unknown')),
      },
      {
        title: 'Health',
        spare: isBeside ? 2 : 0,
        text: (row) => healthAt(row, sign).word,
        tone: (row) => healthAt(row, sign).tone,
      },
    ],
    rows: tableRows(seen),
    keyOf: rowKey,
    isSummed: true,
    isBelow: ({ kind }) => kind === 'destination',
    title: (row) => (row.kind === 'service' ? { text: titleOf(row), columns: 2 } : null),
    caption: `Prot LocalAddress:Port Scheduler Flags   (figures ${perspectiveText(cluster, perspective)})`,
    empty: emptyText(cluster, 'no director has a service in its IPVS table'),
  };
}

export function titleOf({ shown: { service } }: TableRow): string {
  return `${serviceLine(service)}${service.name === null ? '  not of this topology' : `  ${service.name}`}`;
}

export function healthAt(row: TableRow, sign: Seen['sign']) {
  const { director, service, isOld } = row.shown;
  const health =
    row.kind === 'service'
      ? serviceHealth(director.state, service, sign)
      : healthOf(director.state, { service: service.name, realserver: row.destination.name }, sign);
  return isOld ? doubted(health, sign) : health;
}

/** @param director - its place; null: whose figures are shown */
function countColumns(director: number | null, name: string): Column<TableRow>[] {
  const of = (row: DestinationRow): DestinationState | undefined =>
    director === null ? row.destination : destinationAt(row.all[director], row);
  const sum = (row: TableRow, count: Count): number => {
    if (row.kind === 'destination') return of(row)?.[count] ?? 0;
    const placed = director === null ? row.shown : row.all[director];
    return placed?.service.destinations.reduce((all, one) => all + one[count], 0) ?? 0;
  };
  const column = (title: string, count: Count): Column<TableRow> => ({
    title: name === '' ? title : `${name}:${title}`,
    align: 'right',
    spare: SPARE[count],
    text: (row) => {
      if (row.kind === 'service') return count === 'weight' ? '' : countText(sum(row, count));
      const found = of(row)?.[count];
      return found === undefined ? '-' : countText(found);
    },
    value: (row) => sum(row, count),
    tone: (row) =>
      row.kind === 'service' ? 'dim' : count === 'weight' && sum(row, count) === 0 ? 'attention' : 'plain',
  });
  const short = name === '' ? ['Weight', 'ActiveConn', 'InActConn'] : ['Weight', 'Active', 'InAct'];
  return [column(short[0] ?? '', 'weight'), column(short[1] ?? '', 'active'), column(short[2] ?? '', 'inactive')];
}
