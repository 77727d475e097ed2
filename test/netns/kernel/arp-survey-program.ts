/** Prints which hosts answer ARP for a VIP. Each macvlan stands for a host, because Linux answers on every interface. */
import { writeFileSync } from 'node:fs';
import { createArpSurvey } from '../../../src/agent/kernel/arp-survey.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { ip, listOpenSockets, printResult } from './namespace.ts';

const setArpIgnore = (device, value) => writeFileSync(`/proc/sys/net/ipv4/conf/${device}/arp_ignore`, value);
for (const device of ['all', 'default']) setArpIgnore(device, '0');
ip('link add eth0 type veth peer name switch');
ip('link add lb1 link switch address 02:00:00:00:00:01 type macvlan');
ip('link add web link switch address 02:00:00:00:00:02 type macvlan');
setArpIgnore('switch', '8');
for (const device of ['lo', 'eth0', 'switch', 'lb1', 'web']) ip(`link set ${device} up`);
ip('address add 10.0.0.100/32 dev lb1');
for (const [index, device] of ['eth0', 'web'].entries()) ip(`address add 10.0.0.${index + 1}/32 dev ${device}`);

const survey = createArpSurvey(loadRawio());
const ask = (devices) =>
  survey(
    devices.flatMap((device) => ['10.0.0.100', '10.0.0.101'].map((address) => ({ interface: device, address }))),
  ).then(
    (answers) => answers.map(({ address, mac }) => `${address} ${mac}`).sort(),
    ({ message }) => message,
  );
const socketsBefore = listOpenSockets().length;
const unsuppressed = await ask(['eth0']);
setArpIgnore('web', '1');
printResult({
  unsuppressed,
  suppressed: await ask(['eth0', 'lo']),
  missing: await ask(['eth0', 'eth9']),
  leakedSockets: listOpenSockets().length - socketsBefore,
});
process.exit();
