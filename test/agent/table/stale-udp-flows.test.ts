import { expect, it } from 'vitest';
import { leavesStaleUdpFlows } from '../../../src/agent/table/stale-udp-flows.ts';
import { planTableChanges } from '../../../src/agent/table/table-diff.ts';
import { buildDesiredTable } from '../../../src/model/table/desired-table.ts';
import { destinationKey, serviceKey } from '../../../src/model/table/ipvs.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

it.each([
  ['UDP with flows', '/udp', '', 1, true],
  ['UDP without flows', '/udp', '', 0, false],
  ['UDP behind a mark', '/udp', '    fwmark: 5', 1, true],
  ['TCP', '', '', 1, false],
  ['TCP behind a mark', '', '    fwmark: 5', 1, false],
])(
  'detects stale flows when a destination with weight 0 is deleted: %s',
  async (_title, protocol, service, inactive, strands) => {
    const { config } = storedConfig(webTopology({ ports: [1], listen: `10.77.1.100:53${protocol}`, service }));
    const desired = buildDesiredTable(config, {
      getHealth: () => ({ verdict: 'up', forMs: 0, weight: 0 }),
      overrides: [],
      wallMs: 0,
    });
    const [id, destination] = [desired[0]!.service.id, desired[0]!.destinations[0]!];
    const ipvs = new FakeIpvs();
    await ipvs.apply(planTableChanges(desired, [], {}, 0).changes);
    ipvs.setCounters(serviceKey(id), destinationKey(destination), { inactive });
    expect(leavesStaleUdpFlows([{ op: 'delete-destination', id, destination }], desired, await ipvs.read())).toBe(
      strands,
    );
  },
);
