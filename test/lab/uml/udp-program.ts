/**
 * Runs inside User-Mode Linux: sends datagrams from one source port, before and after their realserver is removed.
 * Prints one RESULT line.
 */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { readFileSync, writeFileSync } from 'node:fs';
import { openIpvs } from '../../../src/agent/kernel/netlink-ipvs.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import type { Address } from '../../../src/model/address.ts';
import type { DestinationId, ServiceId } from '../../../src/model/table/ipvs.ts';
import { buildIpvsDestination } from '../../agent/wire/ipvs-builders.ts';

const VIP = '10.9.9.100';
const PORT = 9;
const EXPIRY = '/proc/sys/net/ipv4/vs/expire_nodest_conn';
const id: ServiceId = { kind: 'address', protocol: 'udp', address: VIP as Address, port: PORT };

execFileSync('/bin/sh', [
  '-ec',
  `modprobe ip_vs; modprobe dummy
ip link add dummy0 type dummy; ip link set dummy0 up
for last in 1 2 100; do ip address add 10.9.9.$last/32 dev dummy0; done
ipvsadm -A -u ${VIP}:${PORT} -s rr
for last in 1 2; do ipvsadm -a -u ${VIP}:${PORT} -r 10.9.9.$last:${PORT} -g; done`,
]);
const ipvs = openIpvs(loadRawio());
const client = createSocket('udp4');
await new Promise<void>((resolve) => client.bind(5009, '10.9.9.1', resolve));

/**
 * Sends a datagram and returns the realserver of the only UDP entry, written as in /proc/net/ip_vs_conn, or undefined
 * if there is none.
 */
async function sendDatagram(): Promise<string | undefined> {
  await new Promise((resolve) => client.send('x', PORT, VIP, resolve));
  const lines = readFileSync('/proc/net/ip_vs_conn', 'latin1').split('\n');
  return lines.find((line) => line.startsWith('UDP'))?.split(/\s+/)[5];
}

const first = await sendDatagram();
const dead: DestinationId = { address: `10.9.9.${first?.endsWith('1') ? 1 : 2}` as Address, port: PORT };
await ipvs.apply([{ op: 'set-destination', id, destination: buildIpvsDestination(dead.address, PORT, { weight: 0 }) }]);
const atWeight0 = await sendDatagram();
writeFileSync(EXPIRY, '1');
await ipvs.apply([{ op: 'delete-destination', id, destination: dead }]);
writeFileSync(EXPIRY, '0');
// The kernel expires the entry asynchronously.
let deleted = await sendDatagram();
for (let tries = 0; tries < 50 && deleted === first; tries++) {
  await new Promise((resolve) => setTimeout(resolve, 20));
  deleted = await sendDatagram();
}
const leavesWhenDeleted = deleted !== undefined && deleted !== first;
console.log(`RESULT ${JSON.stringify({ staysAtWeight0: atWeight0 === first, leavesWhenDeleted })}`);
ipvs.close();
client.close();
process.exit(0);
