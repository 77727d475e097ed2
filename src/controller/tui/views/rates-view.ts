/**
 * View 2 of `lvsctl top`: traffic rates as in `ipvsadm -Ln --rate`, with a sparkline (a small inline chart) of recent
 * values.
 */
import { formatEndpoint } from '../../../model/address.ts';
import {
  buildTableRows,
  formatPerspective,
  getRowKey,
  getRowTrend,
  SERVING_DIRECTOR,
  type TableRow,
} from '../data/ipvs-rows.ts';
import { renderSparkline } from '../layout/charts.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { getIpvsRowDetails } from './ipvs-row-details.ts';
import { createRateColumn, formatServiceTitle } from './services-view.ts';
import { getEmptyMessage, type TopView, type ViewContext } from './view-interface.ts';

export const ratesView: TopView = {
  name: 'rates',
  description: 'connections, packets and bytes per second, like ipvsadm -Ln --rate',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: getIpvsRowDetails,
  drillDownView: 'realservers',
};

function buildTable(context: ViewContext): TableDefinition<TableRow> {
  const { cluster, perspective, symbols } = context;
  // There is no room to show five rate columns for each director. So even if the operator has chosen to see all
  // directors side by side, this view shows only the director that serves each service.
  const source = formatPerspective(cluster, perspective < cluster.directors.length ? perspective : SERVING_DIRECTOR);
  return {
    columns: [
      {
        title: '  -> RemoteAddress:Port',
        text: (row) =>
          row.kind === 'service'
            ? formatServiceTitle(row)
            : `  -> ${formatEndpoint(row.destination.address, row.destination.port)}`,
      },
      createRateColumn('CPS', 'connections'),
      createRateColumn('InPPS', 'inPackets', 3),
      createRateColumn('OutPPS', 'outPackets', 4),
      createRateColumn('InBPS', 'inBytes'),
      createRateColumn('OutBPS', 'outBytes'),
      {
        title: 'CPS trend',
        dropOrder: 2,
        text: (row) => renderSparkline([...getRowTrend(row)], symbols),
        value: (row) => getRowTrend(row).at(-1) ?? 0,
      },
      {
        title: 'Realserver',
        dropOrder: 5,
        text: (row) => (row.kind === 'service' ? '' : (row.destination.name ?? 'unknown')),
      },
    ],
    rows: buildTableRows(context),
    getKey: getRowKey,
    hasTotals: true,
    isChild: ({ kind }) => kind === 'destination',
    caption: `Prot LocalAddress:Port   (counters: ${source}; rates per second)`,
    empty: getEmptyMessage(cluster, 'no director has a service in its IPVS table'),
  };
}
