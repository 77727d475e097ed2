/**
 * Runs UDP and ICMP echo probes on the real kernel, including rejections by a host and a firewall. Runs in its own
 * network namespace.
 */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { createProbeFactory } from '../../../src/agent/checks/probes/probe-factory.ts';
import { openProbeSockets } from '../../../src/agent/kernel/probe-sockets.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { createTcpConnector } from '../../../src/agent/kernel/tcp-connector.ts';
import type { CheckConfig } from '../../../src/model/config/health-check.ts';
import { buildCheck, buildSpec } from '../../agent/checks/probes/probe-builders.ts';
import { ip, listOpenSockets, printResult } from './namespace.ts';

const createProbe = createProbeFactory({
  streams: createTcpConnector(loadRawio()),
  sockets: openProbeSockets(loadRawio()),
  runScript: () => Promise.resolve({ exitCode: null, problem: 'no scripts here' }),
});

async function probe(check: CheckConfig, address: string, port = 0, signal = new AbortController().signal) {
  const result = await createProbe(buildSpec(check, port, address))(signal);
  return result.ok ? 'passed' : result.error;
}
const ping = (timeoutMs = 5_000): CheckConfig => buildCheck({ kind: 'ping' }, { timeoutMs });
const udp = (expectHex: string | null = null, timeoutMs = 5_000): CheckConfig =>
  buildCheck({ kind: 'udp', sendHex: '3031', expectHex }, { timeoutMs });
const from = (check: CheckConfig, address: string | null, port = 0): CheckConfig =>
  ({ ...check, target: { ...check.target, from: { address, port } } }) as CheckConfig;

ip('link set lo up');
ip('addr add 10.1.1.1/32 dev lo');
ip('addr add fd01::1/128 dev lo');
ip('route add unreachable 10.9.1.0/24');
// A segment with no other hosts.
ip('link add v0 type veth peer name v1');
ip('addr add 10.2.2.1/24 dev v0');
for (const name of ['v0', 'v1']) ip(`link set ${name} up`);
execFileSync('nft', ['-f', '-'], {
  input: `table inet f {
  chain input {
    type filter hook input priority 0;
    ip daddr 10.1.1.1 udp dport 1001 reject with icmp type admin-prohibited
    ip daddr 10.1.1.1 udp dport 1002 reject with icmp type host-unreachable
    ip daddr 10.1.1.1 udp dport 1003 drop
    ip6 daddr fd01::1 udp dport 1001 reject with icmpv6 type admin-prohibited
    ip daddr 127.0.0.66 icmp type echo-request reject with icmp type host-unreachable
    ip daddr 127.0.0.67 icmp type echo-request drop
  }
}`,
});

// Echo servers on port 7 record their clients. The server on port 8 replies from a different address.
const clients: string[] = [];
for (const [type, address] of [
  ['udp4', '10.1.1.1'],
  ['udp6', 'fd01::1'],
] as const) {
  const echo = createSocket(type);
  echo.on('message', (bytes, peer) => {
    clients.push(`${peer.address}:${peer.port}`);
    echo.send(bytes, peer.port, peer.address);
  });
  echo.bind(7, address);
  await once(echo, 'listening');
  echo.unref();
}
const [front, back] = [createSocket('udp4'), createSocket('udp4')];
front.on('message', (_bytes, peer) => back.send('01', peer.port, peer.address)).bind(8, '10.1.1.1');
back.bind(8, '127.0.0.9');
await Promise.all([once(front, 'listening'), once(back, 'listening')]);
for (const socket of [front, back]) socket.unref();

const before = new Set(listOpenSockets());

const result: Record<string, unknown> = {
  echo: await probe(udp('3031'), '10.1.1.1', 7),
  echo6: await probe(udp('3031'), 'fd01::1', 7),
  wrong: await probe(udp('32'), '10.1.1.1', 7),
  from: [await probe(from(udp('3031'), '127.0.0.77', 4777), '10.1.1.1', 7), clients.at(-1)],
  fromPort: [await probe(from(udp('3031'), null, 4778), '10.1.1.1', 7), clients.at(-1)?.replace(/^.*:/, '')],
  fromShared: await Promise.all([7, 1, 7, 7].map((port) => probe(from(udp('3031'), null, 4779), '10.1.1.1', port))),
  fromMissingSource: await probe(from(udp(), '10.1.1.99'), '10.1.1.1', 7),
  otherSource: await probe(udp('3031', 300), '10.1.1.1', 8),
  closed: await probe(udp(), '10.1.1.1', 1),
  closed6: await probe(udp(), 'fd01::1', 1),
  prohibited: await probe(udp(), '10.1.1.1', 1001),
  prohibited6: await probe(udp(), 'fd01::1', 1001),
  hostUnreachable: await probe(udp(), '10.1.1.1', 1002),
  silent: await probe(udp(null, 300), '10.1.1.1', 1003),
  silentExpected: await probe(udp('32', 300), '10.1.1.1', 1003),
  noRoute: await probe(udp(), '10.9.1.1', 7),
  // This timeout is shorter than the kernel's ARP timeout.
  noArpReply: await probe(udp(null, 1_000), '10.2.2.99', 7),
  ping: await probe(ping(), '127.0.0.1'),
  ping6: await probe(ping(), 'fd01::1'),
  pingFrom: await probe(from(ping(), '10.1.1.1'), '127.0.0.1'),
  pingRefused: await probe(ping(), '127.0.0.66'),
  pingDropped: await probe(ping(300), '127.0.0.67'),
  pingNoArpReply: await probe(ping(10_000), '10.2.2.98'),
  pingNoRoute: await probe(ping(), '10.9.1.1'),
};
const together = await Promise.all(Array.from({ length: 200 }, () => probe(ping(), '127.0.0.1')));
result['together'] = together.filter((candidate) => candidate === 'passed').length;
const aborter = new AbortController();
const stopped = probe(ping(), '127.0.0.67', 0, aborter.signal);
aborter.abort();
result['stopped'] = await stopped;
const leftOpen = () => listOpenSockets().filter((name) => !before.has(name));
for (let attempt = 0; attempt < 500 && leftOpen().length > 0; attempt++) await sleep(10); // Sockets close asynchronously.
result['leftOpen'] = leftOpen();
printResult(result);
