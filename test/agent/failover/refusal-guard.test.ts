/** Tests when a MASTER stops refusing clients. */
import { setImmediate as settle } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { RefusalGuard } from '../../../src/agent/failover/refusal-guard.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';

const VIP = '10.77.1.100';
const CUT_OFF = { isUnproven: true, failsAllChecks: true };

function createDirector() {
  const [world, firewall, log] = [{ nowMs: 0, state: 'MASTER', failsAllChecks: false }, new FakeFirewall(), []];
  const guard = new RefusalGuard({
    clock: { now: () => world.nowMs },
    journal: { log: (_level, code) => log.push(code) },
    firewall,
    reports: () => [
      instanceReport({
        vips: [VIP],
        advertIntervalMs: 1_000,
        state: world.state,
        lameDuckUntil: world.lameDuckUntil,
      }),
      instanceReport({ name: 'proven', state: 'MASTER', vips: ['10.77.1.200'] }),
    ],
    isUnproven: (name) => name !== 'proven' && world.isUnproven,
    failsAllChecks: () => world.failsAllChecks,
  });
  /** Changes the world, and returns the guarded VIPs after some seconds. */
  const run = async (seconds, changes = {}) => {
    Object.assign(world, changes);
    for (let second = 0; second < seconds; second++) {
      world.nowMs += 1_000;
      guard.update();
      await settle();
    }
    return [...new Set(firewall.refusalRules.map(({ vip }) => vip))];
  };
  return { guard, firewall, log, run };
}

describe('a MASTER', () => {
  it('refuses nobody while it is cut off, and for three intervals after a check passes', async () => {
    const { run } = createDirector();
    expect(await run(60, CUT_OFF)).toEqual([VIP]);
    expect(await run(2, { failsAllChecks: false })).toEqual([VIP]);
    expect(await run(1)).toEqual([]);
  });

  it('refuses clients after a real crash, and if only its realservers have failed', async () => {
    const { run } = createDirector();
    expect(await run(5, { isUnproven: true })).toEqual([]);
    expect(await run(5, { isUnproven: false, failsAllChecks: true })).toEqual([]);
  });

  it('keeps the rules for three intervals as a lame duck, which still has the VIPs', async () => {
    const { run } = createDirector();
    await run(1, CUT_OFF);
    expect(await run(2, { state: 'BACKUP', lameDuckUntil: 600_000 })).toEqual([VIP]);
    expect(await run(1)).toEqual([]);
  });

  it('removes the rules when it steps down', async () => {
    const { run } = createDirector();
    expect(await run(1, CUT_OFF)).toEqual([VIP]);
    expect(await run(1, { state: 'BACKUP' })).toEqual([]);
  });

  it('removes the rules of an earlier agent, and its own when it stops', async () => {
    const { guard, firewall, run } = createDirector();
    firewall.refusalRules = [{ vip: VIP, kind: 'reset' }];
    expect(await run(1)).toEqual([]);
    expect(await run(1, CUT_OFF)).toEqual([VIP]);
    await guard.stop();
    expect(await run(1)).toEqual([]);
  });

  it('restores the rules if another program removes them', async () => {
    const { firewall, run } = createDirector();
    await run(1, CUT_OFF);
    firewall.refusalRules = [];
    expect(await run(10)).toEqual([VIP]);
  });

  it('logs a failure once, and raises an alarm until a retry succeeds', async () => {
    const { guard, firewall, log, run } = createDirector();
    firewall.failure = new Error('nft timed out');
    expect(await run(25, CUT_OFF)).toEqual([]);
    expect(guard.alarms).toEqual(['nft timed out']);
    firewall.failure = undefined;
    expect(await run(10)).toEqual([VIP]);
    expect(guard.alarms).toEqual([]);
    expect(log).toEqual(['vrrp.refusal_rules_failed']);
  });
});
