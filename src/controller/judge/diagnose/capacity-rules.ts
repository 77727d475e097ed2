/** The rules of `lvsctl doctor` for a host that is too small for its traffic. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { HostEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

export function diagnoseCapacity(host: HostEvidence, config: Config): Finding[] {
  return [...diagnoseConntrack(host), ...diagnoseDirector(host), ...diagnoseSyncDrops(host, config)];
}

const CONNTRACK_WARNING_FRACTION = 0.8;

/** A realserver tracks connections too if it has containers or a stateful firewall. A full table drops new ones. */
function diagnoseConntrack({ host, read }: HostEvidence): Finding[] {
  const tracked = read?.vitals.tracked;
  // An nf_conntrack_max of 0 means no limit.
  if (!tracked || tracked.most === 0 || tracked.count <= tracked.most * CONNTRACK_WARNING_FRACTION) return [];
  return [
    {
      step: 'host',
      severity: 'problem',
      host,
      service: null,
      what: `the conntrack table on ${host} is nearly full`,
      seen: `nf_conntrack_count is ${tracked.count} of ${tracked.most}`,
      mend: [
        `ssh ${host} sysctl -w net.netfilter.nf_conntrack_max=${tracked.most * 2}`,
        `to keep it after a reboot, add nf_conntrack to a file in /etc/modules-load.d and set the value in the sysctl map of ${host} in the topology`,
      ],
    },
  ];
}

function diagnoseDirector({ host, wanted, read }: HostEvidence): Finding[] {
  if (wanted.director === null || read === null) return [];
  const base = { step: 'host', severity: 'problem', host, service: null } as const;
  const lroInterfaces = Object.entries(read.vitals.interfaces).filter(([, { largeReceive }]) => largeReceive === true);
  return [
    ...lroInterfaces.map(([name]) => ({
      ...base,
      what: `${name} on ${host} merges incoming packets (LRO), which makes them too large to forward`,
      seen: 'ethtool -k: large-receive-offload is on',
      mend: [
        `ssh ${host} ethtool -K ${name} lro off`,
        `to keep it after a reboot, turn LRO off in the network configuration of ${host}`,
      ],
    })),
    ...diagnoseHashTableSize(host, read),
  ];
}

/**
 * Reports an IPVS connection hash table that is too small for the number of connections. Such a table slows down
 * forwarding, because the entries in one hash bucket are searched linearly.
 */
function diagnoseHashTableSize(host: string, { facts }: NonNullable<HostEvidence['read']>): Finding[] {
  const { bits } = facts.connectionTable;
  const destinations = facts.agent?.state?.ipvs.services.flatMap((service) => service.destinations) ?? [];
  const entries = destinations.reduce((sum, item) => sum + item.active + item.inactive + item.persistent, 0);
  if (bits === null || entries < 8 * 2 ** bits) return [];
  return [
    {
      step: 'host',
      severity: 'remark',
      host,
      service: null,
      what: `the IPVS connection hash table on ${host} is too small: ${entries} entries in ${2 ** bits} buckets`,
      seen: 'conn_tab_bits and the IPVS connection counters',
      mend: ['increase ipvs.connection_table_bits, apply, and reboot the directors one at a time'],
    },
  ];
}

/** The count is that of the receiving daemon's socket, so it covers the time since that daemon started. */
function diagnoseSyncDrops({ host, wanted, read }: HostEvidence, { sync }: Config): Finding[] {
  const drops = read?.vitals.udpDrops?.[sync.port] ?? 0;
  if (wanted.director === null || drops === 0) return [];
  return [
    {
      step: 'host',
      severity: 'remark',
      host,
      service: null,
      what: `${host} has dropped ${drops} connection sync messages since its sync daemon started, so it may not know all connections`,
      seen: `the drops of UDP port ${sync.port} in /proc/net/udp`,
      mend: [
        'if the number keeps growing, give the director more CPU, or raise ipvs.sysctl.sync_refresh_period in the topology',
      ],
    },
  ];
}
