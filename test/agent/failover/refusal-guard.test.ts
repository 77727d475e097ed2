/** Tests when a MASTER stops refusing clients. */

import { setImmediate as settle } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { RoleKeeper } from '../../../src/agent/failover/role-keeper.ts';
import { messagesOf } from '../../finding-messages.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { createLiveView, createView } from '../view-fixture.ts';

const VIP = '10.77.1.100';
const CUT_OFF = { isUnproven: true, failsAllChecks: true };
const stored = storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
realservers:
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
vrrp:
  front: { vrid: 51, vips: [${VIP}, 10.77.1.101], prefer: [lb1] }
  back: { vrid: 52, interface: eth2, vips: [10.77.2.1], prefer: [lb1] }
sync_groups: { both: [front, back] }
services:
  direct: { listen: 10.77.1.101:443, mode: dr }
  plain: { listen: ${VIP}:80, mode: nat }
  alias: { listen: ${VIP}:81, mode: nat, realservers: [{ name: web1, port: 80 }] }
  moved: { listen: ${VIP}:82, mode: nat, realservers: [{ name: web1, port: 8082 }] }
  range: { listen: ${VIP}:30000-40000, mode: nat, fwmark: auto }
  dns: { listen: ${VIP}:53/udp, mode: nat }
`);

function createDirector() {
  const [world, firewall, log] = [{ nowMs: 0, state: 'MASTER', failsAllChecks: false }, new FakeFirewall(), []];
  const guard = new RoleKeeper({
    clock: { now: () => world.nowMs },
    journal: { log: (_level, code) => log.push(code) },
    firewall,
    view: createLiveView(() => ({
      nowMs: world.nowMs,
      stored,
      checks: { failsAll: world.failsAllChecks },
      vrrp: {
        instances: [
          instanceReport({
            vips: [VIP],
            advertIntervalMs: 1_000,
            state: world.state,
            lameDuckUntil: world.lameDuckUntil,
            lastAdvert: world.lastAdvert,
          }),
          instanceReport({ name: 'proven', state: 'MASTER', vips: ['10.77.1.200'] }),
        ],
        unproven: new Set(world.isUnproven ? ['public'] : []),
      },
    })),
  });
  /** Changes the world, and returns the guarded VIPs after some seconds. */
  const run = async (seconds, changes = {}) => {
    Object.assign(world, changes);
    for (let second = 0; second < seconds; second++) {
      world.nowMs += 1_000;
      guard.updateGuard();
      await settle();
    }
    return listRules('refusal').map(({ address }) => address);
  };
  const listRules = (kind) => firewall.guardRules.filter((rule) => rule.kind === kind);
  const receiveAdvert = () => Object.assign(world, { lastAdvert: { at: createView(world).wallMs } });
  return { guard, firewall, log, run, listRules, receiveAdvert };
}

describe('a MASTER', () => {
  it('refuses nobody while it is cut off, and for three intervals after a check passes', async () => {
    const { run } = createDirector();
    expect(await run(60, CUT_OFF)).toEqual([VIP]);
    expect(await run(2, { failsAllChecks: false })).toEqual([VIP]);
    expect(await run(1)).toEqual([]);
  });

  it('drops the untranslated replies from the single TCP ports of NAT realservers, for the same time', async () => {
    const { listRules, run } = createDirector();
    await run(1, CUT_OFF);
    expect(listRules('reply')).toMatchObject(
      [80, 8082].map((port) => ({ address: '10.77.2.21', protocol: 'tcp', port })),
    );
    await run(3, { failsAllChecks: false });
    expect(listRules('reply')).toEqual([]);
  });

  it('delays new connections until the guard ends, also after it has heard the other MASTER', async () => {
    const { listRules, receiveAdvert, run } = createDirector();
    await run(1);
    receiveAdvert();
    await run(5, CUT_OFF);
    receiveAdvert();
    await run(2, { failsAllChecks: false, state: 'BACKUP', lameDuckUntil: 600_000 });
    expect(listRules('delay')).toEqual([{ kind: 'delay', address: VIP, seconds: 3 }]);
    await run(1);
    expect(listRules('delay')).toEqual([]);
  });

  it('does not delay the clients of fail-open if the checks failed before the other MASTER did', async () => {
    const { listRules, receiveAdvert, run } = createDirector();
    await run(5, { state: 'BACKUP', failsAllChecks: true });
    receiveAdvert();
    expect(await run(5, { ...CUT_OFF, state: 'MASTER' })).toEqual([VIP]);
    expect(listRules('delay')).toEqual([]);
  });

  it('writes all rules at once, and skips a decision that a slow firewall has not begun', async () => {
    const { firewall, run } = createDirector();
    const slow = Promise.withResolvers();
    const apply = vi.spyOn(firewall.guard, 'apply').mockReturnValueOnce(slow.promise);
    for (const state of ['MASTER', 'BACKUP', 'MASTER']) await run(1, { ...CUT_OFF, state });
    slow.resolve();
    await run(1);
    const written = apply.mock.calls.map(([rules]) => rules.map(({ kind }) => kind).join());
    expect(new Set(written)).toEqual(new Set(['refusal,reply,reply,delay']));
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
    firewall.guardRules = [{ kind: 'refusal', address: VIP }];
    expect(await run(1)).toEqual([]);
    expect(await run(1, CUT_OFF)).toEqual([VIP]);
    await guard.stop();
    expect(await run(1)).toEqual([]);
  });

  it('restores the rules if another program removes them', async () => {
    const { firewall, run } = createDirector();
    await run(1, CUT_OFF);
    firewall.guardRules = [];
    expect(await run(10)).toEqual([VIP]);
  });

  it('logs a failure once, and raises an alarm until a retry succeeds', async () => {
    const { guard, firewall, log, run } = createDirector();
    firewall.failure = new Error('nft timed out');
    expect(await run(25, CUT_OFF)).toEqual([]);
    expect(messagesOf(guard.alarms)).toEqual(['nft timed out']);
    firewall.failure = undefined;
    expect(await run(10)).toEqual([VIP]);
    expect(messagesOf(guard.alarms)).toEqual([]);
    expect(log).toEqual(['vrrp.refusal_rules_failed']);
  });
});
