/** Converts a director's load to Prometheus metrics. Does no I/O. */

import { getTableFill } from './director-load.ts';
import type { DirectorLoad } from './load-state.ts';
import { gauge } from './metric-tables.ts';
import type { MetricFamily } from './prometheus-format.ts';

// biome-ignore format: a table
const GAUGES: readonly (readonly [name: string, help: string, read: (load: DirectorLoad) => number | null | undefined])[] = [
  ['lvs_director_cpu_ratio', 'Share of the last five seconds in which the CPU cores of the director were busy.', ({ cpu }) => cpu?.busy],
  ['lvs_director_busiest_core_ratio', 'Share of the last five seconds in which the busiest CPU core was busy. One core often handles all packets of an interface.', ({ cpu }) => cpu?.busiestCore],
  ['lvs_connection_table_entries', 'Number of entries in the IPVS connection table.', ({ connections }) => connections.entries],
  ['lvs_connection_table_fill_ratio', 'How full the hash table of the IPVS connections is. It is 1 at eight entries per bucket, above which lookups get slow.', (load) => getTableFill(load).connections],
  ['lvs_conntrack_entries', 'Number of entries in the conntrack table. Absent if connection tracking is not loaded.', ({ conntrack }) => conntrack?.entries],
  ['lvs_conntrack_fill_ratio', 'How full the conntrack table is. At 1, the kernel drops the packets of new connections.', (load) => getTableFill(load).conntrack],
];

export function buildLoadFamilies(load: DirectorLoad | undefined): MetricFamily[] {
  const drops = (load?.drops ?? []).map((own) => ({
    labels: { cause: own.cause, interface: own.interface ?? '' },
    value: own.total,
  }));
  return [
    ...GAUGES.map(([name, help, read]) => {
      const value = load && read(load);
      return gauge(name, help, value == null ? [] : [{ labels: {}, value }]);
    }),
    {
      type: 'counter',
      name: 'lvs_director_dropped_packets_total',
      help: 'Number of packets that the director has dropped, by cause: receive, send, queue, backlog or conntrack. Drops by firewall rules do not count.',
      samples: drops,
    },
  ];
}
