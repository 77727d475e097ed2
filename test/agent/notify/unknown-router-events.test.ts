import { expect, it } from 'vitest';
import { UnknownRouterEvents } from '../../../src/agent/notify/unknown-router-events.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import type { InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { instanceState } from '../../controller/host/facts/agent-state-fixture.ts';

const unknownRouter = { source: '10.77.1.99', isKnown: false, version: 3, priority: 200, addresses: ['10.77.1.200'], since: 1, at: 2 } as const; // biome-ignore format: short
const report = (strangers: InstanceReport['strangers']): InstanceReport => {
  return { ...(instanceState() as InstanceReport), ...(strangers === undefined ? {} : { strangers }) };
};

it('logs one event when an unknown router appears and one when it disappears', () => {
  const journal = new Journal(
    () => undefined,
    () => 1000,
  );
  const events = new UnknownRouterEvents(journal);
  events.onReport([report(undefined)]); // report from an older release, which lacks the field
  events.onReport([report([unknownRouter])]);
  events.onReport([report([{ ...unknownRouter, priority: 100 }])]);
  events.onReport([report([])]);
  events.onReport([]);
  expect(journal.since(0).map(({ level, kind, message }) => ({ level, kind, message }))).toEqual([
    {
      level: 'warning',
      kind: 'vrrp',
      message:
        'an unknown router uses VRID 51 on eth1, which belongs to public: 10.77.1.99 advertises 10.77.1.200 (version 3, priority 200)',
    },
    { level: 'info', kind: 'vrrp', message: '10.77.1.99 has stopped advertising VRID 51 (instance public)' },
  ]);
});
