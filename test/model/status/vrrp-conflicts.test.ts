import { describe, expect, it } from 'vitest';
import { formatConflictAlarms } from '../../../src/model/status/vrrp-conflicts.ts';
import { instanceState } from '../../controller/host/facts/agent-state-fixture.ts';

const stranger = { source: '10.77.1.99', isKnown: false, version: 3, priority: 200, addresses: ['10.77.1.200'], since: 1, at: 2 } as const; // biome-ignore format: short
const owner = { address: '10.77.1.100', interface: 'eth1', mac: '02:00:00:00:00:99' };

describe('conflict alarms', () => {
  it('are empty without conflicts or with an older agent', () => {
    expect(formatConflictAlarms(instanceState())).toEqual([]);
    expect(formatConflictAlarms(instanceState({ strangers: [], owners: [] }))).toEqual([]);
  });

  it.each([
    [
      stranger,
      'foreign VRID 51 on eth1: 10.77.1.99 advertises it with 10.77.1.200 (version 3, priority 200); here it is public',
    ],
    [
      { ...stranger, addresses: ['a', 'b', 'c', 'd', 'e', 'f'] },
      'foreign VRID 51 on eth1: 10.77.1.99 advertises it with a b c d and 2 more (version 3, priority 200); here it is public',
    ],
    [
      { ...stranger, isKnown: true, version: 2 as const },
      'VRID 51 on eth1 is not the same everywhere: 10.77.1.99 advertises it with 10.77.1.200 (version 2, priority 200); public here is version 3 with 10.77.1.100',
    ],
  ])('name the router that uses our VRID and its addresses', (item, alarm) => {
    // biome-ignore format: a table
    expect(formatConflictAlarms(instanceState({ strangers: [{ ...item, addresses: [...item.addresses] }] }))).toEqual([alarm]);
  });

  it.each([
    [
      owner,
      ['10.77.1.100'],
      '10.77.1.100 on eth1 is in use by 02:00:00:00:00:99: public takes it only when nobody answers for it any more',
    ],
    [
      { ...owner, mac: null },
      ['10.77.1.100', '10.77.1.101'],
      '10.77.1.100 on eth1 is in use by a neighbour that does not tell its MAC: public takes it and its other addresses only when nobody answers for it any more',
    ],
  ])('name the host that uses our VIP', (item, vips, alarm) => {
    // biome-ignore format: a table
    expect(formatConflictAlarms(instanceState({ state: 'FAULT', vips, owners: [item] }))).toEqual([alarm]);
  });
});
