import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Announcer } from '../../../src/agent/bgp/announcer.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeAnnouncementNetwork } from '../kernel/fakes/fake-announcement-network.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { createLiveView, NO_QUORUM, WELL } from '../view-fixture.ts';

const VIP = '10.9.0.1';

/** An external daemon has no sessions to poll. The last-resort route is turned on after the validation. */
function buildConfig(keys = {}) {
  const stored = storedConfig(`
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web: { rip: 10.0.0.21 } }
bgp: { daemon: external, announce: { public: { vips: [${VIP}] } } }
services: { http: { listen: "${VIP}:80", mode: dr } }`);
  Object.assign(stored.config.bgp.announcements[0], { lastResort: true }, keys);
  return stored;
}

function createFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-announcer-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function start({
  own = {},
  peer = {},
  keys = {},
  network = new FakeAnnouncementNetwork(),
  stateFolder = createFolder(),
} = {}) {
  const clock = new FakeClock();
  const message = { generation: 1, hash: 'hash-1', announcedVips: [VIP], degradedVips: [], ...peer };
  const seen = {
    delayMs: 0,
    isConfigured: true,
    errorsSinceMs: null,
    hasFirstResults: true,
    hearsSync: true,
    isResyncing: false,
    ...own,
  };
  const stored = buildConfig(keys);
  const view = createLiveView(() => {
    const { rating = WELL, hasOtherDrains = () => false, errorsSinceMs, hearsSync } = seen;
    const all = [{ director: 'lb2', lastMessage: { atMs: clock.now(), ...message } }];
    return {
      nowMs: clock.now(),
      stored,
      checks: { overdueMs: seen.delayMs, awaitsFirstResults: !seen.hasFirstResults, getRating: () => rating },
      table: { hasMarks: seen.isConfigured, errorsSinceMs, hearsSync },
      peers: { all, withOtherLists: all.filter(hasOtherDrains) },
      resync: { isUnderWay: seen.isResyncing },
    };
  });
  const journal = new Journal(
    () => {},
    () => 0,
  );
  const announcer = new Announcer({
    ...createRuntime(),
    clock,
    journal,
    stateFolder,
    announcementNetwork: network,
    bird: { close() {} },
    view,
    createDigester: () => () => '',
    listTrackers: () => [],
    onChange() {},
  });
  onTestFinished(() => announcer.stop(false));
  announcer.configure(stored);
  const after = (ms) => {
    clock.advance(ms);
    const { state, reason } = announcer.state.announcements[0];
    return reason === null ? state : `${state}: ${reason}`;
  };
  return { announcer, stateFolder, clock, network, seen, message, after };
}

const FAILING = { rating: NO_QUORUM };

it('accepts packets at once, and announces after the link has been up', () => {
  const { network, after } = start();
  expect([after(1_000), network.accepted, network.on('lvs0')]).toEqual([
    expect.stringContaining('just come up'),
    [VIP],
    {},
  ]);
  expect([after(1_000), network.on('lvs0'), network.on('lvs1')]).toEqual(['announced', { [VIP]: 10 }, { [VIP]: null }]);
});

it.each([
  [{ own: { isConfigured: false } }, /^waiting: the IPVS table/],
  [{ own: { hasFirstResults: false } }, /^waiting: a health check/],
  [{ own: { hasFirstResults: false }, keys: { startAfter: { linkUpMs: 0, verdicts: false } } }, /^announced/],
  [{ own: { isResyncing: true } }, /^waiting: the resync/],
  [{ own: { hearsSync: false } }, /^waiting: connection sync/],
  [{ own: { hasOtherDrains: () => true } }, /^waiting: the drains differ/],
  [{ peer: { generation: 2, hash: 'other' } }, /^waiting: lb2 has a newer configuration/],
  [{ own: { isResyncing: true }, peer: { announcedVips: undefined, generation: 2, hash: 'other' } }, /^announced/],
  [{ own: { isResyncing: true }, peer: { atMs: -9_000 } }, /^announced/],
  [{ peer: { generation: 2, isRecipientRemoved: true } }, /^withdrawn: the configuration of lb2/],
  [{ own: FAILING }, /^withdrawn: the checks of service http fail here, but pass on lb2/],
  [{ own: FAILING, peer: { degradedVips: [VIP] } }, /^announced/],
  [{ own: FAILING, peer: { announcedVips: [] } }, /^announced/],
  [{ own: FAILING, peer: { degradedVips: [VIP] }, keys: { onQuorumLoss: 'withdraw' } }, /^withdrawn: service http/],
])('decides after 5 s with %j', (options, expected) => {
  const { network, after } = start(options);
  const outcome = after(5_000);
  expect(outcome).toMatch(expected);
  expect(VIP in network.on('lvs0')).toBe(outcome === 'announced');
});

it('limits the waits for check results, drains and the sync daemon', () => {
  const { after } = start({ own: { hasFirstResults: false, hearsSync: false, hasOtherDrains: () => true } });
  expect([after(29_000), after(1_000)]).toEqual([expect.stringMatching(/^waiting/), 'announced']);
});

it('extends the lease for a restart, and the next process adopts it before it is ready', async () => {
  const { announcer, network, after } = start();
  after(2_000);
  await announcer.stop(false);
  expect(network.on('lvs0')).toEqual({ [VIP]: 30 });
  const next = start({ network, own: { isConfigured: false, isResyncing: true } });
  expect([next.after(0), network.on('lvs0')]).toEqual(['announced', { [VIP]: 10 }]);
});

it('keeps only the last-resort route after a stop, and while the health checks are stuck', async () => {
  const { announcer, network, seen, after } = start();
  after(2_000);
  seen.delayMs = 30_000;
  expect([after(1_000), network.on('lvs0'), network.on('lvs1')]).toEqual([
    expect.stringContaining('no progress'),
    {},
    { [VIP]: null },
  ]);
  seen.delayMs = 0;
  expect(after(1_000)).toBe('announced');
  await announcer.stop(true);
  expect([network.on('lvs0'), network.on('lvs1'), network.accepted]).toEqual([{}, { [VIP]: null }, [VIP]]);
});

it('removes both routes after lasting table errors, and tells the peers at once', () => {
  const { announcer, network, seen, after } = start();
  after(2_000);
  seen.errorsSinceMs = 3_000;
  expect([after(5_000), announcer.degradedVips]).toEqual(['announced', [VIP]]);
  expect([after(6_000), network.on('lvs0'), network.on('lvs1')]).toEqual([expect.stringMatching(/^withdrawn/), {}, {}]);
});

it('joins again after its link was down', () => {
  const { network, seen, message, after } = start();
  after(2_000);
  [network.interfaces[0].running, message.atMs] = [false, -9_000];
  expect(after(1_000)).toMatch(/^waiting: no router/);
  network.interfaces[0].running = true;
  delete message.atMs;
  seen.isResyncing = true;
  expect(after(9_000)).toMatch(/^waiting: the resync/);
});

it('withdraws a removed VIP first, and stops accepting it only afterwards', async () => {
  const { announcer, clock, network, after } = start();
  after(2_000);
  const left = announcer.leave(null);
  clock.advance(3_000);
  await left;
  expect([network.on('lvs0'), network.on('lvs1'), network.accepted]).toEqual([{}, {}, [VIP]]);
  announcer.configure(null);
  expect([network.interfaces.length, network.accepted, announcer.state]).toEqual([1, [], undefined]);
});

it('leaves an interface lvs0 of another program alone', () => {
  const network = new FakeAnnouncementNetwork();
  network.interfaces.push({ index: 3, name: 'lvs0', up: true, running: true, alias: '' });
  network.addAddresses('lvs0', ['10.8.0.1'], null);
  expect(start({ network }).after(3_000)).toMatch(/^failed: another program has created the interface lvs0/);
  expect(network.on('lvs0')).toEqual({ '10.8.0.1': null });
});

it('stays withdrawn after a reboot, and joins in the usual order afterwards', () => {
  const { announcer, network, stateFolder, after } = start();
  after(2_000);
  announcer.setWithdrawal({ owner: 'ops', reason: 'new card', since: 1 });
  expect([network.on('lvs0'), network.on('lvs1'), network.accepted]).toEqual([{}, {}, [VIP]]);
  const next = start({ stateFolder, own: { isResyncing: true }, peer: { atMs: -9_000 } });
  expect([next.after(60_000), next.network.on('lvs0')]).toEqual(['withdrawn: requested by ops (new card)', {}]);
  delete next.message.atMs;
  next.announcer.setWithdrawal(undefined);
  expect([next.after(1_000), readdirSync(stateFolder)]).toEqual([expect.stringMatching(/^waiting: the resync/), []]);
  next.seen.isResyncing = false;
  expect(next.after(1_000)).toBe('announced');
});

it.each(['', '{"owner":', 'null', '[]'])('takes the damaged file %j for a withdrawal, at every start', (text) => {
  const stateFolder = createFolder();
  writeFileSync(join(stateFolder, 'withdrawal.json'), text);
  expect(start({ stateFolder }).after(5_000)).toMatch(/^withdrawn.*unreadable/);
  const { announcer, after } = start({ stateFolder });
  expect(after(5_000)).toMatch(/^withdrawn/);
  announcer.setWithdrawal(undefined);
  expect(start({ stateFolder }).after(5_000)).toBe('announced');
});

it.each([
  [{}, 0],
  [{ keys: { minDirectors: 2 } }, 1],
  [{ peer: { degradedVips: [VIP] } }, 1],
  [{ peer: { atMs: -9_000 } }, 1],
])('counts its healthy peers before a withdrawal with %j', (options, objections) => {
  const { announcer, after } = start(options);
  expect([after(5_000), announcer.findWithdrawalObjections().length]).toEqual(['announced', objections]);
});
