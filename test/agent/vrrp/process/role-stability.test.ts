/** Tests that the MASTER role stays with a director that serves clients, through renames and other changes. */
import { describe, expect, it } from 'vitest';
import { masterDownMs, PROBE_ROUND_MS } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { address, configuration, instance, instance6, vip } from '../protocol/config-fixtures.ts';
import { hmac } from './signing-directors.ts';
import { Segment } from './simulated-segment.ts';

const VIP = '10.9.0.100';
const ADDED = '10.9.0.150';
const FOREIGN = '02:00:00:00:00:99';

/** Starts two directors, waits until a is MASTER, and forgets their transitions. */
function elect(config) {
  const segment = new Segment();
  const [a, b] = [segment.host('a', '10.9.0.1', config), segment.host('b', '10.9.0.2', config)];
  segment.clock.advance(20_000);
  for (const { transitions } of [a, b]) transitions.length = 0;
  return { segment, a, b };
}

/** Advances the clock while another host answers every probe for ADDED. */
function answerProbes(segment, hosts, forMs) {
  for (let ms = 0; ms < forMs; ms += 100) {
    for (const { claims } of hosts) claims.emit({ interface: 'eth1', address: address(ADDED), mac: FOREIGN });
    segment.clock.advance(100);
  }
}

describe('a renamed instance', () => {
  it('keeps its role, its holds and its replay protection, also in a sync group', () => {
    const build = (name) => {
      const inside = instance({ name: 'inside', vrid: 52, vips: [vip('10.9.1.100')] });
      const group = { name: 'both', members: [name, 'inside'], notify: inside.notify, alert: false };
      return configuration([instance({ name, ...hmac() }), inside], { syncGroups: [group] });
    };
    const { segment, a, b } = elect(build('public'));
    const { advertsSent } = a.getReport();
    b.loop.handleMessage({
      type: 'holds',
      holds: [{ instance: 'public', reason: 'ann', untilMs: null, endsAlone: false }],
    });
    b.loop.configure(build('front'), 'b');
    a.loop.configure(build('front'), 'a');
    expect(a.getReport('front')).toMatchObject({ state: 'MASTER', advertsSent });
    expect(b.getReport('front').waitingFor).toBe('ann');
    const signed = segment.lan.sent.findLast(({ payload }) => payload[1] === 51);
    const options = { interface: 'eth1', family: 4, source: address('10.9.0.1'), transport: 'unicast', group: address('224.0.0.18') }; // biome-ignore format: short
    segment.lan.host('copy').open(options, { onPacket: () => {}, onError: () => {} }).send(signed.payload, signed.destination); // biome-ignore format: short
    segment.clock.advance(10_000);
    expect(b.getReport('front').dropped).toEqual({ 'hmac-replayed': 1 });
    expect([a.transitions, b.transitions, a.has(VIP)]).toEqual([[], [], true]);
  });

  it('stays MASTER if its VRID changes too', () => {
    const { a } = elect(configuration([instance()]));
    a.loop.configure(configuration([instance({ name: 'front', vrid: 52 })]), 'a');
    expect([a.getReport('front').state, a.has(VIP)]).toEqual(['MASTER', true]);
  });
});

describe('an added VIP that another host has', () => {
  const wider = configuration([instance({ vips: [vip(VIP), vip(ADDED)] })]);

  it('is not taken in a failover', () => {
    const { segment, a, b } = elect(configuration([instance()]));
    b.loop.configure(wider, 'b');
    void a.loop.stop(true);
    answerProbes(segment, [b], 10_000);
    expect(b.getReport()).toMatchObject({ state: 'MASTER', vips: [VIP, ADDED], owners: [{ mac: FOREIGN }] });
    expect([b.has(VIP), b.has(ADDED)]).toEqual([true, false]);
  });

  it('is not taken after a restart of the process', () => {
    const { segment, a } = elect(configuration([instance()]));
    void a.loop.stop(false);
    const again = segment.host('a', '10.9.0.1', wider, a.kernel);
    answerProbes(segment, [again], 10_000);
    expect([again.getReport().state, again.has(VIP), again.has(ADDED)]).toEqual(['MASTER', true, false]);
  });

  it('is not taken by a new member of a sync group that is MASTER', () => {
    const { segment, a } = elect(configuration([instance()]));
    const inside = instance({ name: 'inside', vrid: 52, vips: [vip(ADDED)] });
    const group = { name: 'both', members: ['public', 'inside'], notify: inside.notify, alert: false };
    a.loop.configure(configuration([instance(), inside], { syncGroups: [group] }), 'a');
    answerProbes(segment, [a], PROBE_ROUND_MS);
    expect([a.getReport('inside').owners.length, a.has(VIP), a.has(ADDED)]).toEqual([1, true, false]);
  });

  it('is forgotten when it is removed from the configuration', () => {
    const { segment, a } = elect(configuration([instance()]));
    a.loop.configure(wider, 'a');
    answerProbes(segment, [a], PROBE_ROUND_MS);
    a.loop.configure(configuration([instance()]), 'a');
    expect([a.getReport().owners, a.getReport().probingVips, a.claims.listening]).toEqual([[], undefined, []]);
  });
});

it('a BACKUP follows its link-local MASTER through a change that replaces all VIPs', () => {
  const { segment, b } = elect(configuration([instance6({ transport: 'multicast' })]));
  b.loop.configure(configuration([instance6({ transport: 'multicast', vips: [vip('fd09::101')] })]), 'b');
  segment.clock.advance(20_000);
  expect(b.transitions).toEqual([]);
});

describe('a preferred director without an IPVS table', () => {
  function startBesideMaster() {
    const config = configuration([instance({ preempt: true })], { services: [{}] });
    const segment = new Segment();
    const b = segment.host('b', '10.9.0.2', config);
    b.loop.handleMessage({ type: 'ready' });
    segment.clock.advance(5_000);
    const a = segment.host('a', '10.9.0.1', config);
    segment.clock.advance(60_000);
    return { segment, a, b };
  }

  it('neither preempts nor accepts a hand-over until it has the table', () => {
    const { segment, a, b } = startBesideMaster();
    b.loop.handleMessage({ type: 'yield', instance: 'public' });
    segment.clock.advance(20_000);
    expect(a.getReport()).toMatchObject({ state: 'BACKUP', waitingFor: 'lvs-agent to program the IPVS table' });
    expect(b.has(VIP)).toBe(true);
    a.loop.handleMessage({ type: 'ready' });
    segment.clock.advance(5_000);
    expect([a.has(VIP), b.has(VIP)]).toEqual([true, false]);
  });

  it('takes over when the MASTER is gone', () => {
    const { segment, a } = startBesideMaster();
    segment.lan.cut.add('b');
    segment.clock.advance(masterDownMs(3, 110, 1000) + 1_000);
    expect(a.has(VIP)).toBe(true);
  });
});

it('a removed director releases the VIP at once, and the MASTER announces it again', () => {
  const segment = new Segment();
  const a = segment.host('a', '10.9.0.1', configuration([instance({ speakers: instance().speakers.slice(0, 1) })]));
  segment.clock.advance(15_000);
  const b = segment.host('b', '10.9.0.2', configuration([instance()]));
  segment.clock.advance(5_000);
  expect([a.has(VIP), b.has(VIP)]).toEqual([true, true]);
  const hold = { instance: 'public', reason: 'removed', untilMs: null, endsAlone: false, isFault: true };
  b.loop.handleMessage({ type: 'holds', holds: [hold] });
  expect([b.getReport().state, b.getReport().cause, b.has(VIP)]).toEqual(['FAULT', 'removed', false]);
  const announced = a.announced().length;
  segment.clock.advance(5_000);
  expect(a.announced().length).toBeGreaterThan(announced);
});

it('a hand-over is logged with the cause that the supervisor gives', () => {
  const { segment, a } = elect(configuration([instance()]));
  const cause = 'automatic failover: checks failed on a and passed on b';
  a.loop.handleMessage({ type: 'yield', instance: 'public', cause });
  segment.clock.advance(2_000);
  expect(a.transitions[0].cause).toContain(`handed over (${cause})`);
});

it('a recovery is logged as such when the interface is up again', () => {
  const { segment, b } = elect(configuration([instance()]));
  for (const running of [false, true]) {
    b.kernel.setLink({ index: 2, name: 'eth1', running });
    segment.clock.advance(5_000);
  }
  expect(b.transitions).toMatchObject([
    { to: 'FAULT', cause: 'interface eth1 is down' },
    { to: 'BACKUP', cause: 'recovered; the fault was: interface eth1 is down' },
  ]);
});

it('advertisements that the kernel refuses are not counted as sent', () => {
  const { segment, a } = elect(configuration([instance()]));
  const { advertsSent } = a.getReport();
  segment.lan.cut.add('a');
  segment.clock.advance(5_000);
  expect([advertsSent > 0, a.getReport().advertsSent]).toEqual([true, advertsSent]);
});
