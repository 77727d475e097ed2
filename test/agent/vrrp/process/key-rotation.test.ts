/** Tests on a simulated network that no advertisement is dropped when the HMAC key or mode changes. */
import { describe, expect, it } from 'vitest';
import {
  finishRotation,
  getHmacSettings,
  startRotation,
  switchToWantedKey,
} from '../../../../src/agent/vrrp/protocol/key-rotation.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { instance } from '../protocol/config-fixtures.ts';
import { electMaster, hmac, type Pair } from './signing-directors.ts';

describe('an HMAC change applied to one director at a time', () => {
  const OTHER = `9 hex:${'a5'.repeat(32)}`;
  const CHANGES: [string, Partial<InstanceConfig>, Partial<InstanceConfig>][] = [
    ['a new key', hmac(), hmac('enforce', OTHER)],
    ['a new key with the same ID', hmac(), hmac('enforce', `7 hex:${'a5'.repeat(32)}`)],
    ['enabling HMAC', {}, hmac()],
    ['disabling HMAC', hmac(), {}],
    ['from receive to enforce', hmac('receive'), hmac()],
    ['from enforce to receive', hmac(), hmac('receive')],
    ['from permissive to another key', hmac('permissive'), hmac('enforce', OTHER)],
  ];

  /** Returns the steps of an apply: each director is configured, then each supervisor advances the rotation. */
  function listRotationSteps(
    { a, b }: Pair,
    before: Partial<InstanceConfig>,
    after: Partial<InstanceConfig>,
  ): (() => void)[] {
    const all = switchToWantedKey(
      startRotation(startRotation(undefined, getHmacSettings(instance(before))), getHmacSettings(instance(after))),
    );
    return [
      () => b.configure(after),
      () => a.configure(after),
      () => a.host.loop.setKeyRotations({ public: all }),
      () => b.host.loop.setKeyRotations({ public: all }),
      () => a.host.loop.setKeyRotations({ public: finishRotation(all) }),
      () => b.host.loop.setKeyRotations({ public: finishRotation(all) }),
    ];
  }

  /** Cuts off a until b takes over, then reconnects a and checks that the split brain ends. */
  function crash({ segment, a, b }: Pair): void {
    segment.lan.cut.add('a');
    segment.clock.advance(5000);
    expect(b.state).toBe('MASTER');
    segment.lan.cut.delete('a');
    segment.clock.advance(5000);
    expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
  }

  it.each(CHANGES)('%s: causes no dropped packet and no failover', (_name, before, after) => {
    const pair = electMaster(before);
    for (const step of listRotationSteps(pair, before, after)) {
      step();
      pair.segment.clock.advance(5000);
    }
    const { a, b } = pair;
    expect([a.state, b.state, b.host.transitions.length]).toEqual(['MASTER', 'BACKUP', 1]);
    expect([a.dropped, b.dropped]).toEqual([{}, {}]);
    const mode = after.hmac?.mode;
    const expected = mode === undefined ? null : expect.objectContaining({ mode, agreed: true, settled: true });
    expect(b.host.getReport().hmac).toEqual(expected);
  });

  it.each(CHANGES)('%s: failover and split-brain recovery work at every step', (_name, before, after) => {
    const pair = electMaster(before);
    for (const step of listRotationSteps(pair, before, after)) {
      step();
      pair.segment.clock.advance(2000);
      crash(pair);
    }
    expect([pair.a.dropped, pair.b.dropped]).toEqual([{}, {}]);
  });

  it('reports the key in use and when the previous key was last accepted', () => {
    const { segment, b } = electMaster();
    b.configure(hmac('enforce', OTHER));
    segment.clock.advance(2000);
    expect(b.host.getReport().hmac).toMatchObject({ keyId: 9, signsWith: 7, agreed: false, settled: false });
    expect(segment.clock.wall() - (b.host.getReport().hmac?.formerAt ?? 0)).toBeLessThanOrEqual(1000);
  });
});
