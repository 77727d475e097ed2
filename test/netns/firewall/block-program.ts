/**
 * Runs the agent's block manager on the real firewall of the director in firewalled-director.ts, and prints which
 * requests get no answer after each step. With the argument `client`, it sends those requests instead.
 */

import { execFileSync, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { BlockManager } from '../../../src/agent/blocks/block-manager.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { createMarkRuleWatcher } from '../../../src/agent/kernel/nftables-events.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../../src/controller/host/operations/agent-removal.ts';
import { parseClientNetwork } from '../../../src/model/config/client-network.ts';
import { FakeClosedConnections } from '../../agent/kernel/fakes/fake-closed-connections.ts';
import { createRuntime } from '../../agent/runtime-fixture.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { waitUntil } from '../../wait.ts';
import { printResult } from '../kernel/namespace.ts';

const TOPOLOGY = `cluster: test
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"], eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"], eth2: 10.77.2.12 } }
realservers:
  web1: { rip: [10.77.1.21, "fd77:1::21"] }
  ftp1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100, 10.77.1.101, 10.77.2.1], prefer: [lb1, lb2] }
  six: { vrid: 52, vips: ["fd77:1::100"], prefer: [lb1, lb2] }
services:
  http: { listen: 10.77.1.100:80, mode: dr, realservers: [web1], checks: [{ tcp: 80 }] }
  range: { listen: 10.77.1.100:30000-30999, mode: dr, realservers: [web1], checks: [{ tcp: 80 }] }
  any: { listen: 10.77.1.100:0/udp, persistence: 1m, mode: dr, realservers: [web1], checks: [{ tcp: 80 }] }
  marked: { fwmark: { mark: 5, external: true }, mode: nat, realservers: [ftp1], checks: [{ tcp: 80 }] }
  ftp: { listen: 10.77.1.101:21, mode: nat, realservers: [ftp1], checks: [{ tcp: 21 }] }
  six: { listen: "[fd77:1::100]:80", mode: dr, realservers: [web1], checks: [{ tcp: 80 }] }
`;

const TARGETS = {
  port: ['tcp', '10.77.1.100', 80],
  'end of range': ['tcp', '10.77.1.100', 30_999],
  'after range': ['tcp', '10.77.1.100', 31_000],
  'port 0': ['udp', '10.77.1.100', 5_353],
  mark: ['tcp', '10.77.1.100', 7_000],
  'ftp control': ['tcp', '10.77.1.101', 21],
  'ftp data': ['tcp', '10.77.1.101', 31_000],
  'ssh to vip': ['tcp', '10.77.1.100', 22],
  'ssh to ftp vip': ['tcp', '10.77.1.101', 22],
  'director port 80': ['tcp', '10.77.1.11', 80],
  'peer sync': ['udp', '10.77.1.11', 8_112],
  six: ['tcp', 'fd77:1::100', 80],
  'ssh to six': ['tcp', 'fd77:1::100', 22],
} as const;

const SOURCES = {
  abuser: ['198.51.100.7', '2001:db8::7'],
  neighbour: ['10.77.1.254', 'fd77:1::12'],
  director: ['10.77.1.12', 'fd77:1::12'],
} as const;

/** How long an answer may take after the requests of the director, which is never blocked, have been answered. */
const GRACE_MS = 400;

function runClient(): void {
  const held = connect({ host: '10.77.1.100', port: 80, localAddress: SOURCES.abuser[0] }, () =>
    process.send?.('ready'),
  );
  process.on('message', async () => {
    const silent = new Set(['abuser: open connection']);
    held
      .removeAllListeners('data')
      .once('data', () => silent.delete('abuser: open connection'))
      .write('?');
    const sockets = Object.entries(SOURCES).flatMap(([source, addresses]) =>
      Object.entries(TARGETS).map(([target, [protocol, host, port]]) => {
        const name = `${source}: ${target}`;
        silent.add(name);
        return request(protocol, addresses[host.includes(':') ? 1 : 0], host, port, () => silent.delete(name));
      }),
    );
    await waitUntil('the director is answered', () => ![...silent].some((name) => name.startsWith('director')));
    await sleep(GRACE_MS);
    for (const close of sockets) close();
    process.send?.([...silent]);
  });
}

/** @returns a function that closes the socket */
function request(protocol: string, from: string, host: string, port: number, onAnswer: () => void): () => void {
  if (protocol === 'tcp') {
    const socket: Socket = connect({ host, port, localAddress: from }, onAnswer).on('error', () => {});
    return () => socket.destroy();
  }
  const socket = createSocket('udp4').on('message', onAnswer);
  socket.bind(0, from, () => socket.send('?', port, host));
  return () => socket.close();
}

async function startServers(): Promise<void> {
  const targets = Object.values(TARGETS);
  const tcpPorts = new Set(targets.flatMap(([protocol, , port]) => (protocol === 'tcp' ? port : [])));
  for (const port of tcpPorts)
    await once(createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(port, '::'), 'listening');
  for (const [, host, port] of targets.filter(([protocol]) => protocol === 'udp')) {
    const socket = createSocket('udp4');
    await once(
      socket.on('message', (data, from) => socket.send(data, from.port, from.address)).bind(port, host),
      'listening',
    );
  }
}

async function runDirector(reloadScript: string): Promise<void> {
  const sh = (script: string) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
  await startServers();
  const client = spawn('ip', ['netns', 'exec', 'front', process.execPath, import.meta.filename, 'client'], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  await once(client, 'message');
  const findSilent = async () => {
    client.send('go');
    return (await once(client, 'message'))[0];
  };
  const journal = new Journal(() => {}, Date.now);
  const stateFolder = mkdtempSync('/run/blocks-');
  const start = async () => {
    const started = new BlockManager(
      createRuntime({
        clock: systemClock,
        journal,
        firewall: openFirewall(),
        closed: new FakeClosedConnections(),
        stateFolder,
        onChange: () => {},
      }),
    );
    await started.configure(storedConfig(TOPOLOGY));
    return started;
  };
  let manager = await start();
  createMarkRuleWatcher(loadRawio())(() => manager.checkRules());
  setInterval(() => manager.tick(), 100);
  const parse = (texts: readonly string[]) => texts.flatMap((text) => parseClientNetwork(text) ?? []);
  const block = (...texts: string[]) =>
    manager.add({ networks: parse(texts), owner: 'ann', reason: null, until: null, isForced: true });
  const listRules = () => sh('nft list tables 2>/dev/null || :; iptables-legacy-save; ip6tables-legacy-save');

  const before = await findSilent();
  // Nested and adjacent networks, and as many as the limit allows.
  const many = Array.from({ length: 995 }, (_, index) => `203.0.${index >> 8}.${index & 255}`);
  await block('198.51.100.7', '198.51.100.0/28', '198.51.100.16/28', '2001:db8::/64', ...many);
  const blocked = await findSilent();
  const backend = /lvs_agent_block/.test(listRules()) ? 'nftables' : 'iptables';
  sh(reloadScript);
  const events = () =>
    journal
      .since(0)
      .filter(({ kind }) => kind === 'ipvs')
      .map(({ code }) => code);
  await waitUntil('the rules are restored', () => events().length > 0, 30_000);
  const restored = await findSilent();
  await manager.stop();
  manager = await start();
  await manager.remove(parse(['198.51.100.7', '198.51.100.0/28', '2001:db8::/64']), 'ann');
  await block('10.77.1.0/24');
  const forced = (await findSilent()).filter((name: string) => !name.endsWith('open connection'));
  await manager.remove(parse(manager.state.entries.map(({ network }) => network)), 'ann');
  const isRemovedByUnblock = !/lvs.agent/i.test(listRules());
  await block('198.51.100.7', '2001:db8::7');
  await manager.stop();
  sh(`remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; set +e; remove`);
  const isRemovedByDestroy = !/lvs.agent/i.test(listRules());
  printResult({ backend, before, blocked, restored, forced, events: events(), isRemovedByUnblock, isRemovedByDestroy });
  client.kill();
  process.exit(0);
}

if (process.argv[2] === 'client') runClient();
else await runDirector(process.env['RELOAD'] ?? '');
