/** Tests resyncs between two directors over real TLS connections on loopback, with tables in memory. */

import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { Channel } from '../../../src/agent/resync/channel.ts';
import { nextSchema, offerSchema, openSchema } from '../../../src/agent/resync/messages.ts';
import { ResyncManager } from '../../../src/agent/resync/resync-manager.ts';
import { tlsTransport } from '../../../src/agent/resync/tls-transport.ts';
import { encodeSyncMessages } from '../../../src/agent/wire/ipvs-sync.ts';
import { formatResync, RESYNC_LIMIT_MS } from '../../../src/model/status/resync.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeConnectionTable } from '../kernel/fakes/fake-connection-table.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { createLiveView } from '../view-fixture.ts';
import { idleLines, TIMEOUTS, TOPOLOGY, tableLine } from './fixtures.ts';

const [KEY, OTHER_KEY] = [Buffer.alloc(32, 7), Buffer.alloc(32, 8)];
const WAIT = { timeout: 10_000, interval: 10 };

/** lb1 is MASTER of both instances. The port is fixed, so each cluster has its own addresses. */
function createCluster({ top = '' } = {}) {
  const subnet = `127.49.${randomInt(1, 250)}`;
  const time = { skippedMs: 0, limits: new Set() };
  const clock = {
    now: () => systemClock.now() + time.skippedMs,
    wall: () => systemClock.wall() + time.skippedMs,
    setTimer: (_atMs, expire) => {
      time.limits.add(expire);
      return () => time.limits.delete(expire);
    },
  };
  const createDirector = (self, address, state) => ({
    self,
    address,
    keys: [KEY],
    table: new FakeConnectionTable(),
    events: [],
    templates: [],
    isInContact: true,
    lastMessageMs: 0,
    reports: ['public', 'six'].map((name) => instanceReport({ name, state })),
  });
  const [lb1, lb2] = [createDirector('lb1', `${subnet}.11`, 'MASTER'), createDirector('lb2', `${subnet}.12`, 'BACKUP')];
  const describePeer = (peer) => {
    if (peer.isInContact) peer.lastMessageMs = clock.now();
    const masters = peer.reports[0].state === 'MASTER' ? ['10.77.1.100', 'fd77:1::100'] : [];
    const lastMessage = { atMs: peer.lastMessageMs, masters, offersResync: peer.offers ?? peer.manager.isOffered };
    return { director: peer.self, address: peer.address, lastMessage };
  };
  for (const [own, peer] of [
    [lb1, lb2],
    [lb2, lb1],
  ])
    own.manager = new ResyncManager({
      clock,
      resyncTransport: tlsTransport,
      connectionTable: own.table,
      journal: { log: (_level, code) => own.events.push(code) },
      view: createLiveView(() => ({
        peers: { all: [describePeer(peer)] },
        vrrp: { instances: own.reports },
        table: { entries: own.counters?.() ?? [], hearsSync: own.hearsSync ?? true },
      })),
      keys: () => own.keys,
      relayedVips: () => [],
      templates: { hear: (templates) => own.templates.push(...templates), settle: async () => {} },
      listMappings: async () => own.mappings,
      readTimeouts: async () => TIMEOUTS,
      onChange: () => {},
    });
  const start = (...directors) => {
    for (const { self, manager } of directors) {
      const stored = storedConfig(TOPOLOGY + top, { self });
      for (const [index, { address }] of [lb1, lb2].entries()) stored.config.directors[index].dips[0].address = address;
      manager.configure(stored);
    }
  };
  const read = () => {
    for (const { manager } of [lb1, lb2]) manager.update();
    return lb2.manager.states[0];
  };
  const waitFor = async (state) => {
    await expect.poll(() => read().state, WAIT).toBe(state);
    return read();
  };
  onTestFinished(() => [lb1, lb2].forEach(({ manager }) => void manager.configure(null)));
  return { lb1, lb2, time, start, read, waitFor };
}

const listPorts = ({ table }) => table.loaded.map(({ clientPort }) => clientPort).sort((a, b) => a - b);
const toPorts = (count, first = 1_000) => Array.from({ length: count }, (_, index) => first + index);

describe('a resync', () => {
  it('loads each open entry once, and reports the result', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    lb1.table.lines = [
      ...idleLines(2_000),
      tableLine({ state: 'FIN_WAIT' }),
      tableLine({ virtual: ['10.77.1.100', 81] }),
    ];
    lb2.table.lines = idleLines(5, { client: ['10.9.0.2', 5] });
    start(lb1, lb2);
    const text = formatResync(await waitFor('complete'));
    expect(text).toMatch(
      /^resync from lb1: complete, 2000 entries copied, 1 left out \(unknown service.*\), [\d.]+ s$/,
    );
    expect(listPorts(lb2)).toEqual(toPorts(2_000));
    await expect.poll(() => lb1.manager.states[0].state, WAIT).toBe('complete');
    expect(lb1.table.loaded).toEqual([]);
    expect([lb2.manager.alarms, lb2.events]).toEqual([[], ['ipvs.resync_completed']]);
  });

  it('finds the lines that the kernel skips when earlier entries expire, even if the counters are unchanged', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    const destinations = [{ active: 300, inactive: 0, persistent: 0 }];
    lb1.counters = () => [{ service: { id: { protocol: 'tcp' } }, stats: { connections: 9 }, destinations }];
    lb1.table.lines = [...idleLines(20, { state: 'CLOSE' }), ...idleLines(300)];
    lb1.table.afterPage = () => lb1.table.lines[0].includes('CLOSE') && lb1.table.lines.splice(0, 20);
    start(lb1, lb2);
    expect(await waitFor('complete')).toMatchObject({ passes: 2, copied: 300 });
    expect(listPorts(lb2)).toEqual(toPorts(300));
  });

  it.each([
    ['is idle', 600, 3],
    ['has an earlier, longer timeout', 1_800, 3],
    ['has just had a packet', 899, 2],
  ])('repeats the listing only as needed if it finds an entry that %s', async (_name, expires, passes) => {
    const { lb1, start, waitFor, lb2 } = createCluster();
    lb1.table.lines = [tableLine()];
    const listings = [[tableLine(), ...idleLines(1, { expires })]];
    lb1.table.afterPage = () => {
      lb1.table.lines = listings.shift() ?? lb1.table.lines;
    };
    start(lb1, lb2);
    expect(await waitFor('complete')).toMatchObject({ passes, copied: 2 });
  });

  it('does not revive a connection that closes between the listing and the loading', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    lb1.table.lines = idleLines(1);
    const closed = { protocol: 'tcp', client: '0A090001', clientPort: 1_000, virtual: '0A4D0164', virtualPort: 80 };
    const rest = { destination: '0A4D0115', destinationPort: 80, flags: 0x183, state: 4, mark: 0, timeoutSeconds: 120 };
    lb1.table.afterPage = () => {
      lb1.table.lines = [];
      lb2.table.receive(encodeSyncMessages(51, [{ ...closed, ...rest }])[0]);
    };
    start(lb1, lb2);
    await waitFor('complete');
    expect(lb2.table.loaded.map(({ state }) => state).join()).toMatch(/^4,1(,4)+$/);
  });

  it('keeps the entries of a MASTER that copies from a lame duck', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    [lb1.reports, lb2.reports] = [lb2.reports.map((report) => ({ ...report, lameDuckUntil: 1 })), lb1.reports];
    lb1.table.lines = idleLines(5, { origin: 'LOCAL' });
    lb1.counters = () => [
      { service: { id: {} }, stats: {}, destinations: [{ active: 5, inactive: 0, persistent: 0 }] },
    ];
    lb2.table.lines = idleLines(3, { state: 'FIN_WAIT' });
    start(lb1, lb2);
    await waitFor('complete');
    expect(listPorts(lb2)).toEqual([1_003, 1_004]);
  });

  it.each([
    ['small', 0, [1_001, 1_002]],
    ['slow', 60_000, [1_002]],
  ])('does not revive a connection that a MASTER with a %s table opens and closes meanwhile', async (_, ms, ports) => {
    const { lb1, lb2, time, start, read, waitFor } = createCluster();
    [lb1.reports, lb2.reports] = [lb2.reports.map((report) => ({ ...report, lameDuckUntil: 1 })), lb1.reports];
    lb1.counters = () => [
      { service: { id: {} }, stats: {}, destinations: [{ active: 3, inactive: 0, persistent: 0 }] },
    ];
    lb1.table.lines = [...idleLines(2, { origin: 'LOCAL', expires: 899 }), idleLines(3, { origin: 'LOCAL' })[2]];
    lb1.table.afterPage = () => {
      lb2.table.lines = idleLines(1, { state: 'FIN_WAIT' });
      lb1.table.afterPage = () => {};
      // One large step would count as lost contact.
      for (; time.skippedMs < ms; read()) time.skippedMs += 1_000;
    };
    start(lb1, lb2);
    await waitFor('complete');
    expect(listPorts(lb2)).toEqual(ports);
  });

  it('runs again when contact returns, after a fault and on request', async () => {
    const { lb1, lb2, time, start, read, waitFor } = createCluster();
    start(lb1, lb2);
    await waitFor('complete');
    const causes = [
      () => (time.skippedMs += 3_000),
      () => lb2.manager.onTransitions([{ from: 'FAULT', to: 'BACKUP' }]),
      () => lb2.manager.request(),
    ];
    for (const [index, cause] of causes.entries()) {
      lb1.table.lines = idleLines(index + 1);
      expect(read()).toMatchObject({ state: 'complete', copied: index });
      cause();
      expect(await waitFor('complete')).toMatchObject({ copied: index + 1 });
    }
  });

  it('stops at its time limit, with an alarm until the missing entries have expired', async () => {
    const { lb1, lb2, time, start, read, waitFor } = createCluster({ top: 'ipvs: { timeouts: { tcp: 1h } }' });
    const destinations = [{ active: 2_400, inactive: 0, persistent: 0 }];
    lb1.counters = () => [{ service: { id: {} }, stats: {}, destinations }];
    lb1.table.lines = idleLines(2_400);
    lb1.table.afterPage = (at) => at >= 600 && new Promise(() => {});
    start(lb1, lb2);
    await expect.poll(() => formatResync(read()), WAIT).toMatch(/running, 600 entries copied, 25% of the table read/);
    lb1.isInContact = false;
    time.skippedMs += RESYNC_LIMIT_MS;
    for (const expire of time.limits) expire();
    await waitFor('incomplete');
    expect(lb2.manager.alarms).toEqual([expect.stringMatching(/incomplete, 600 entries.*25%.*lose idle connections/)]);
    time.skippedMs += 3 * RESYNC_LIMIT_MS;
    expect(lb2.manager.alarms).toEqual([]);
  });

  it('is pending as soon as the sync daemon runs, so that no decision overlooks it before the next update', () => {
    const { lb1, lb2, time, start, read } = createCluster();
    [lb1.offers, lb2.hearsSync] = [true, false];
    start(lb2);
    time.skippedMs += 5_000;
    expect(read().state).toBe('unavailable');
    lb2.hearsSync = true;
    expect([lb2.manager.isUnderWay, lb2.manager.states[0].state]).toEqual([true, 'pending']);
  });

  it('is unavailable, without an alarm, from an older release', async () => {
    const { lb1, lb2, start, read } = createCluster();
    lb1.offers = false;
    start(lb2);
    expect(formatResync(read())).toMatch(/unavailable.*0\.14\.0/);
    expect([lb2.manager.isUnderWay, lb2.manager.alarms]).toEqual([false, []]);
  });
});

describe('the channel', () => {
  it('works during a key change, but gives an alarm and no entry with another key', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    lb1.table.lines = idleLines(1);
    lb2.keys = [OTHER_KEY];
    start(lb1, lb2);
    await waitFor('failed');
    expect(lb2.manager.alarms).toEqual([
      expect.stringMatching(/cannot copy .* lb1.*does not accept this director's key/),
    ]);
    expect([lb2.manager.isUnderWay, lb2.table.loaded]).toEqual([false, []]);
    lb2.keys = [OTHER_KEY, KEY];
    lb2.manager.request();
    expect(await waitFor('complete')).toMatchObject({ copied: 1 });
    expect(lb2.manager.alarms).toEqual([]);
  });

  it('answers neither a host that is no peer, nor a peer without TLS', async () => {
    const { lb1, lb2, start } = createCluster();
    start(lb1);
    await expect.poll(() => lb1.manager.isOffered, WAIT).toBe(true);
    await expect(tlsTransport.connect(lb2.address.replace(/12$/, '13'), lb1.address, [KEY])).rejects.toThrow();
    const plain = connect({ host: lb1.address, port: 8112, localAddress: lb2.address }).on('error', () => {});
    plain.write('{"type":"open","hasStarted":true}\n');
    expect(Buffer.concat(await plain.toArray().catch(() => [])).toString()).not.toContain('offer');
    const channel = new Channel(systemClock, await tlsTransport.connect(lb2.address, lb1.address, [KEY]));
    channel.send({ type: 'open', hasStarted: true });
    expect(await channel.receive(offerSchema)).toMatchObject({ entries: 'current' });
    channel.close();
  });

  it.each([
    ['a malformed line', { type: 'batch', lines: [tableLine(), tableLine().slice(0, 30)], listed: 2 }, /invalid entry/],
    ['a malformed batch', { type: 'batch', lines: [tableLine()], listed: -1 }, /invalid message/],
  ])('loads nothing of a batch with %s', async (_name, batch, problem) => {
    const { lb1, lb2, start, waitFor } = createCluster();
    const answer = async (channel) => {
      await channel.receive(openSchema);
      channel.send({ type: 'offer', entries: 'current', size: 2, timeouts: TIMEOUTS });
      await channel.receive(nextSchema);
      channel.send(batch);
    };
    const onStream = (stream) => void answer(new Channel(systemClock, stream)).catch(() => {});
    const listener = tlsTransport.createListener({ keys: () => [KEY], isPeer: () => true, onStream });
    onTestFinished(() => listener.bind(undefined));
    listener.bind(lb1.address);
    lb1.offers = true;
    start(lb2);
    expect((await waitFor('failed')).problem).toMatch(problem);
    expect(lb2.table.loaded).toEqual([]);
  });

  it('gives both directors the cause if the peer cannot list its table', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    lb1.table.lines = idleLines(1);
    lb1.table.afterPage = () => Promise.reject(new Error('cannot read /proc/net/ip_vs_conn:\nENOMEM'));
    start(lb1, lb2);
    expect((await waitFor('failed')).problem).toMatch(/^it cannot list the table: cannot read .*ENOMEM$/);
    expect(lb1.events).toEqual(['ipvs.resync_failed']);
  });

  it.each([
    [/got no answer for 15 s/, () => {}],
    [/was cut off/, (socket) => socket.destroy()],
    [
      /failed \(ERR_SSL_\w+\); check that no other program/,
      (socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n'),
    ],
  ])('does not blame the key if the handshake %s', async (problem, answer) => {
    const { lb1, lb2 } = createCluster();
    const expiry = new AbortController();
    const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(expiry.signal);
    const server = createServer((socket) => {
      socket.on('error', () => {}).once('data', () => answer(socket) ?? expiry.abort());
      onTestFinished(() => socket.destroy());
    });
    onTestFinished(() => [timeout.mockRestore(), server.close()]);
    await once(server.listen(8112, lb1.address), 'listening');
    await expect(tlsTransport.connect(lb2.address, lb1.address, [KEY])).rejects.toThrow(problem);
  });

  it('gives an alarm while another program has the port', async () => {
    const { lb1, lb2, start, waitFor } = createCluster();
    const other = createServer().listen(8112, lb1.address);
    await once(other, 'listening');
    start(lb1, lb2);
    await expect.poll(() => lb1.manager.alarms.join(), WAIT).toMatch(/EADDRINUSE.*free TCP port 8112/);
    other.close();
    await waitFor('complete');
    expect(lb1.manager.alarms).toEqual([]);
  });
});

it("passes on a MASTER's templates, and carries its source NAT mappings in batches", async () => {
  const { lb1, lb2, start, waitFor } = createCluster();
  const ends = { client: '0A090001', virtual: '0A4D0164', destination: '0A4D0115', source: '0A4D0164' };
  const ports = { virtualPort: 80, destinationPort: 80, sourcePort: 1 };
  lb1.mappings = toPorts(1_300).map((clientPort) => ({ protocol: 'tcp', ...ends, ...ports, clientPort }));
  lb1.table.lines = [...idleLines(2), tableLine({ client: ['10.9.0.1', 0], state: 'ASSURED', expires: 200 })];
  start(lb1, lb2);
  await waitFor('complete');
  expect(lb2.templates).toMatchObject([{ clientPort: 0, destination: '0A4D0115' }]);
  expect(await lb2.manager.fetchMappings(lb1)).toEqual(lb1.mappings);
  lb1.mappings = [{ ...lb1.mappings[0], source: 'text' }];
  await expect(lb2.manager.fetchMappings(lb1)).rejects.toThrow('invalid message');
});
