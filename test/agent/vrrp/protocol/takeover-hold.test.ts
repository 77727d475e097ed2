/** Tests which instances a hold blocks, when it ends, and that it does not affect a MASTER. */
import { describe, expect, it } from 'vitest';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import type { Hold } from '../../../../src/agent/vrrp/protocol/takeover-hold.ts';
import { masterDownMs } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { address, configuration, instance, vip } from './config-fixtures.ts';
import { RouterDriver } from './router-driver.ts';

const HOST = [{ interface: 'eth1', address: address('10.9.0.2'), prefixLength: 24 }];
const config = configuration([
  instance(),
  instance({ name: 'second', vrid: 52, vips: [vip('10.9.0.101')] }),
  instance({ name: 'quick', vrid: 53, vips: [vip('10.9.0.102')], preempt: true, advertIntervalMs: 100 }),
]);
const DOWN = masterDownMs(3, 100, 1000);
const held = (change: Partial<Hold> = {}): Hold => ({
  instance: 'public',
  reason: 'release by root',
  untilMs: null,
  endsAlone: false,
  ...change,
});

/** The router of director `b`, started at time 0. */
class TestRouter extends RouterDriver {
  constructor(from = config, found: 'absent' | 'fresh' = 'absent') {
    super();
    const { instances } = resolveSetups(from, 'b', HOST);
    this.dispatch({ type: 'interfaces', interfaces: { eth1: { up: true, addresses: [address('10.9.0.2')] } } });
    this.dispatch({
      type: 'config',
      setups: instances,
      found: Object.fromEntries(instances.map(({ name }) => [name, found])),
    });
  }

  hold(...holds: readonly Hold[]): this {
    return this.dispatch({ type: 'holds', holds });
  }

  receive(priority: number, name = 'public', vrid = 51): this {
    const advertisement = {
      version: 3 as const,
      vrid,
      priority,
      addresses: [address('10.9.0.100')],
      advertIntervalMs: 1000,
      authentication: null,
    };
    return this.dispatch({ type: 'advertisement', instance: name, advertisement, source: address('10.9.0.1') });
  }

  describeState(name = 'public'): string {
    const found = this.router.instances[name];
    return `${found?.state}${found?.waitingFor ? `, waits for ${found.waitingFor}` : ''}`;
  }
}

describe('a hold', () => {
  it('keeps its instance from becoming MASTER and does not affect others', () => {
    const driver = new TestRouter().hold(held()).until(60_000);
    expect(driver.describeState()).toBe('BACKUP, waits for release by root');
    expect(driver.describeState('second')).toBe('MASTER');
  });

  it('without an instance name applies to all instances', () => {
    const driver = new TestRouter().hold(held({ instance: null })).until(60_000);
    expect([driver.describeState('second'), driver.describeState('quick')]).toEqual(
      Array(2).fill('BACKUP, waits for release by root'),
    );
  });

  it('does not demote a MASTER', () => {
    expect(new TestRouter(config, 'fresh').hold(held()).until(60_000).describeState()).toMatch(/^MASTER/);
  });

  it('prevents both preemption and a takeover after priority 0', () => {
    const gone = new TestRouter().receive(110).hold(held()).receive(0);
    expect(gone.until(20_000).describeState()).toBe('BACKUP, waits for release by root');
    const weaker = new TestRouter().hold(held({ instance: 'quick' }));
    for (let atMs = 500; atMs <= 20_000; atMs += 500) weaker.until(atMs).receive(50, 'quick', 53);
    expect(weaker.describeState('quick')).toBe('BACKUP, waits for release by root');
    expect(weaker.hold().until(21_200).describeState('quick')).toBe('MASTER');
  });

  it('does not hide that the MASTER has stopped advertising', () => {
    const driver = new TestRouter().hold(held()).receive(110);
    expect(driver.router.instances['public']?.master).toBe('10.9.0.1');
    expect(driver.until(10_000).router.instances['public']?.master).toBeNull();
  });

  it('ends within one interval after the supervisor removes it', () => {
    expect(new TestRouter().hold(held()).until(60_000).hold().until(61_000).describeState()).toBe('MASTER');
  });

  it('ends within one interval after its expiry time', () => {
    const driver = new TestRouter().hold(held({ untilMs: 30_000 }));
    expect(driver.until(29_999).describeState()).toBe('BACKUP, waits for release by root');
    expect(driver.until(31_000).describeState()).toBe('MASTER');
  });

  it('leaves other holds and wait reasons in place when it ends', () => {
    const driver = new TestRouter().hold(held({ untilMs: 10_000 }), held({ instance: null, reason: 'generation 8' }));
    expect(driver.describeState()).toBe('BACKUP, waits for release by root; generation 8');
    expect(driver.until(10_001).describeState()).toBe('BACKUP, waits for generation 8');
    const slow = configuration([instance({ startAfter: { linkUpMs: 5_000, verdicts: false } })]);
    const gated = new TestRouter(slow).hold(held({ untilMs: 2_000 }));
    expect(gated.describeState()).toBe('BACKUP, waits for release by root');
    expect(gated.until(2_001).describeState()).toBe('BACKUP, waits for interface eth1 to be up for 5000 ms');
  });

  it('on one member keeps the whole sync group from becoming MASTER', () => {
    const syncGroups = [{ name: 'g', members: ['public', 'second'], notify: instance().notify, alert: false }];
    const driver = new TestRouter({ ...config, syncGroups });
    // `second` is ready to take over, while `public` has just received an advertisement.
    driver.until(3_500).receive(110).until(3_800);
    expect(driver.router.instances['second']?.wantsMaster).toBe(true);
    driver.hold(held({ instance: 'second' })).until(60_000);
    expect([driver.describeState(), driver.describeState('second')]).toEqual([
      'BACKUP',
      'BACKUP, waits for release by root',
    ]);
    expect(driver.hold().until(62_000).describeState('second')).toBe('MASTER');
  });
});

describe('a hold with endsAlone', () => {
  const fence = held({ instance: null, reason: 'generation 8', endsAlone: true });

  it('lasts while advertisements from a MASTER arrive', () => {
    const driver = new TestRouter().hold(fence);
    for (let atMs = 1_000; atMs <= 60_000; atMs += 1_000) driver.until(atMs).receive(90).receive(0);
    expect(driver.describeState()).toBe('BACKUP, waits for generation 8');
  });

  it('ends three master_down intervals after the last advertisement', () => {
    const driver = new TestRouter().hold(fence).until(5_000).receive(110);
    expect(driver.until(5_000 + 3 * DOWN - 1).describeState()).toBe('BACKUP, waits for generation 8');
    expect(driver.until(5_000 + 3 * DOWN + 1_000).describeState()).toBe('MASTER');
  });

  it('counts from start-up or from the end of a fault if no advertisement was received', () => {
    expect(
      new TestRouter()
        .hold(fence)
        .until(3 * DOWN + 1_000)
        .describeState(),
    ).toBe('MASTER');
    const recovered = new TestRouter().hold(fence).until(9_000);
    recovered.dispatch({ type: 'interfaces', interfaces: { eth1: { up: false, addresses: [] } } }).until(20_000);
    recovered.dispatch({ type: 'interfaces', interfaces: { eth1: { up: true, addresses: [address('10.9.0.2')] } } });
    expect(recovered.until(20_000 + 3 * DOWN - 1).describeState()).toBe('BACKUP, waits for generation 8');
  });
});
