import { describe, expect, it } from 'vitest';
import { applySyncGroupSettings } from '../../../src/model/config/sync-group.ts';
import type { InstanceConfig } from '../../../src/model/config/vrrp-instance.ts';
import { configuration, instance } from '../../agent/vrrp/protocol/config-fixtures.ts';

const scripts = (...weights: readonly [string, number][]): InstanceConfig['track'] => ({
  interfaces: [],
  scripts: weights.map(([name, weight]) => ({ name, weight })),
  services: [],
  files: [],
});

/** Returns the first member of a sync group with the group's settings applied. */
function resolveFirstMember(...members: readonly Partial<InstanceConfig>[]): InstanceConfig {
  const instances = members.map((more, index) => instance({ name: `i${index}`, ...more }));
  const group = { name: 'g', members: instances.map(({ name }) => name), notify: instances[0]!.notify, alert: false };
  const config = configuration([...instances, instance({ name: 'other', track: scripts(['z', -9]) })], {
    syncGroups: [group],
  });
  return applySyncGroupSettings(config, instances[0]!);
}

describe('an instance in a sync group', () => {
  it('is unchanged if the group has no other member', () => {
    const alone = instance({ track: scripts(['x', -5]) });
    expect(applySyncGroupSettings(configuration([alone]), alone)).toBe(alone);
    expect(resolveFirstMember({ track: scripts(['x', -5]) }).track.scripts).toEqual([{ name: 'x', weight: -5 }]);
  });

  it("inherits the other members' weighted trackers after its own, without duplicates or weight 0", () => {
    const { track } = resolveFirstMember(
      { track: scripts(['x', -5]) },
      { track: scripts(['x', -5], ['y', -6], ['f', 0]) },
      { track: scripts(['y', -6]) },
    );
    expect(track.scripts).toEqual([
      { name: 'x', weight: -5 },
      { name: 'y', weight: -6 },
    ]);
  });

  it.each<[string, Partial<InstanceConfig>[], boolean, number]>([
    ['does not preempt if no member does', [{ preemptDelayMs: 1 }, { preemptDelayMs: 2 }], false, 1],
    [
      'preempts with the delay of the only preempting member',
      [{ preemptDelayMs: 9 }, { preempt: true, preemptDelayMs: 2 }],
      true,
      2,
    ],
    [
      'preempts with the longest delay if both members preempt',
      [
        { preempt: true, preemptDelayMs: 9 },
        { preempt: true, preemptDelayMs: 2 },
      ],
      true,
      9,
    ],
  ])('%s', (_name, members, preempt, preemptDelayMs) => {
    expect(resolveFirstMember(...members)).toMatchObject({ preempt, preemptDelayMs });
  });
});
