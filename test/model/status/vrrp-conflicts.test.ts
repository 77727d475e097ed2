import { describe, expect, it } from 'vitest';
import { listStateAlarms } from '../../../src/agent/supervisor/report/state-alarms.ts';
import { instanceState } from '../../controller/host/facts/agent-state-fixture.ts';

const router = { source: '10.77.1.99', isKnown: false, version: 3, priority: 200, addresses: ['10.77.1.200'], since: 1, at: 2 } as const; // biome-ignore format: short
const owner = { address: '10.77.1.100', interface: 'eth1', mac: '02:00:00:00:00:99' };

const listAlarms = (instance) =>
  listStateAlarms({ checks: [], vrrp: { instances: [instance] } }).map(({ message }) => message);

describe('conflict alarms', () => {
  it('are empty without conflicts or with an older agent', () => {
    expect(listAlarms(instanceState())).toEqual([]);
    expect(listAlarms(instanceState({ strangers: [], owners: [] }))).toEqual([]);
  });

  it.each([
    [
      router,
      'an unknown router uses VRID 51 on eth1, which belongs to public: 10.77.1.99 advertises 10.77.1.200 (version 3, priority 200)',
    ],
    [
      { ...router, addresses: ['a', 'b', 'c', 'd', 'e', 'f'] },
      'an unknown router uses VRID 51 on eth1, which belongs to public: 10.77.1.99 advertises a b c d and 2 more (version 3, priority 200)',
    ],
    [
      { ...router, isKnown: true, version: 2 as const },
      'the settings of VRID 51 on eth1 differ between routers: 10.77.1.99 advertises 10.77.1.200 (version 2, priority 200); this director runs public as version 3 with 10.77.1.100',
    ],
  ])('name the router that uses our VRID and its addresses', (item, alarm) => {
    // biome-ignore format: a table
    expect(listAlarms(instanceState({ strangers: [{ ...item, addresses: [...item.addresses] }] }))).toEqual([alarm]);
  });

  it.each([
    [
      owner,
      ['10.77.1.100'],
      '10.77.1.100 on eth1 is in use by 02:00:00:00:00:99: public will not take this VIP until that host gives it up',
    ],
    [
      { ...owner, mac: null },
      ['10.77.1.100', '10.77.1.101'],
      '10.77.1.100 on eth1 is in use by a host with an unknown MAC address: public will not take this VIP or its other VIPs until that host gives it up',
    ],
  ])('name the host that uses our VIP', (item, vips, alarm) => {
    // biome-ignore format: a table
    expect(listAlarms(instanceState({ state: 'FAULT', vips, owners: [item] }))).toEqual([alarm]);
  });
});
