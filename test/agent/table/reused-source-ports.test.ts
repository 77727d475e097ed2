import { expect, it } from 'vitest';
import { hasEntriesAtZeroWeight } from '../../../src/agent/table/reused-source-ports.ts';
import { planTableChanges } from '../../../src/agent/table/table-diff.ts';
import { buildDesiredTable } from '../../../src/model/table/desired-table.ts';
import { destinationKey, serviceKey } from '../../../src/model/table/ipvs.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const DRAINED = { protocol: '', weight: 0, active: 0, inactive: 1, isOurs: true, isRemoved: false };

it.each([
  ['at weight 0 with a refused connection', {}, true],
  ['at weight 0 with an active connection', { active: 1, inactive: 0 }, true],
  ['of SCTP', { protocol: '/sctp' }, true],
  ['without connections', { inactive: 0 }, false],
  ['with a weight', { weight: 1 }, false],
  ['of UDP', { protocol: '/udp' }, false],
  ['of a foreign service', { isOurs: false }, false],
  ['that is about to be removed', { isRemoved: true }, false],
  ['that is suspect', { isSuspect: true }, true],
  ['that is suspect while another is removed', { isSuspect: true, hasRemovedPeer: true }, false],
])('detects entries that could capture reused ports for a destination %s', async (_title, difference, must) => {
  const { protocol, weight, active, inactive, isOurs, isRemoved } = { ...DRAINED, ...difference };
  const { config } = storedConfig(webTopology({ ports: [1], listen: `10.77.1.100:53${protocol}` }));
  const one = buildDesiredTable(config, {
    getHealth: () => ({ verdict: 'up', forMs: 0, weight }),
    overrides: [],
    wallMs: 0,
  })[0]!;
  const ipvs = new FakeIpvs();
  await ipvs.apply(planTableChanges([one], [], {}, 0).changes);
  ipvs.setCounters(serviceKey(one.service.id), destinationKey(one.destinations[0]!), { active, inactive });
  const desired = {
    ...one,
    ...(isRemoved && { destinations: [], removed: one.destinations }),
    ...(difference.isSuspect && { suspects: one.destinations }),
    ...(difference.hasRemovedPeer && { removed: [{ address: '127.0.0.99', port: 53 }] }),
  };
  expect(hasEntriesAtZeroWeight(await ipvs.read(), [desired], () => isOurs)).toBe(must);
});
