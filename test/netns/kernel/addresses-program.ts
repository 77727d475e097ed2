/** Exercises links, addresses, lifetimes and netlink events on the real kernel. Runs in its own network namespace. */
import { execFileSync } from 'node:child_process';
import type { AddressRequest } from '../../../src/agent/kernel/addresses.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { NETLINK_ROUTE } from '../../../src/agent/kernel/linux-abi.ts';
import { openIpvs } from '../../../src/agent/kernel/netlink-ipvs.ts';
import { decodeDump, NetlinkSocket } from '../../../src/agent/kernel/netlink-socket.ts';
import { createMarkRuleWatcher } from '../../../src/agent/kernel/nftables-events.ts';
import { openFrameSender } from '../../../src/agent/kernel/packet-frame-sender.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { openAddresses } from '../../../src/agent/kernel/rtnetlink-addresses.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { decodeLocalRoute, encodeLocalRouteDump, RTM_GETROUTE } from '../../../src/agent/wire/rtnetlink-route.ts';
import type { Address } from '../../../src/model/address.ts';
import { waitUntil } from '../../wait.ts';
import { ip, printResult } from './namespace.ts';

const result: Record<string, unknown> = {};
const rawio = loadRawio();
const addresses = openAddresses(rawio);
const vip: AddressRequest = {
  interface: 'v0',
  address: '10.1.1.100' as Address,
  prefixLength: 32,
  scope: 'global',
  label: 'v0:vip',
  broadcast: '10.1.1.255' as Address,
  validSeconds: 2,
};
const find = (address: string) => addresses.addresses().find((candidate) => candidate.address === address);
const events: string[] = [];

ip('link add v0 address 02:00:00:00:00:01 type veth peer name v1 address 02:00:00:00:00:02');
addresses.watch({
  onLink: (link, change) => events.push(`link ${change} ${link.name} ${link.running ? 'running' : 'down'}`),
  onAddress: (address, change) => events.push(`address ${change} ${address.address}/${address.prefixLength}`),
  onLost: () => events.push('lost'),
});

// Links
const running = (): boolean => addresses.links().some(({ name, running }) => name === 'v0' && running);
ip('link set v0 up');
ip('link set v1 up');
await waitUntil('v0 is running', running);
result['link'] = addresses.links().find(({ name }) => name === 'v0');
const frames = openFrameSender(rawio);
result['mac'] = [...(frames.getMac('v0') ?? [])];
result['noMac'] = frames.getMac('lo') === undefined && frames.getMac('nope') === undefined;

// Lifetimes
const addedAtMs = systemClock.now();
result['added'] = addresses.addAll([vip])[0]?.message ?? null;
const first = find(vip.address);
result['first'] = first;
result['shownByIp'] = execFileSync('ip', ['-o', 'address', 'show', 'dev', 'v0'], { encoding: 'utf8' });
result['stampAgeMs'] = addedAtMs - (first?.refreshedAtMs ?? 0);
while (systemClock.now() < addedAtMs + 3500) {
  await new Promise((resolve) => systemClock.setTimer(systemClock.now() + 500, () => resolve(undefined)));
  addresses.addAll([vip]);
}
const refreshed = find(vip.address);
result['kept'] = refreshed !== undefined;
result['renewedMs'] = (refreshed?.refreshedAtMs ?? 0) - (first?.refreshedAtMs ?? 0);
result['createdUnchanged'] = refreshed?.createdAtMs === first?.createdAtMs;
await waitUntil('the VIP is gone', () => find(vip.address) === undefined);
result['livedAfterLastRefreshMs'] = systemClock.now() - addedAtMs - 3500;
await waitUntil('the expiry is reported', () => events.includes('address deleted 10.1.1.100/32'));

// A permanent IPv6 address, and removal
const v6 = {
  ...vip,
  address: '2001:db8::100' as Address,
  prefixLength: 128,
  label: null,
  broadcast: null,
  validSeconds: null,
};
const addError = addresses.addAll([v6])[0]?.message ?? null;
addresses.awaitUsable([v6]);
const routes = new NetlinkSocket(rawio, NETLINK_ROUTE).dump(
  { type: RTM_GETROUTE, flags: 0, payload: encodeLocalRouteDump() },
  { operation: 'list', target: '' },
);
result['localRoutes'] = decodeDump(routes).map(({ payload }) => decodeLocalRoute(payload));
result['v6'] = [addError, find(v6.address)];
await waitUntil('the new address is reported', () => events.includes('address new 2001:db8::100/128'));
result['removed'] = [addresses.removeAll([v6])[0]?.message ?? null, find(v6.address) === undefined];
result['removedAgain'] = addresses.removeAll([v6])[0]?.message ?? null;

// An address on a link that is down stays tentative. The wait for it must time out.
ip('link add w0 type veth peer name w1');
ip('address add 2001:db8::101/128 dev w0');
addresses.awaitUsable([{ address: '2001:db8::101' as Address }]);
result['stillTentative'] = find('2001:db8::101');

// Errors
result['noInterface'] = addresses.addAll([{ ...vip, interface: 'nope' }])[0]?.message;
result['badPrefix'] = addresses.addAll([{ ...vip, prefixLength: 33 }])[0]?.message;
ip('link del v0');
await waitUntil('the deletion of v0 is reported', () => events.includes('link deleted v0 down'));
result['events'] = events;

// This kernel may lack ip_vs, and then the error must explain that. The lab tests always have it.
result['ipvs'] = await openIpvs(rawio)
  .read()
  .then(
    () => 'loaded',
    (error: unknown) => String(error),
  );

// nftables
const rules = [
  { address: '10.0.0.1' as Address, protocol: 'tcp', port: 80, mark: 5 },
  { address: '10.0.0.1' as Address, protocol: 'tcp', port: 80, mark: 0x4c56_ffff, midstream: true },
  { address: '10.0.0.2' as Address, protocol: 'tcp', port: 0, mark: 0x4c56_ffff, midstream: true },
  { address: '2001:db8::1' as Address, protocol: 'udp', port: 0, mark: 0x4c56_0001 },
] as const;
const firewall = openFirewall();
const nft = (...words: string[]): string => execFileSync('nft', words, { encoding: 'utf8' });
nft('add table inet other');
result['firewall'] = {
  before: await firewall.read(),
  applied: [await firewall.apply(rules), await firewall.apply(rules)].map((error) => error?.message ?? null),
  read: await firewall.read(),
  holds: await firewall.hasExactly(rules),
  listing: nft('list', 'table', 'inet', 'lvs_agent'),
};
nft('add', 'rule', 'inet', 'lvs_agent', 'prerouting', 'tcp', 'dport', '25', 'accept');
result['matchesAfterEdit'] = await firewall.hasExactly(rules);
result['repaired'] = [(await firewall.apply(rules))?.message ?? null, await firewall.hasExactly(rules)];
const deletions = Promise.withResolvers<string>();
let step = 'another table';
const stopWatching = createMarkRuleWatcher(rawio)(() => deletions.resolve(step));
nft('add table inet lvs_agent_other; delete table inet lvs_agent_other');
await firewall.read(); // lets the event loop read the events so far
step = 'flush';
nft('flush table inet lvs_agent');
result['firstDeletion'] = await deletions.promise;
stopWatching();
result['emptied'] = [(await firewall.apply([]))?.message ?? null, nft('list', 'tables').trim()];
frames.close();
addresses.close();
printResult(result);
