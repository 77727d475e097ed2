/** Overflows the netlink socket with unread events. The loss must be reported, and later events must arrive. */
import { execFileSync } from 'node:child_process';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { openAddresses } from '../../../src/agent/kernel/rtnetlink-addresses.ts';
import { waitUntil } from '../../wait.ts';
import { ip, printResult } from './namespace.ts';

const COUNT = 8000;
const addresses = openAddresses(loadRawio());
let [lost, received] = [0, 0];
let [lastAddress, mtu] = ['', 0];
ip('link add v0 type veth peer name v1');
addresses.watch({
  onLink: () => {
    received += 1;
  },
  onAddress: (address) => {
    lastAddress = address.address;
  },
  onLost: () => {
    lost += 1;
    // Reread the state, as a real consumer does. No event may be lost from here on.
    mtu = addresses.links().find(({ name }) => name === 'v0')?.mtu ?? 0;
  },
});
const batch = Array.from({ length: COUNT }, (_, index) => `link set v0 mtu ${1300 + (index % 100)}\n`).join('');
// A synchronous call blocks the event loop while the kernel sends the events.
execFileSync('ip', ['-batch', '-'], { input: batch });
await waitUntil('the loss is reported', () => lost > 0);
ip('address add 192.0.2.1/32 dev v0');
await waitUntil('a later event arrives', () => lastAddress === '192.0.2.1');
addresses.close();
printResult({ lost, hasMissedSome: received < COUNT, mtu });
