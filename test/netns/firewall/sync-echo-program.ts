/**
 * Sends multicast on the director in firewalled-director.ts, whose network returns it, and prints what arrives with and
 * without the agent's rule. With a second argument, it sends that text as the other director instead.
 */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { ListedRules } from '../../../src/agent/kernel/listed-rules.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../../src/controller/host/operations/agent-removal.ts';
import { waitUntil } from '../../wait.ts';
import { printResult } from '../kernel/namespace.ts';

const [group = '', peerText] = process.argv.slice(2);
const isIpv6 = group.includes(':');
const type = isIpv6 ? 'udp6' : 'udp4';
const sh = (script: string) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });

/** The kernel's sync daemon sends without loopback. The agent sends with loopback and TTL 0. */
async function send(text: string, from: string, ttl = 1) {
  const socket = createSocket(type).bind(0);
  await once(socket, 'listening');
  socket.setMulticastInterface(isIpv6 ? '::%eth1' : from);
  socket.setMulticastTTL(ttl);
  socket.setMulticastLoopback(ttl === 0);
  await new Promise((resolve) => socket.send(text, 8848, group, resolve));
  socket.close();
}

async function runDirector() {
  const received = new Set<string>();
  const daemon = createSocket(type)
    .on('message', (data) => received.add(String(data)))
    .bind(8848);
  await once(daemon, 'listening');
  daemon.addMembership(group, isIpv6 ? '::%eth1' : '10.77.1.11');
  await waitUntil(
    'the link-local addresses are ready',
    () => sh('ip address show tentative; ip -n front address show tentative') === '',
  );
  const findReceived = async () => {
    received.clear();
    await send('kernel', '10.77.1.11');
    await send('agent', '10.77.1.11', 0);
    execFileSync('ip', ['netns', 'exec', 'front', process.execPath, import.meta.filename, group, 'peer']);
    await waitUntil("the peer's message arrives", () => received.has('peer'));
    return [...received].sort();
  };
  const before = await findReceived();
  const isInstalled = await new ListedRules(openFirewall().syncEchoes).reconcile([
    { device: 'eth1', group, port: 8848 },
  ]);
  const filtered = await findReceived();
  sh(`remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; set +e; remove`);
  printResult({ before, isInstalled, filtered, destroyed: await findReceived() });
  daemon.close();
}

await (peerText === undefined ? runDirector() : send(peerText, '10.77.1.12'));
