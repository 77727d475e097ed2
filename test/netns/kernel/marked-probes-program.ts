/**
 * Runs probes with a firewall mark on the real kernel, with a rule that filters by mark. Runs in its own network
 * namespace.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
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

const MARK = 0xfedc_ba98; // Above 2^31, because marks are unsigned.
const withMark = (check: CheckConfig, port = 0, mark = MARK): CheckConfig =>
  ({ ...check, target: { ...check.target, mark, from: { address: '10.1.1.9', port } } }) as CheckConfig;
const http = buildCheck({ kind: 'http', path: '/' }, { timeoutMs: 5_000 });

async function probe(check: CheckConfig, port: number, signal = new AbortController().signal, address = '10.1.1.1') {
  const result = await createProbe(buildSpec(check, port, address))(signal);
  return result.ok ? 'passed' : `${result.isUnsent ? 'unsent: ' : ''}${result.error}`;
}

ip('link set lo up');
for (const address of ['10.1.1.1', '10.1.1.2', '10.1.1.9']) ip(`addr add ${address}/32 dev lo`);
// Drop packets with any other mark, so that only correctly marked probes get a reply.
execFileSync('nft', ['-f', '-'], {
  input: `table inet f {
  chain output {
    type filter hook output priority 0;
    ip saddr 10.1.1.9 ip daddr { 10.1.1.1, 10.1.1.2 } meta mark != ${MARK} drop
  }
}`,
});

const clients: string[] = [];
const server = createServer((socket) => {
  clients.push(`${socket.remoteAddress}:${socket.remotePort}`);
  socket.on('error', () => {});
  socket.on('data', () => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'));
});
server.listen(80, '0.0.0.0');
const silent = createServer((socket) => void socket.on('error', () => {})).listen(81, '0.0.0.0');
/** The size of a request and a response that do not fit in a socket buffer. */
const BULK_BYTES = 8_000_000;
const LONG_TIMEOUT = { timeoutMs: 30_000 };
const bulk = createServer((socket) => {
  let length = 0;
  socket.on('error', () => {});
  socket.on('data', (chunk) => {
    length += chunk.length;
    if (length > BULK_BYTES && chunk.subarray(-4).toString() === '\r\n\r\n')
      socket.end(`HTTP/1.1 200 OK\r\n\r\n${'x'.repeat(BULK_BYTES)}`);
  });
}).listen(83, '0.0.0.0');
await Promise.all([server, silent, bulk].map((listener) => once(listener, 'listening')));
for (const listener of [server, silent, bulk]) listener.unref();

const before = new Set(listOpenSockets());

const result: Record<string, unknown> = {
  passed: await probe(withMark(http), 80),
  wrongMark: await probe({ ...withMark({ ...http, timing: { ...http.timing, timeoutMs: 300 } }, 0, 7) }, 80),
  tcp: await probe(withMark(buildCheck({ kind: 'tcp' })), 80),
  refused: await probe(withMark(http), 82),
  silent: await probe(withMark(buildCheck({ kind: 'http', path: '/' }, { timeoutMs: 300 })), 81),
  udp: await probe(withMark(buildCheck({ kind: 'udp', sendHex: '30', expectHex: null }, { timeoutMs: 5_000 })), 82),
  ping: await probe(withMark(buildCheck({ kind: 'ping' }, { timeoutMs: 5_000 })), 0),
  port: [await probe(withMark(http, 61_000), 80), clients.at(-1)],
  // Reuse the port immediately: the first probe must leave no socket behind.
  again: [await probe(withMark(http, 61_000), 80), clients.at(-1)],
  otherListener: await Promise.all([
    probe(withMark(http, 61_001), 80),
    probe(withMark(http, 61_001), 80, undefined, '10.1.1.2'),
  ]),
};
const page = createHash('sha256').update('x'.repeat(BULK_BYTES)).digest('hex');
const large = { kind: 'http', path: '/', headers: { large: 'x'.repeat(BULK_BYTES) } } as const;
result['large'] = await probe(withMark(buildCheck({ ...large, sha256: page }, LONG_TIMEOUT)), 83);
// This pattern overflows V8's backtracking stack.
result['pattern'] = await probe(withMark(buildCheck({ ...large, body: '^(x|y)*$' }, LONG_TIMEOUT)), 83);
const foreign = { ...http, target: { ...http.target, mark: MARK, from: { address: '10.1.1.99', port: 0 } } };
result['noSource'] = await probe(foreign as CheckConfig, 80);
const together = await Promise.all(Array.from({ length: 200 }, () => probe(withMark(http), 80)));
result['together'] = together.filter((candidate) => candidate === 'passed').length;
const [connecting, connected] = [new AbortController(), new AbortController()];
const stopped = [probe(withMark(http), 80, connecting.signal), probe(withMark(http), 81, connected.signal)];
connecting.abort();
setTimeout(() => connected.abort(), 100);
result['stopped'] = await Promise.all(stopped);
const leftOpen = () => listOpenSockets().filter((name) => !before.has(name));
for (let attempt = 0; attempt < 500 && leftOpen().length > 0; attempt++) await sleep(10); // Sockets close asynchronously.
result['leftOpen'] = leftOpen().length;
printResult(result);
process.exit(0);
