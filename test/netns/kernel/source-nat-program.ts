/**
 * Installs the agent's range and source NAT rules with the real nftables, and reports which source address a server
 * sees. This kernel may lack IPVS, so a DNAT rule forwards the requests to the realserver.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { ListedRules } from '../../../src/agent/kernel/listed-rules.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { listFwmarkRules } from '../../../src/agent/table/fwmark-rules.ts';
import { listSourceNatRules } from '../../../src/agent/table/source-nat-rules.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../../src/controller/host/operations/agent-removal.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { waitUntil } from '../../wait.ts';
import { ip, printResult } from './namespace.ts';

const { config } = storedConfig(`cluster: shop
directors:
  lb1: { dip: { eth1: 10.1.1.11, eth2: [10.1.2.11, "fd02::11"] }, vips: [10.1.1.100, 10.1.2.1, "fd01::100"] }
realservers:
  web1: { rip: [10.1.2.21, "fd02::21"], gateway: { via: 10.1.2.1, scope: host }, masquerade: 10.1.1.100 }
services:
  range: { listen: 10.1.1.100:7000-7009, mode: nat, source_nat: true }
  vip: { listen: 10.1.1.100:7010, mode: nat, source_nat: 10.1.2.1, ftp: true }
  plain: { listen: 10.1.1.100:7011, mode: nat }
  marked: { fwmark: { mark: 5, external: true }, mode: nat, source_nat: true }
  six: { listen: ["[fd01::100]:7000-7009", "[fd01::100]:7000-7009/udp"], mode: nat, source_nat: true }
`);

/** Creates a neighbour with a server that answers with the address of its peer. */
async function addNeighbour(device: string, subnet: number, host: number) {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo ready; exec sleep 100']);
  await once(holder.stdout, 'data');
  const enter = ['-t', String(holder.pid), '-n'];
  const run = (script: string): string =>
    execFileSync('nsenter', [...enter, 'sh', '-ec', script], { encoding: 'utf8' });
  ip(`link add ${device} type veth peer name eth0 netns ${holder.pid}`);
  ip(`addr add 10.1.${subnet}.11/24 dev ${device}`);
  ip(`addr add fd0${subnet}::11/64 dev ${device} nodad`);
  ip(`link set ${device} up`);
  run(`ip addr add 10.1.${subnet}.${host}/24 dev eth0; ip addr add fd0${subnet}::${host}/64 dev eth0 nodad
ip link set eth0 up; ip route add default via 10.1.${subnet}.11`);
  for (const listener of ['TCP4-LISTEN:80', 'TCP6-LISTEN:80,ipv6only=1'])
    spawn('nsenter', [...enter, 'socat', `${listener},fork`, 'SYSTEM:echo $SOCAT_PEERADDR'], { stdio: 'ignore' });
  await waitUntil('the servers listen', () => run('ss -ltnH').trim().split('\n').length === 2);
  return (endpoint: string): string => run(`timeout 8 socat -u 'TCP:${endpoint}' - || :`).trim();
}

const nft = (script: string): string => execFileSync('nft', [script], { encoding: 'utf8' });
const connectFromClient = await addNeighbour('eth1', 1, 254);
const connectFromRealserver = await addNeighbour('eth2', 2, 21);
ip('addr add 10.1.1.100/32 dev eth1');
ip('addr add fd01::100/128 dev eth1 nodad');
ip('addr add 10.1.2.1/32 dev eth2');
execFileSync('sysctl', ['-qw', 'net.ipv4.ip_forward=1', 'net.ipv6.conf.all.forwarding=1']);
const FORWARDING = `add table inet forwarding
add chain inet forwarding requests { type nat hook prerouting priority -100; }
add rule inet forwarding requests tcp dport 7012 meta mark set 5
add rule inet forwarding requests ip daddr 10.1.1.100 tcp dport 7000-7012 dnat ip to 10.1.2.21:80
add rule inet forwarding requests ip6 daddr fd01::100 tcp dport 7000-7012 dnat ip6 to [fd02::21]:80`;
nft(FORWARDING);

const firewall = openFirewall();
const reconciler = new ListedRules(firewall.sourceNat);
const rules = listSourceNatRules(config, 'lb1');
await firewall.apply(listFwmarkRules(config));
const areRangesReadBack = await firewall.hasExactly(listFwmarkRules(config));
await reconciler.reconcile(rules);
const sources = {
  ...Object.fromEntries([7000, 7009, 7010, 7011, 7012].map((port) => [port, connectFromClient(`10.1.1.100:${port}`)])),
  six: connectFromClient('[fd01::100]:7009'),
  outbound: connectFromRealserver('10.1.1.254:80'),
};

const repairs: number[] = [];
for (const change of ['list tables', 'flush table ip lvs_agent', 'list tables']) {
  nft(change);
  await reconciler.reconcile(rules);
  repairs.push(reconciler.repairs);
}
const restored = connectFromClient('10.1.1.100:7000');

await new ListedRules(firewall.sourceNat).reconcile([]);
const tablesWithoutKeys = nft('list tables');
await firewall.sourceNat.apply(rules);
execFileSync('sh', ['-c', `remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; remove`]);
printResult({ areRangesReadBack, sources, repairs, restored, tablesWithoutKeys, tablesAtEnd: nft('list tables') });
process.exit(0);
