/** Diagnostic rules for the tables, disks and interfaces of the hosts. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { FindingCode } from '../../../model/finding-table.ts';
import { FULL_ENTRIES_PER_BUCKET, NEARLY_FULL } from '../../../model/status/director-load.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type HostsEvidence, type ReadHost, toSubject } from './diagnostic-data.ts';

export function diagnoseVitals({ config, hosts }: HostsEvidence): Finding[] {
  return [...hosts.flatMap((host) => [...diagnoseHost(host, config)]), ...diagnoseMtu(hosts)];
}

/** A file system counts as full if less than 1% and less than this amount is free. */
const MIN_FREE = { KiB: 20_480, inodes: 100 } as const;

function* diagnoseHost(own: ReadHost, { sync }: Config): Generator<Finding> {
  const { host, wanted, read } = own;
  if (read === null) return;
  const found = (code: FindingCode, message: string, evidence: string, ...fixes: string[]): Finding =>
    createFinding(code, { ...toSubject(own), evidence }, message, fixes);
  const { tracked, disks, interfaces, udpDrops } = read.vitals;
  // A realserver tracks connections too if it has containers or a stateful firewall. A maximum of 0 means no limit.
  if (tracked?.most && tracked.count > tracked.most * NEARLY_FULL)
    yield found(
      'host.conntrack_full',
      `the conntrack table on ${host} is nearly full`,
      `nf_conntrack_count is ${tracked.count} of ${tracked.most}`,
      `ssh ${host} sysctl -w net.netfilter.nf_conntrack_max=${tracked.most * 2}`,
      `to keep it after a reboot, add nf_conntrack to a file in /etc/modules-load.d and set the value in the sysctl map of ${host} in the topology`,
    );
  for (const { folder, mountPoint, unit, total, free } of disks)
    if (free < Math.min(MIN_FREE[unit], total / 100))
      yield found(
        'host.disk_full',
        `the disk of ${host} is full (${mountPoint}), so the agent cannot store drains or a new configuration`,
        `${free} of ${total} ${unit} are free for ${folder}`,
        `ssh ${host} du -x -h -d 2 ${unit === 'inodes' ? '--inodes ' : ''}${quote(mountPoint)}   # then free some space`,
      );
  if (wanted.director === null) return;
  for (const [name] of Object.entries(interfaces).filter(([, { largeReceive }]) => largeReceive))
    yield found(
      'host.lro_on',
      `${name} on ${host} merges incoming packets (LRO), which makes them too large to forward`,
      'ethtool -k: large-receive-offload is on',
      `ssh ${host} ethtool -K ${name} lro off`,
      `to keep it after a reboot, turn LRO off in the network configuration of ${host}`,
    );
  const { bits } = read.facts.connectionTable;
  const destinations = read.facts.agent?.state?.ipvs.services.flatMap((service) => service.destinations) ?? [];
  const entries = destinations.reduce((sum, item) => sum + item.active + item.inactive + item.persistent, 0);
  if (bits !== null && entries >= FULL_ENTRIES_PER_BUCKET * 2 ** bits)
    yield found(
      'host.hash_table_size',
      `the IPVS connection hash table on ${host} is too small: ${entries} entries in ${2 ** bits} buckets`,
      'conn_tab_bits and the IPVS connection counters',
      'increase ipvs.connection_table_bits, apply, and reboot the directors one at a time',
    );
  if (udpDrops?.[sync.port])
    yield found(
      'host.sync_drops',
      `${host} has dropped ${udpDrops[sync.port]} connection sync messages since its sync daemon started, so it may not know all connections`,
      `the drops of UDP port ${sync.port} in /proc/net/udp`,
      'if the number keeps growing, give the director more CPU, or raise ipvs.sysctl.sync_refresh_period in the topology',
    );
}

function diagnoseMtu(hosts: readonly ReadHost[]): Finding[] {
  const found = hosts.flatMap((own) =>
    (own.read?.facts.network.addresses ?? [])
      .filter(({ prefixLength, device }) => prefixLength < 32 && device !== 'lo')
      .map(({ address, prefixLength, device }) => {
        const network = `${address.split('.', Math.floor(prefixLength / 8)).join('.')}/${prefixLength}`;
        return { own, network, device, mtu: own.read?.vitals.interfaces[device]?.mtu ?? 0 };
      }),
  );
  return [...Map.groupBy(found, ({ network }) => network)].flatMap(([network, all]) => {
    const largestMtu = Math.max(...all.map(({ mtu }) => mtu));
    const small = all.find(({ mtu }) => mtu > 0 && mtu < largestMtu);
    if (small === undefined) return [];
    const evidence = `the MTU of ${small.device} is ${small.mtu}, but other hosts use ${largestMtu}`;
    const message = `${small.own.host} has a smaller MTU than other hosts on ${network}`;
    // A larger MTU than the switch supports would make SSH hang, so the fix is never a command.
    const fix = `set the MTU that the switch supports in the network configuration of every host on ${network}`;
    return createFinding('host.small_mtu', { ...toSubject(small.own), evidence }, message, [fix]);
  });
}
