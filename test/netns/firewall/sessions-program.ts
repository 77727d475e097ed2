/** Uses the agent's kernel code on the director in firewalled-director.ts, or on its neighbour, and prints what it sees. */
import { execFileSync } from 'node:child_process';
import { SyncTunnel } from '../../../src/agent/ipvs/sync-tunnel.ts';
import { openConntrack } from '../../../src/agent/kernel/conntrack.ts';
import { systemHost } from '../../../src/agent/kernel/host-access.ts';
import { ListedRules } from '../../../src/agent/kernel/listed-rules.ts';
import { sendToLocalDaemon, sendToPeers } from '../../../src/agent/kernel/local-sync-daemon.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { openSyncNetwork } from '../../../src/agent/kernel/sync-listener.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { listHoldRules } from '../../../src/agent/sessions/source-nat-plan.ts';
import { findSyncEndpoint, listPeerRules } from '../../../src/agent/table/sync-daemons.ts';
import {
  decodeEmptyMessage,
  decodeSyncMessage,
  encodeEmptyMessage,
  encodeSyncMessages,
  SYNC_FLAGS,
} from '../../../src/agent/wire/ipvs-sync.ts';
import { getFamily } from '../../../src/model/address.ts';
import { findSyncLink } from '../../../src/model/config/connection-sync.ts';
import { toKernelAddress } from '../../../src/model/ipvs-connection.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { waitUntil } from '../../wait.ts';
import { printResult } from '../kernel/namespace.ts';

const [task, prefix, transport] = process.argv.slice(2);
const [own, peer, vip] = [11, 12, 100].map((host) => prefix + host);
const isIpv4 = getFamily(own) === 4;
const { config } = storedConfig(`cluster: test
directors: { lb1: { dip: { eth1: "${own}" } }, lb2: { dip: { eth1: "${peer}" } } }
realservers: { web1: { rip: "${prefix}21" } }
vrrp: { public: { vrid: 51, vips: ["${vip}"], prefer: [lb1, lb2] } }
sync: { transport: ${transport ?? 'multicast'} }
services: { web: { listen: "${isIpv4 ? vip : `[${vip}]`}:80", mode: nat, source_nat: "${vip}" } }`);
const runAsPeer = (name) =>
  execFileSync(
    'ip',
    ['netns', 'exec', 'front', process.execPath, import.meta.filename, name, ...process.argv.slice(3)],
    { encoding: 'utf8' },
  );
const ends = {
  client: toKernelAddress(peer),
  virtual: toKernelAddress(vip),
  destination: toKernelAddress(`${prefix}21`),
};
const connection = { protocol: 'tcp', ...ends, clientPort: 4000, virtualPort: 80, destinationPort: 80 };

async function openChannel(self) {
  const link = transport === 'unicast' ? findSyncLink(config, self) : undefined;
  const tunnel = new SyncTunnel(systemHost);
  if (!(await tunnel.isCurrent(link))) await tunnel.replace(link);
  return findSyncEndpoint(config, self);
}

const TASKS = {
  async listen() {
    const [endpoint, heard] = [await openChannel('lb1'), []];
    await new ListedRules(openFirewall().peers).reconcile(listPeerRules(config, 'lb1'));
    execFileSync('ip', ['address', 'replace', endpoint.group, 'dev', endpoint.device, 'autojoin']);
    const listener = openSyncNetwork(loadRawio()).listen(endpoint, true, (message) =>
      heard.push(
        decodeEmptyMessage(51, message) ??
          decodeSyncMessage(51, message)
            .map(({ clientPort }) => clientPort)
            .join(),
      ),
    );
    await sendToLocalDaemon([encodeEmptyMessage(51, 'own')], endpoint);
    runAsPeer('send');
    await waitUntil('the last message arrives', () => heard.includes('lb2'));
    listener.close();
    printResult(heard);
  },
  async send() {
    const toEntry = (clientPort) => ({
      ...connection,
      clientPort,
      flags: clientPort ? 0 : SYNC_FLAGS.template,
      state: 1,
      mark: 0,
      timeoutSeconds: 9,
    });
    const messages = [[1], [0], [2, 3]].flatMap((ports) => encodeSyncMessages(51, ports.map(toEntry)));
    await sendToPeers([...messages, encodeEmptyMessage(51, 'lb2')], await openChannel('lb2'));
  },
  async restore() {
    const conntrack = openConntrack(loadRawio());
    const isComplete = await new ListedRules(openFirewall().heldReplies).reconcile(
      listHoldRules(config, new Set([vip])),
    );
    execFileSync('nft', ['add table inet own; add chain inet own nat { type nat hook postrouting priority 100; }']);
    const mapping = { ...connection, source: ends.virtual, sourcePort: 77 };
    const rival = { ...mapping, clientPort: 4001 };
    const refused = await conntrack.add([mapping, { ...mapping, protocol: 'udp' }, rival]);
    const list = () => conntrack.list(({ virtualPort }) => virtualPort === 80);
    const listed = await list();
    await conntrack.remove([mapping, rival]);
    printResult({ isComplete, mapping, refused, listed, left: (await list()).map(({ protocol }) => protocol) });
  },
};

await TASKS[task]();
