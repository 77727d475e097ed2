/**
 * Finds a peer's MAC addresses and marks its packets with the real nftables. Runs in its own network namespace, and
 * creates a second one for the peer and a client.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { MarkRule } from '../../../src/agent/kernel/firewall.ts';
import { createMacResolver } from '../../../src/agent/kernel/neighbours.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import type { Address } from '../../../src/model/address.ts';
import { waitUntil } from '../../wait.ts';
import { ip, printResult } from './namespace.ts';

const other = spawn('unshare', ['--net', 'sh', '-c', 'echo ready; exec sleep 60']);
await once(other.stdout, 'data');
const inOther = (script: string) => execFileSync('nsenter', ['-t', String(other.pid), '-n', 'bash', '-ec', script]);

ip('link set lo up');
ip(`link add eth1 type veth peer name eth1 address 02:00:00:00:00:0b netns ${other.pid}`);
ip('addr add 10.1.1.12/24 dev eth1');
ip('addr add fd01::12/64 dev eth1 nodad');
ip('addr add 10.1.1.100/32 dev lo');
ip('link set eth1 up');
inOther('ip addr add 10.1.1.11/24 dev eth1; ip addr add fd01::11/64 dev eth1 nodad; ip link set eth1 up');

const resolveMacs = createMacResolver(loadRawio());
const addresses = ['10.1.1.11', 'fd01::11', '10.1.1.13', '10.9.9.9'] as Address[];
let macs = await resolveMacs(addresses);
// IPv6 needs a moment after the link has come up.
for (let attempt = 0; attempt < 30 && macs.size < 2; attempt++) macs = await resolveMacs(addresses);

const rule = { address: '10.1.1.100' as Address, protocol: 'udp', port: 53, mark: 7 } as const;
const rules: MarkRule[] = [
  { ...rule, sourceMac: '02:00:00:00:00:0b' },
  { ...rule, port: 0, inputDevice: 'tunl0' },
  { ...rule, address: 'fd01::100' as Address, protocol: 'tcp', port: 0, sourceMac: '02:00:00:00:00:0b' },
];
const firewall = openFirewall();
const error = (await firewall.apply(rules))?.message ?? null;

execFileSync('nft', ['-f', '-'], {
  input: `table inet count {
  chain input {
    type filter hook input priority 0;
    udp dport 53 meta mark 7 counter
    udp dport 53 meta mark 0 counter
  }
}`,
});
const readCounts = () =>
  [...String(execFileSync('nft', ['list', 'table', 'inet', 'count'])).matchAll(/packets (\d+)/g)].map(([, count]) =>
    Number(count),
  );
const SEND = 'echo x >/dev/udp/10.1.1.100/53';
inOther(`${SEND}; ${SEND}`);
await waitUntil("the peer's datagrams arrive", () => readCounts().reduce((a, b) => a + b) === 2);
inOther(`ip link set eth1 address 02:00:00:00:00:fe; ${SEND}`);
await waitUntil("the client's datagram arrives", () => readCounts().reduce((a, b) => a + b) === 3);

const [marked, unmarked] = readCounts();
printResult({ macs: Object.fromEntries(macs), error, isReadBack: await firewall.hasExactly(rules), marked, unmarked });
other.kill();
