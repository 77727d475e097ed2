import { describe, expect, it } from 'vitest';
import { encodeEmptyMessage } from '../../../src/agent/wire/ipvs-sync.ts';
import { parseConnectionLine } from '../../../src/model/ipvs-connection.ts';
import { tableLine } from '../resync/fixtures.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { createDirector, renderTopology, VIP } from './director-fixture.ts';

describe('the test of the sync channel', () => {
  const render = (rest) => renderTopology(`listen: ${VIP}:80, mode: dr`, { rest });

  it('names a peer that is not heard, answers its question, and asks for a resync after a gap', async () => {
    const director = createDirector(render(''));
    const { syncWatch } = director.sessions;
    director.hear(encodeEmptyMessage(52, 'lb1'));
    director.hear(encodeEmptyMessage(51, 'lb9'));
    expect([syncWatch.unheard, director.sent]).toEqual([['lb1'], ['lb2?']]);
    director.hear(encodeEmptyMessage(51, 'lb1?'));
    expect([syncWatch.unheard, director.sent, director.resyncs]).toEqual([[], ['lb2?', 'lb2'], 0]);
    await director.run(10_000);
    expect(syncWatch.unheard).toEqual(['lb1']);
    director.hear(encodeEmptyMessage(51, 'lb1'));
    expect([syncWatch.unheard, director.resyncs]).toEqual([[], 1]);
  });

  it('asks for a resync when a peer has followed to another channel, and expects nothing of an older agent', async () => {
    const director = createDirector(render(''));
    director.hear(encodeEmptyMessage(51, 'lb1'));
    director.stored = storedConfig(render('sync: { transport: unicast }'), { self: 'lb2' });
    director.peer.testsSync = undefined;
    await director.run(500);
    expect(director.sessions.syncWatch.unheard).toEqual([]);
    director.hear(encodeEmptyMessage(51, 'lb1'));
    expect(director.resyncs).toBe(1);
  });
});

it('deletes the UDP flows of a service that gets one-packet scheduling, but not its templates', async () => {
  const render = (isOn) => renderTopology(`listen: ${VIP}:80/udp, mode: dr, persistence: 1m, one_packet: ${isOn}`);
  const director = createDirector(render(false));
  for (const port of [0, 514]) director.table.add({ protocol: 'UDP', client: ['10.9.0.1', port], state: 'UDP' });
  director.sessions.configure(director.stored);
  await director.run(500);
  expect(director.closed.ended).toEqual([]);
  director.stored = storedConfig(render(true), { self: 'lb2' });
  director.sessions.configure(director.stored);
  await director.run(500);
  expect(director.closed.ended).toMatchObject([{ clientPort: 514 }]);
});

describe('conntrackd', () => {
  function setUp() {
    const director = createDirector(renderTopology('', { rest: 'sync: { conntrackd: true }' }));
    const calls = [];
    director.host.startDaemon = (_file, _args, onExit) => {
      calls.push('start');
      director.exit = onExit;
      return { stop: async () => void calls.push('stop') };
    };
    director.host.runShell = async (script) => {
      calls.push(script.split("' ")[1]);
      return { status: 0 };
    };
    return { director, calls };
  }

  it('is told each role, again after a restart, and stops with the key', async () => {
    const { director, calls } = setUp();
    await director.run(2_000);
    director.takeOver();
    await director.run(31_000);
    director.exit('it was ended by SIGKILL');
    await director.run(3_000);
    director.stored = storedConfig(renderTopology(''), { self: 'lb2' });
    await director.run(500);
    expect([calls, director.sessions.alarms]).toEqual([
      ['start', '-f internal', '-R', '-R', 'start', '-R', 'stop'],
      [],
    ]);
  });

  it('raises an alarm if it is not installed', async () => {
    const { director } = setUp();
    director.host.startDaemon = (_file, _args, onExit) => void queueMicrotask(() => onExit('spawn conntrackd ENOENT'));
    await director.run(3_000);
    expect(director.sessions.alarms).toEqual([
      expect.stringMatching(/lose the routed connections: install the package/),
    ]);
  });

  it('samples the open connections that pass through the director', async () => {
    const { director } = setUp();
    const track = (client, isOpen = true) => ({ ...parseConnectionLine(tableLine({ client: [client, 1] })), isOpen });
    director.conntrack.entries = [track('10.9.0.1'), track('10.9.0.2'), track('10.9.0.3', false), track('10.77.1.11')];
    const { total, keys } = await director.sessions.conntrackd.sample();
    expect([total, keys.length]).toEqual([2, 2]);
    expect((await director.sessions.conntrackd.sample([keys[1], 'other'])).keys).toEqual([keys[1]]);
  });
});
