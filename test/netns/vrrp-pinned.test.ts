/**
 * Rolls out incompatible VRRP changes in the same order as `apply`. There must never be two MASTERs, and no ping may be
 * lost.
 */
// @module-tag root

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { configuration, instance } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';

let lan: VrrpLan;
const [A, B, VIP] = ['10.9.0.1', '10.9.0.2', '10.9.0.100'];
const INTERVAL = 250;

beforeEach(() => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: A });
  lan.addHost('b', { eth1: B });
  lan.addHost('client', { eth1: '10.9.0.9' });
});
afterEach(() => lan.close());

/** Pings the VIP every 20 ms. The returned function stops the ping and returns its counts. */
function startPing(): () => Promise<{ sent: number; received: number }> {
  const ping = lan.spawn('client', ['ping', '-n', '-q', '-i', '0.02', '-W', '1', VIP]);
  let text = '';
  ping.stdout?.on('data', (more: Buffer) => {
    text += more;
  });
  return async () => {
    ping.kill('SIGINT');
    const summary = await waitUntil(
      'ping prints its summary',
      () => /(\d+) packets transmitted, (\d+) /.exec(text) ?? undefined,
    );
    return { sent: Number(summary[1]), received: Number(summary[2]) };
  };
}

/** Collects the kernel's add, renew and delete events for the VIP on a host. */
function monitorVip(host: string): string[] {
  const monitor = lan.spawn(host, ['ip', '-o', 'monitor', 'address']);
  const lines: string[] = [];
  monitor.stdout?.on('data', (more: Buffer) => {
    lines.push(
      ...more
        .toString()
        .split('\n')
        .filter((line) => line.includes(` ${VIP}/`)),
    );
  });
  return lines;
}

const setHold = (agent: VrrpAgent, isHeld: boolean): void =>
  agent.send({
    type: 'holds',
    holds: isHeld ? [{ instance: 'public', reason: 'x', untilMs: null, endsAlone: false }] : [],
  });

function applyConfig(agent: VrrpAgent, more: Partial<InstanceConfig>): void {
  const config = configuration([instance({ advertIntervalMs: INTERVAL, ...more })]);
  agent.writeConfig(config);
  agent.send({ type: 'config', config });
}

const withPassword = (value: string): Partial<InstanceConfig> => ({
  version: 2,
  advertIntervalMs: 1000,
  authentication: { pass: { source: 'literal', value } },
});

describe('a change with the MASTER pinned', () => {
  it.each<[string, Partial<InstanceConfig>, Partial<InstanceConfig>]>([
    ['VRRP version', {}, { version: 2, advertIntervalMs: 1000 }],
    ['VRID', {}, { vrid: 52 }],
    ['transport', {}, { transport: 'multicast' }],
    ['password', withPassword('one'), withPassword('two')],
  ])('keeps one MASTER and loses no ping when the %s changes', async (_what, before, after) => {
    const config = configuration([instance({ advertIntervalMs: INTERVAL, ...before })]);
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    await a.waitForState('MASTER');
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    await waitUntil('b receives advertisements from a', () => b.instance()?.master === A);
    const stopPing = startPing();
    const [onA, onB] = [monitorVip('a'), monitorVip('b')];
    await waitUntil('ip monitor reports an event', () => onA.length > 0);

    setHold(b, true);
    await waitUntil('b is held', () => b.instance()?.waitingFor === 'x');
    applyConfig(b, after);
    await waitUntil(
      'b has applied the change',
      () => b.instance()?.state === 'BACKUP' && b.instance()?.master === null,
    );
    // Wait longer than master_down in any of these cases. Without the hold, b would become MASTER.
    const changedMs = Date.now();
    await waitUntil('five seconds have passed', () => Date.now() - changedMs > 5_000);
    expect(b.instance()).toMatchObject({ state: 'BACKUP', waitingFor: 'x' });
    applyConfig(a, after);
    await waitUntil('b sees a as MASTER again', () => b.instance()?.master === A);
    setHold(b, false);
    await waitUntil('b is released', () => b.instance()?.waitingFor === null);

    const { sent, received } = await stopPing();
    console.log(`${sent} pings, ${sent - received} lost`);
    expect(received).toBe(sent);
    expect(onB).toEqual([]);
    expect(onA.filter((line) => line.startsWith('Deleted'))).toEqual([]);
    expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');
    // Failover must still work with the new settings.
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
    await waitUntil('b alone has the VIP', () => !lan.hasAddress('a', VIP) && lan.hasAddress('b', VIP));
  });
});
