/**
 * Tests duplicate address detection: when probes are sent, which replies count as conflicts, and the resulting states.
 */

import { describe, expect, it } from 'vitest';
import type { Claim } from '../../../../src/agent/vrrp/protocol/address-conflicts.ts';
import type { InstanceSetup } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import type { FoundAddressState } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import {
  masterDownMs,
  PROBE_INTERVAL_MS,
  PROBE_ROUND_MS,
} from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { address, instanceSetup, VIRTUAL_ADDRESS } from './config-fixtures.ts';
import { RouterDriver } from './router-driver.ts';
import { listAllProbedLinks } from './router-queries.ts';
import { stepRouter } from './step-router.ts';

const VIP = '10.9.0.100';
const FOREIGN = '02:00:00:00:00:99';
const PEER = '02:00:00:00:00:01';
const DOWN = masterDownMs(3, 100, 1000);
const WAITS = 'the duplicate address check of its VIPs';
const setup = (more: Partial<InstanceSetup> = {}): InstanceSetup =>
  instanceSetup({ neighbours: [address('10.9.0.1')], ...more });
const fault = (vip = VIP, mac = FOREIGN, on = 'eth1'): string =>
  `${vip} on ${on} is already in use by ${mac}, which is not a director`;

/** The router of director 10.9.0.2, started at time 0. */
class TestRouter extends RouterDriver {
  constructor(setups: readonly InstanceSetup[] = [setup()], found: FoundAddressState = 'absent', up = true) {
    super();
    this.link(up);
    this.configure(setups, Object.fromEntries(setups.map(({ name }) => [name, found])));
  }

  link(up: boolean): this {
    const on = (...own: readonly string[]) => ({ up, addresses: own.map(address) });
    return this.dispatch({ type: 'interfaces', interfaces: { eth1: on('10.9.0.2', 'fe80::2'), eth2: on('10.9.1.2') } });
  }

  configure(setups: readonly InstanceSetup[], found: Readonly<Record<string, FoundAddressState>> = {}): this {
    return this.dispatch({ type: 'config', setups, found, probes: true });
  }

  claim(text: string, mac: string | null, on = 'eth1'): this {
    return this.dispatch({ type: 'claim', interface: on, address: address(text), mac } satisfies {
      type: 'claim';
    } & Claim);
  }

  receive(priority: number, instance = 'public'): this {
    const { vrid, advertised: addresses, advertIntervalMs } = this.getInstance(instance).setup;
    const advertisement = { version: 3, vrid, priority, addresses, advertIntervalMs, authentication: null } as const;
    return this.dispatch({ type: 'advertisement', instance, advertisement, source: address('10.9.0.1') });
  }

  getInstance(name = 'public') {
    const instance = this.router.instances[name];
    if (instance === undefined) throw new Error(`no instance ${name}`);
    return instance;
  }

  get probes() {
    return this.effects.filter((effect) => effect.type === 'probe');
  }

  get transitions(): string[] {
    return this.effects.flatMap((effect) =>
      effect.type === 'transition' ? `${effect.atMs} ${effect.from} -> ${effect.to}` : [],
    );
  }
}

/** Returns a router that has just entered FAULT because another host uses the VIP. */
const faulty = (...setups: InstanceSetup[]): TestRouter =>
  new TestRouter(setups.length > 0 ? setups : undefined).claim(VIP, FOREIGN).until(DOWN);

describe('probes', () => {
  it('are sent three times at start-up, for the VIP, a local address and the other directors', () => {
    const driver = new TestRouter().until(DOWN - 1);
    const addresses = [VIP, '10.9.0.2', '10.9.0.1'];
    expect(driver.probes).toEqual(
      [0, 1, 2].map((turn) => ({ type: 'probe', instance: 'public', interface: 'eth1', addresses, atMs: turn * PROBE_INTERVAL_MS })), // biome-ignore format: short
    );
  });

  it('run during master_down and do not delay the election', () => {
    const driver = new TestRouter();
    expect(driver.getInstance().waitingFor).toBe(WAITS);
    expect(driver.until(PROBE_ROUND_MS - 1).getInstance().waitingFor).toBe(WAITS);
    expect(driver.until(PROBE_ROUND_MS).getInstance().waitingFor).toBeNull();
    expect(driver.until(DOWN).transitions).toEqual(['0 INIT -> BACKUP', `${DOWN} BACKUP -> MASTER`]);
  });

  it('are timed to finish when the link-up delay ends', () => {
    const startAfter = { linkUpMs: 5000, verdicts: false };
    const driver = new TestRouter([setup({ startAfter })]).until(4999);
    expect(driver.probes.map(({ atMs }) => atMs)).toEqual([4400, 4600, 4800]);
    expect(driver.until(5000).getInstance().waitingFor).toBeNull();
  });

  it('delay an instance with a short interval, or the address owner, only by the probe round', () => {
    const quick = new TestRouter([setup({ advertIntervalMs: 100 })]).until(PROBE_ROUND_MS + 100);
    const owner = new TestRouter([setup({ basePriority: 255 })]).until(PROBE_ROUND_MS + 1000);
    expect([quick.getInstance().state, owner.getInstance().state]).toEqual(['MASTER', 'MASTER']);
  });

  it.each<FoundAddressState>(['fresh', 'stale'])('are not sent if the VIPs are found %s', (found) => {
    const driver = new TestRouter([setup()], found).until(20_000);
    expect([driver.probes, driver.getInstance().state]).toEqual([[], 'MASTER']);
  });

  it('are not sent by a lame duck, whose VIPs are still on its loopback', () => {
    const driver = new TestRouter([], 'absent');
    const event = { type: 'config', setups: [setup()], found: {}, silentMs: { public: 5000 }, probes: true } as const;
    expect(driver.dispatch(event).probes).toEqual([]);
  });

  it('stop after a dropped packet that proves a peer with the key is alive', () => {
    const driver = new TestRouter().claim(VIP, FOREIGN);
    const [reason, source] = ['hmac-stale', address('10.9.0.1')];
    driver.dispatch({ type: 'dropped', instance: 'public', reason, isAlive: true, source });
    expect(driver.router.probing).toEqual({});
  });

  it('stop after the first advertisement, so that they never delay a failover', () => {
    const driver = new TestRouter().receive(200).until(999);
    expect([driver.probes.length, driver.getInstance().waitingFor, driver.router.probing]).toEqual([1, null, {}]);
    driver
      .receive(200)
      .claim(VIP, FOREIGN)
      .until(999 + DOWN);
    expect(driver.getInstance()).toMatchObject({ state: 'MASTER', cause: '10.9.0.1 stopped advertising' });
  });

  it.each([0, 1, 99])('stop after an advertisement with priority %i', (priority) => {
    expect(new TestRouter().claim(VIP, FOREIGN).receive(priority).router.probing).toEqual({});
  });

  it('wait until the link is up', () => {
    const driver = new TestRouter([setup()], 'absent', false).until(10_000);
    expect(driver.probes).toEqual([]);
    driver.link(true).until(10_000 + PROBE_ROUND_MS);
    expect(driver.probes.map(({ atMs }) => atMs)).toEqual([10_000, 10_200, 10_400]);
    expect(driver.getInstance()).toMatchObject({ state: 'BACKUP', waitingFor: null });
  });

  it('restart if the link goes down during a round', () => {
    const driver = new TestRouter().claim(VIP, FOREIGN).until(300).link(false).until(2000).link(true).until(2000 + PROBE_ROUND_MS); // biome-ignore format: short
    expect(driver.probes.map(({ atMs }) => atMs)).toEqual([0, 200, 2000, 2200, 2400]);
    expect(driver.getInstance()).toMatchObject({ state: 'BACKUP', waitingFor: null });
  });

  it('are sent for a new instance, but not for VIPs that the process already had', () => {
    const driver = new TestRouter().until(DOWN);
    const second = { ...VIRTUAL_ADDRESS, address: address('10.9.0.101') };
    const fresh = setup({ name: 'new', vrid: 52, advertised: [second.address], addresses: [second, VIRTUAL_ADDRESS] });
    driver.configure([setup({ vrid: 53 }), fresh]).until(DOWN + PROBE_ROUND_MS);
    expect(new Set(driver.probes.slice(3).map(({ instance, addresses }) => `${instance} ${addresses[0]}`))).toEqual(
      new Set(['new 10.9.0.101']),
    );
  });

  it('are sent on every interface with a VIP, and only those interfaces are monitored', () => {
    const inside = { ...VIRTUAL_ADDRESS, address: address('10.9.1.100'), interface: 'eth2' };
    const driver = new TestRouter([setup({ addresses: [VIRTUAL_ADDRESS, inside] })]);
    expect(driver.probes.map((probe) => [probe.interface, ...probe.addresses])).toEqual([
      ['eth1', VIP, '10.9.0.2', '10.9.0.1'],
      ['eth2', '10.9.1.100', '10.9.1.2', '10.9.0.1'],
    ]);
    expect(listAllProbedLinks(driver.router).map((item) => `${item.interface} ${item.family}`)).toEqual([
      'eth1 4',
      'eth2 4',
    ]);
    expect(listAllProbedLinks(driver.until(PROBE_ROUND_MS).router)).toEqual([]);
  });

  it('stop when the VIP is removed from the configuration', () => {
    const other = { ...VIRTUAL_ADDRESS, address: address('10.9.0.101') };
    const driver = faulty().configure([setup({ advertised: [other.address], addresses: [other] })]);
    expect([driver.getInstance().state, driver.router.probing]).toEqual(['BACKUP', {}]);
  });

  it('stop when the instance is removed', () => {
    expect(faulty().configure([]).router.probing).toEqual({});
  });
});

describe('probe replies', () => {
  it('from an unknown host cause FAULT, but only after master_down without an advertisement', () => {
    const driver = new TestRouter().claim(VIP, FOREIGN).until(DOWN - 1);
    expect(driver.getInstance()).toMatchObject({ state: 'BACKUP', waitingFor: WAITS });
    driver.until(DOWN);
    expect(driver.getInstance()).toMatchObject({ state: 'FAULT', cause: fault(), faults: [fault()], waitingFor: null });
    expect(driver.effects.filter(({ type }) => type === 'send' || type === 'add-addresses')).toEqual([]);
  });

  it('that arrive late still count while an earlier reply is waiting for master_down', () => {
    const driver = new TestRouter().claim(VIP, FOREIGN).until(2000).claim(VIP, '02:00:00:00:00:98').until(DOWN);
    expect(driver.getInstance().faults).toEqual([fault(), fault(VIP, '02:00:00:00:00:98')]);
  });

  it('from a MASTER that advertises are ignored', () => {
    const driver = new TestRouter().claim(VIP, FOREIGN).until(900).receive(200).until(3000);
    expect(driver.transitions).toEqual(['0 INIT -> BACKUP']);
  });

  it('from a director are ignored, recognised by the MAC that answers for its own address', () => {
    const driver = new TestRouter().claim(VIP, PEER).claim('10.9.0.1', PEER).until(DOWN);
    expect(driver.getInstance().state).toBe('MASTER');
  });

  it('from the virtual MAC are ignored, because only a director uses it', () => {
    const virtualMac = { interface: 'vrrp4.51', mac: '00:00:5e:00:01:33', transmitFrom: 'virtual' } as const;
    const addresses = setup().addresses.map((item) => ({ ...item, interface: virtualMac.interface }));
    const driver = new TestRouter([setup({ virtualMac, addresses })]);
    const mac = { up: false, addresses: [] };
    driver.dispatch({
      type: 'interfaces',
      interfaces: { eth1: { up: true, addresses: [address('10.9.0.2')] }, 'vrrp4.51': mac },
    });
    driver
      .claim('10.9.0.1', PEER)
      .claim(VIP, virtualMac.mac)
      .until(2 * DOWN + 1000);
    expect(driver.getInstance().state).toBe('MASTER');
  });

  it('from a proxy ARP router are ignored, recognised because it answers for a local address', () => {
    const driver = new TestRouter().claim('10.9.0.2', FOREIGN).claim(VIP, FOREIGN).until(DOWN);
    expect(driver.getInstance().state).toBe('MASTER');
  });

  it('from a host that also uses the VIP of another local instance are a conflict', () => {
    const [held, wanted] = ['10.9.0.101', VIP].map((text) => ({ ...VIRTUAL_ADDRESS, address: address(text) }));
    const both = [
      setup({ name: 'held', vrid: 52, advertised: [held!.address], addresses: [held!] }),
      setup({ advertised: [wanted!.address], addresses: [wanted!] }),
    ];
    const driver = new TestRouter(both);
    const own = ['10.9.0.101', '10.9.0.2'].map(address);
    driver.dispatch({ type: 'interfaces', interfaces: { eth1: { up: true, addresses: own } } });
    driver.claim('10.9.0.101', FOREIGN).claim(VIP, FOREIGN).until(DOWN);
    expect([driver.getInstance('held').faults, driver.getInstance().faults]).toEqual([
      [fault('10.9.0.101')],
      [fault()],
    ]);
  });

  it('from a third host are a conflict even if a director and a proxy ARP router reply too', () => {
    const driver = new TestRouter().claim('10.9.0.1', PEER).claim(VIP, PEER).claim('10.9.0.2', 'aa').claim(VIP, 'aa');
    expect(driver.claim(VIP, FOREIGN).until(DOWN).getInstance().faults).toEqual([fault()]);
  });

  it('on another interface or for an address that was not probed are ignored', () => {
    const driver = new TestRouter().claim(VIP, FOREIGN, 'eth2').claim('10.9.0.7', FOREIGN).until(DOWN);
    expect(driver.getInstance().state).toBe('MASTER');
  });

  it('without a MAC are a conflict', () => {
    const driver = new TestRouter().claim('10.9.0.1', null).claim(VIP, null).until(DOWN);
    expect(driver.getInstance().cause).toBe(fault(VIP, 'a host with an unknown MAC'));
  });

  it('for many VIPs from one host are combined into one fault', () => {
    const all = Array.from({ length: 5 }, (_, index) => ({ ...VIRTUAL_ADDRESS, address: address(`10.9.0.${100 + index}`) })); // biome-ignore format: short
    const driver = new TestRouter([setup({ addresses: all })]);
    for (const item of all) driver.claim(item.address, FOREIGN);
    expect(driver.until(DOWN).getInstance().cause).toBe(
      `10.9.0.100 10.9.0.101 10.9.0.102 and 2 more on eth1 are already in use by ${FOREIGN}, which is not a director`,
    );
  });

  it('are detected after many unrelated claims', () => {
    const driver = new TestRouter();
    for (let count = 0; count < 300; count++) driver.claim(`10.9.${2 + (count >> 8)}.${count & 255}`, PEER);
    expect(driver.claim(VIP, FOREIGN).until(DOWN).getInstance().state).toBe('FAULT');
  });

  it('are stored only up to a limit', () => {
    const driver = new TestRouter();
    for (let count = 0; count < 1000; count++) driver.claim(VIP, `02:00:00:00:${count >> 8}:${count & 255}`);
    expect(driver.router.probing?.['public']?.claims.length).toBe(256);
  });

  it('for IPv6 VIPs are handled in the same way', () => {
    const vip = { ...VIRTUAL_ADDRESS, address: address('fd09::100'), prefixLength: 128 };
    const six = { family: 6, source: address('fe80::2'), advertised: [vip.address], addresses: [vip] } as const;
    const driver = new TestRouter([setup({ ...six, neighbours: [address('fd09::1'), address('10.9.0.1')] })]);
    expect(driver.probes[0]?.addresses).toEqual(['fd09::100', 'fe80::2', 'fd09::1']);
    expect(driver.claim('fd09::100', FOREIGN).until(DOWN).getInstance().cause).toBe(fault('fd09::100'));
  });
});

describe('an address conflict', () => {
  it('is probed again every master_down and reported with the current MAC', () => {
    const driver = faulty().until(2 * DOWN).claim(VIP, '02:00:00:00:00:98').until(2 * DOWN + PROBE_ROUND_MS); // biome-ignore format: short
    expect(driver.probes.slice(3).map(({ atMs }) => atMs)).toEqual([0, 1, 2].map((turn) => 2 * DOWN + turn * 200));
    expect(driver.getInstance()).toMatchObject({ state: 'FAULT', cause: fault(VIP, '02:00:00:00:00:98') });
  });

  it('that has ended leads to BACKUP, and to MASTER after another master_down', () => {
    const driver = faulty().until(3 * DOWN + PROBE_ROUND_MS);
    const recoveredMs = 2 * DOWN + PROBE_ROUND_MS;
    expect(driver.transitions.slice(1)).toEqual([
      `${DOWN} BACKUP -> FAULT`,
      `${recoveredMs} FAULT -> BACKUP`,
      `${recoveredMs + DOWN} BACKUP -> MASTER`,
    ]);
  });

  it('is probed at most every 3 s', () => {
    const down = masterDownMs(3, 100, 100);
    const driver = new TestRouter([setup({ advertIntervalMs: 100 })]).claim(VIP, FOREIGN).until(5000);
    const concludedMs = Math.max(PROBE_ROUND_MS, down);
    expect(driver.probes.slice(3).map(({ atMs }) => atMs)).toEqual([0, 1, 2].map((turn) => concludedMs + 3000 + turn * 200)); // biome-ignore format: short
  });

  it('is cleared when a MASTER advertises, because the MASTER answers for the VIP', () => {
    const driver = faulty().receive(50);
    expect(driver.getInstance()).toMatchObject({ state: 'BACKUP', cause: `recovered; the fault was: ${fault()}` });
    expect(driver.router.probing).toEqual({});
  });

  it('puts the whole sync group in FAULT', () => {
    const inside = { ...VIRTUAL_ADDRESS, address: address('10.9.1.100'), interface: 'eth2' };
    const group = { syncGroup: 'both' };
    const driver = faulty(
      setup(group),
      setup({ ...group, name: 'inside', vrid: 52, addresses: [inside], advertised: [inside.address] }),
    );
    expect(driver.getInstance('inside')).toMatchObject({
      state: 'FAULT',
      cause: `public of sync group both has a fault: ${fault()}`,
    });
    const healed = driver.until(4 * DOWN);
    expect([healed.getInstance().state, healed.getInstance('inside').state]).toEqual(['MASTER', 'MASTER']);
  });

  it('is reported together with other faults, and all must clear', () => {
    const driver = faulty().link(false);
    expect(driver.getInstance().faults).toEqual(['interface eth1 is down', fault()]);
    driver
      .until(20_000)
      .link(true)
      .until(20_000 + PROBE_ROUND_MS);
    expect(driver.getInstance()).toMatchObject({ state: 'BACKUP', faults: [] });
  });

  it('check runs during a hold, and the hold is shown as the wait reason', () => {
    const holds = [{ instance: null, reason: 'release by root', untilMs: 1000, endsAlone: false }];
    const driver = new TestRouter().dispatch({ type: 'holds', holds });
    expect(driver.getInstance().waitingFor).toBe('release by root');
    expect(driver.until(1000 + DOWN).getInstance().state).toBe('MASTER');
  });
});

describe('without probing', () => {
  it('a claim changes nothing', () => {
    const driver = new TestRouter([setup()], 'stale');
    const before = JSON.stringify(driver.router);
    expect(JSON.stringify(driver.claim(VIP, FOREIGN).router)).toBe(before);
  });

  it('a router state from an older release, which has no probing field, still works', () => {
    const { probing: _none, ...old } = new TestRouter([setup()], 'fresh').router;
    expect(stepRouter(old, { type: 'time' }, 10).router.probing).toEqual({});
  });
});
