/**
 * Runs inside User-Mode Linux: opens and closes real connections, then expires those of some VIPs. Prints one RESULT
 * line.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { systemClosedConnections } from '../../../src/agent/kernel/expire-closed-connections.ts';
import { openIpvs } from '../../../src/agent/kernel/netlink-ipvs.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import type { Address } from '../../../src/model/address.ts';

const ip = (text: string): Address => text as Address;
const VIPS = ['10.9.9.100', '10.9.9.101', '[fd77::100]'] as const;
const SYNC_GROUP = { id: 7, group: ip('224.0.0.81'), port: 8848 };

/** Counts the IPVS connection entries per VIP, written as in /proc/net/ip_vs_conn. */
function countConnections(): Record<string, number> {
  const lines = readFileSync('/proc/net/ip_vs_conn', 'latin1').split('\n');
  const listeners = lines.filter((line) => line.startsWith('TCP')).map((line) => line.split(/\s+/)[3] ?? '');
  return Object.fromEntries(
    [...Map.groupBy(listeners, (listener) => listener)].map(([listener, all]) => [listener, all.length]),
  );
}

execFileSync('/bin/sh', [
  '-ec',
  `modprobe ip_vs; modprobe dummy
ip link add dummy0 type dummy; ip link set dummy0 up multicast on
ip address add 10.9.9.1/24 dev dummy0; ip address add fd77::1/64 dev dummy0 nodad
ip address add 10.9.9.100/32 dev dummy0; ip address add 10.9.9.101/32 dev dummy0; ip address add fd77::100/128 dev dummy0 nodad
for vip in ${VIPS.slice(0, 2).join(' ')}; do ipvsadm -A -t $vip:80 -s rr; ipvsadm -a -t $vip:80 -r 10.9.9.1:80 -g; done
ipvsadm -A -t [fd77::100]:80 -s rr; ipvsadm -a -t [fd77::100]:80 -r [fd77::1]:80 -g`,
]);
const ipvs = openIpvs(loadRawio());
// The same settings as on a director. With such a small maxlen, the kernel rejects long sync messages.
await ipvs.startDaemon({ ...SYNC_GROUP, interface: 'dummy0', maxlen: 64, ttl: 1, role: 'backup' });
const server = createServer((_, answer) => answer.end('here'));
await new Promise<void>((resolve) => server.listen(80, '::', resolve));
const EXTRA_CONNECTIONS = 40;
for (const vip of [...VIPS, ...VIPS, ...Array.from({ length: EXTRA_CONNECTIONS }, () => VIPS[0])]) {
  const answer = await fetch(`http://${vip}/`, { headers: { connection: 'close' } });
  await answer.text();
}
const before = countConnections();
const syncTarget = { ...SYNC_GROUP, device: 'dummy0', address: ip('10.9.9.1') };
await systemClosedConnections.expire([ip('10.9.9.100'), ip('fd77::100')], syncTarget);
console.log(`RESULT ${JSON.stringify({ before, after: countConnections() })}`);
ipvs.close();
server.close();
process.exit(0);
