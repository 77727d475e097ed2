/**
 * Runs TCP probes on the real kernel: accepted and refused connections, and socket leaks. Runs in its own network
 * namespace.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createProbeFactory } from '../../../src/agent/checks/probes/probe-factory.ts';
import { openProbeSockets } from '../../../src/agent/kernel/probe-sockets.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { createTcpConnector } from '../../../src/agent/kernel/tcp-connector.ts';
import { buildCheck, buildSpec } from '../../agent/checks/probes/probe-builders.ts';
import { ip, listOpenSockets, printResult } from './namespace.ts';

const CONCURRENT_PROBES = 500;

const createProbe = createProbeFactory({
  sockets: openProbeSockets(loadRawio()),
  streams: createTcpConnector(loadRawio()),
  runScript: () => Promise.resolve({ exitCode: null, problem: 'no scripts here' }),
});

interface ProbeOptions {
  readonly port?: number;
  readonly from?: { readonly address: string | null; readonly port: number };
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

async function probe(address: string, { port = 80, from, timeoutMs = 5_000, signal }: ProbeOptions = {}) {
  const check = buildCheck({ kind: 'tcp' }, { timeoutMs });
  const checkWithSource = { ...check, target: { ...check.target, from: from ?? null } } as typeof check;
  const result = await createProbe(buildSpec(checkWithSource, port, address))(signal ?? new AbortController().signal);
  return result.ok ? 'passed' : result.error;
}

ip('link set lo up');
ip('addr add 10.1.1.1/32 dev lo');
ip('addr add fd01::1/128 dev lo');
// 10.1.1.2 accepts only one source address and port, and 10.1.1.3 only one source port.
for (const address of ['10.1.1.2', '10.1.1.3']) ip(`addr add ${address}/32 dev lo`);
execFileSync('nft', ['-f', '-'], {
  input: `table ip f {
  chain input {
    type filter hook input priority 0;
    ip daddr 10.1.1.2 ip saddr . tcp sport != { 127.0.0.77 . 4777 } drop
    ip daddr 10.1.1.3 tcp dport 80 tcp sport != 4778 drop
  }
}`,
});
ip('route add unreachable 10.9.1.0/24');
// A segment with no other hosts.
ip('link add v0 type veth peer name v1');
ip('addr add 10.2.2.1/24 dev v0');
for (const name of ['v0', 'v1']) ip(`link set ${name} up`);

let accepted = 0;
let ends: string[] = [];
const server = createServer((socket: Socket) => {
  accepted += 1;
  socket.on('error', (error: NodeJS.ErrnoException) => ends.push(error.code ?? ''));
  socket.on('end', () => ends.push('end'));
});
await new Promise<void>((resolve) => server.listen({ port: 80, host: '::', backlog: CONCURRENT_PROBES }, resolve));

/** TIME_WAIT is state 06 in /proc/net/tcp. */
const countTimeWaits = (): number =>
  readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .filter((line) => / 06 /.test(line)).length;
const isTrueInTime = async (holds: () => boolean): Promise<boolean> => {
  for (let round = 0; round < 500 && !holds(); round++) await sleep(10);
  return holds();
};

const before = new Set(listOpenSockets());
const result: Record<string, unknown> = {};
result['accepted'] = [await probe('10.1.1.1'), await probe('fd01::1'), await probe('127.0.0.1')];
result['closed'] = [await probe('10.1.1.1', { port: 1 }), await probe('fd01::1', { port: 1 })];
result['from'] = [
  await probe('10.1.1.2', { from: { address: '127.0.0.77', port: 4777 } }),
  await probe('10.1.1.3', { from: { address: null, port: 4778 } }),
  await probe('10.1.1.3', { timeoutMs: 200 }),
];
result['fromMissingSource'] = await probe('10.1.1.1', { from: { address: '192.0.2.1', port: 0 } });
result['noRoute'] = await probe('10.9.1.1');
result['silent'] = await probe('10.2.2.99', { timeoutMs: 200 });
const aborter = new AbortController();
const stopped = probe('10.2.2.98', { signal: aborter.signal });
aborter.abort();
result['stopped'] = await stopped;
accepted = 0;
ends = [];
const together = await Promise.all(Array.from({ length: CONCURRENT_PROBES }, () => probe('10.1.1.1')));
result['together'] = together.filter((candidate) => candidate === 'passed').length;
await isTrueInTime(() => ends.length >= accepted && accepted > 0);
result['ends'] = [...new Set(ends)];
result['timeWaits'] = countTimeWaits();
server.close();
await isTrueInTime(() => listOpenSockets().every((name) => before.has(name)));
result['leftOpen'] = listOpenSockets().filter((name) => !before.has(name));
printResult(result);
