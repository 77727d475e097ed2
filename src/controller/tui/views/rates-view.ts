/** View 2: what `ipvsadm -Ln --rate` shows, with the last while of it. */
import {
  type Counter,
  endpointText,
  perspectiveText,
  rateOf,
  rowKey,
  SERVING,
  type TableRow,
  tableRows,
  trendIn,
} from '../data/ipvs-rows.ts';
import { sparkline } from '../data/rate-history.ts';
import { type Column, listingOf, type Sheet } from '../layout/listing.ts';
import { rateText } from '../layout/value-format.ts';
import { tableSubject } from './ipvs-row-details.ts';
import { titleOf } from './services-view.ts';
import { emptyText, type Seen, type View } from './view.ts';

export const ratesView: View = {
  name: 'rates',
  about: 'connections, packets and bytes a second, as ipvsadm -Ln --rate shows them',
  list: (seen, look) => listingOf(sheetOf(seen), look),
  subject: tableSubject,
  below: 'realservers',
};

function sheetOf(seen: Seen): Sheet<TableRow> {
  const { cluster, perspective, sign } = seen;
  // five rates a director have no room side by side
  const whose = perspectiveText(cluster, perspective < cluster.directors.length ? perspective : SERVING);
  return {
    columns: [
      {
        title: '  -> RemoteAddress:Port',
        text: (row) => (row.kind === 'service' ? titleOf(row) : `  -> ${endpointText(row.destination)}`),
      },
      rateColumn('CPS', 'connections'),
      rateColumn('InPPS', 'inPackets', 3),
      rateColumn('OutPPS', 'outPackets', 4),
      rateColumn('InBPS', 'inBytes'),
      rateColumn('OutBPS', 'outBytes'),
      {
        title: 'CPS, lately',
        spare: 2,
        text: (row) => sparkline(trendIn(row), sign.bars),
        value: (row) => trendIn(row).at(-1) ?? 0,
      },
      {
        title: 'Realserver',
        spare: 5,
        text: (row) => (row.kind === 'service' ? '' : (row.destination.name ?? 'unknown')),
      },
    ],
    rows: tableRows(seen),
    keyOf: rowKey,
    isSummed: true,
    isBelow: ({ kind }) => kind === 'destination',
    caption: `Prot LocalAddress:Port   (figures ${whose}; bytes and packets a second)`,
    empty: emptyText(cluster, 'no director has a service in its IPVS table'),
  };
}

function rateColumn(title: string, counter: Counter, spare = 0): Column<TableRow> {
  return {
    title,
    spare,
    align: 'right',
    text: (row) => rateText(rateOf(row, counter)),
    value: (row) => rateOf(row, counter) ?? 0,
    tone: (row) => (row.kind === 'service' ? 'strong' : rateOf(row, counter) ? 'plain' : 'dim'),
  };
}
