/** Plays each side of a recorded resync of release 0.17.0 to this release, over TLS with the recorded parameters. */

import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { connect, createServer } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/agent/kernel/clock.ts';
import { Channel } from '../../src/agent/resync/channel.ts';
import { copyTable } from '../../src/agent/resync/copy-table.ts';
import { openingSchema } from '../../src/agent/resync/messages.ts';
import { serveTable } from '../../src/agent/resync/serve-table.ts';
import { tlsTransport } from '../../src/agent/resync/tls-transport.ts';
import { FakeConnectionTable } from '../agent/kernel/fakes/fake-connection-table.ts';
import { openFixtures } from './released.ts';

const { readFixtureLines, readJsonFixture } = openFixtures('0.17.0');
const [requests, replies] = [0, 1].map((side) =>
  readFixtureLines('wire/resync.jsonl').filter((_, at) => at % 2 === side),
);
const { protocol, cipher, identity, psk: hex } = readJsonFixture('wire/resync-tls.json');
const psk = Buffer.from(hex, 'hex');
const tls = { ciphers: cipher, minVersion: protocol, maxVersion: protocol };
const keys = [Buffer.from(readFixtureLines('director/state/exchange.key')[1], 'hex')];
const port = 8112;

it('copies the table of that release, with the same requests', async () => {
  const [host, received, table] = [`127.50.${randomInt(250)}.1`, [], new FakeConnectionTable()];
  const server = createServer({ ...tls, pskCallback: (_, given) => (given === identity ? psk : null) }, (input) => {
    createInterface({ input }).on('line', (line) => input.write(`${replies[received.push(line) - 1]}\n`));
  });
  await once(server.listen(port, host), 'listening');
  onTestFinished(() => server.close());
  const channel = new Channel(systemClock, await tlsTransport.connect(host, host, keys));
  onTestFinished(() => channel.close());
  const { config } = readJsonFixture('director/state/config.json');
  const templates = { hear() {}, settle() {} };
  await copyTable({
    ...table,
    templates,
    channel,
    config,
    endpoint: { id: 1 },
    hasStarted: false,
    now: () => 0,
    onProgress() {},
  });
  expect(received).toEqual(requests);
  // Each service had three connections, and the first had a persistence template too.
  const countEntries = (vip) => table.loaded.filter(({ virtual }) => virtual === vip).length;
  expect(['0A4D0164', '0A4D0165', '0A4D0166'].map(countEntries)).toEqual([4, 3, 3]);
});

it('serves its table to that release, with the same replies', async () => {
  const host = `127.50.${randomInt(250)}.2`;
  const [{ size, timeouts }, { lines }] = replies.map((line) => JSON.parse(line));
  const table = new FakeConnectionTable();
  table.lines = [...lines, ...Array(size - lines.length).fill(lines[0].replace('ESTABLISHED', 'CLOSE'))];
  const counters = [{ service: { id: {} }, destinations: [{ active: size, inactive: 0, persistent: 0 }] }];
  const select = () => ({ entries: 'current', includes: ({ state }) => state !== 'CLOSE' });
  const source = { ...table, select, table: () => counters, readTimeouts: async () => timeouts, now: () => 0 };
  const onStream = async (stream) => {
    const channel = new Channel(systemClock, stream);
    await serveTable(channel, (await channel.receive(openingSchema)).hasStarted, source).catch(() => {});
  };
  const listener = tlsTransport.createListener({ keys: () => keys, isPeer: () => true, onStream });
  listener.bind(host);
  onTestFinished(() => listener.bind(undefined));
  await expect.poll(() => listener.isListening).toBe(true);
  const input = connect({ ...tls, host, port, pskCallback: () => ({ psk, identity }), checkServerIdentity() {} });
  onTestFinished(() => input.destroy());
  const reader = createInterface({ input });
  for (const [index, request] of requests.entries()) {
    input.write(`${request}\n`);
    expect(await once(reader, 'line')).toEqual([replies[index]]);
  }
});
