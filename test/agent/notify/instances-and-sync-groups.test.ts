import { describe, expect, it } from 'vitest';
import {
  getGroupState,
  listVrrpSubjects,
  type NotifiedState,
  toNotifiedState,
} from '../../../src/agent/notify/instances-and-sync-groups.ts';
import { configuration, instance, vip } from '../vrrp/protocol/config-fixtures.ts';

describe('subjects', () => {
  const [speaker] = instance().speakers;
  const inside = instance({ name: 'inside', vips: [vip('10.9.1.100')], extraVips: [vip('10.9.1.101')] });
  const foreign = instance({ name: 'foreign', speakers: [{ ...speaker!, director: 'b' }] });
  const group = (name: string, members: readonly string[]) => ({ name, members, notify: inside.notify, alert: true });
  const syncGroups = [group('both', ['public', 'inside', 'foreign']), group('elsewhere', ['foreign'])];
  const config = configuration([instance(), inside, foreign], { syncGroups });

  it('are the instances that this director takes part in, and their sync groups', () => {
    expect(listVrrpSubjects(config, 'a').map(({ type, name, members, vips }) => [type, name, members, vips])).toEqual([
      ['INSTANCE', 'public', ['public'], ['10.9.0.100']],
      ['INSTANCE', 'inside', ['inside'], ['10.9.1.100', '10.9.1.101']],
      ['GROUP', 'both', ['public', 'inside'], ['10.9.0.100', '10.9.1.100', '10.9.1.101']],
    ]);
  });
});

describe('states', () => {
  it.each([
    ['INIT', 'STOP'],
    ['MASTER', 'MASTER'],
    ['BACKUP', 'BACKUP'],
    ['FAULT', 'FAULT'],
    ['LAME_DUCK', undefined],
    ['constructor', undefined],
  ])('%s is notified as %s', (state, expected) => expect(toNotifiedState(state)).toBe(expected));

  it.each<[(NotifiedState | undefined)[], NotifiedState | undefined]>([
    [['MASTER', 'MASTER'], 'MASTER'],
    [['MASTER', 'BACKUP'], 'BACKUP'],
    [['BACKUP', 'FAULT'], 'FAULT'],
    [['FAULT', 'STOP'], 'STOP'],
    [['MASTER', 'STOP'], 'STOP'],
    [['MASTER', undefined], undefined],
  ])('members in states %j give the group state %s', (members, expected) =>
    expect(getGroupState(members)).toBe(expected),
  );
});
