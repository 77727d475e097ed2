/** Gives the namespace addresses in the ways that other programs hold a VIP, and prints where the agent finds them. */
import { findLocalInterfaces } from '../../../src/agent/kernel/local-addresses.ts';
import type { Address } from '../../../src/model/address.ts';
import { ip } from './namespace.ts';

ip('link set lo up');
ip('link add front type veth peer name other');
ip('link set front up');
ip('link set other up');
ip('address add 10.1.1.1/24 dev front');
ip('address add 10.1.1.100/32 dev front label front:vip');
ip('address add 10.1.1.101/32 dev lo');
ip('route add local 10.1.1.102 dev front');
ip('address add fd01::100/64 dev front nodad');
ip('route add local fd01::102 dev lo');

const present = ['10.1.1.100', '10.1.1.101', '10.1.1.102', 'fd01::100', 'fd01::102'];
const absent = ['10.1.1.103', '192.0.2.1', 'fd01::103', '2001:db8::1'];
// The kernel reports a new link as running a moment later.
const deadline = Date.now() + 5_000;
const find = () => findLocalInterfaces([...present, ...absent] as Address[]);
while (find().get('10.1.1.100' as Address) !== 'front' && Date.now() < deadline)
  await new Promise((resolve) => setTimeout(resolve, 20));
console.log(`RESULT ${JSON.stringify(Object.fromEntries(find()))}`);
