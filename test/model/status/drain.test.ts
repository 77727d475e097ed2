import { describe, expect, it } from 'vitest';
import type { DestinationState, OverrideState, ServiceState } from '../../../src/model/status/agent-state.ts';
import {
  buildDrainRows,
  countConnections,
  findActiveDrain,
  findServingRealservers,
  formatStaleDrainAlarm,
} from '../../../src/model/status/drain.ts';
import { agentState } from '../../controller/host/facts/agent-state-fixture.ts';

function destination(name: string | null, change: Partial<DestinationState> = {}): DestinationState {
  const idle = { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 };
  const counts = { weight: 1, active: 0, inactive: 0, persistent: 0 };
  return { name, address: '10.77.1.21', port: 80, forward: 'dr', ...counts, ...idle, ...change };
}

function service(name: string | null, ...destinations: DestinationState[]): ServiceState {
  const listener = { protocol: 'tcp' as const, address: '10.77.1.100', port: 80, mark: null };
  return { name, ...listener, scheduler: 'wrr', flags: [], persistenceMs: 0, destinations };
}

const state = (...services: ServiceState[]) => agentState({ ipvs: { ...agentState().ipvs, services } });
const override = (change: Partial<OverrideState> = {}): OverrideState => ({
  realserver: 'web1',
  service: null,
  weight: 0,
  owner: 'ann@ops',
  reason: null,
  since: 1_795_000_000_000,
  until: null,
  ...change,
});

describe("a realserver's connections", () => {
  it('are summed over all listeners of the given services', () => {
    const found = state(
      service(
        'http',
        destination('web1', { active: 2, inactive: 3, persistent: 1 }),
        destination('web2', { active: 50 }),
      ),
      service('http', destination('web1', { active: 10, weight: 0 })),
      service('https', destination('web1', { active: 100, weight: 7 })),
      service(null, destination('web1', { active: 1000 })),
    );
    expect(countConnections(found, 'web1', ['http'])).toEqual({ active: 12, inactive: 3, persistent: 1, weight: 1 });
    expect(countConnections(found, 'web1', ['http', 'https'])).toMatchObject({ active: 112, weight: 7 });
    expect(countConnections(found, 'web9', ['http'])).toEqual({ active: 0, inactive: 0, persistent: 0, weight: 0 });
  });

  it('can be new only if it has a non-zero weight', () => {
    const found = state(service('http', destination('web1'), destination('web2', { weight: 0 }), destination(null)));
    expect([...findServingRealservers(found, 'http')]).toEqual(['web1', 'web1:80']);
    expect([...findServingRealservers(found, 'https')]).toEqual([]);
  });
});

describe('the active drain', () => {
  it.each<[string, Partial<OverrideState>[], string | undefined]>([
    [
      "prefers the service's own drain to one for all services",
      [{ reason: 'all' }, { service: 'http', reason: 'here' }],
      'here',
    ],
    ['falls back to the drain for all services', [{ reason: 'all' }, { service: 'https' }], 'all'],
    ['ignores other realservers', [{ realserver: 'web2' }], undefined],
    ['ignores an expired drain', [{ until: agentState().at }], undefined],
    ['includes a drain that has not expired', [{ until: agentState().at + 1, reason: 'soon' }], 'soon'],
    ['ignores a non-zero manual weight', [{ weight: 5 }], undefined],
  ])('%s', (_what, changes, reason) => {
    const overrides = changes.map(override);
    expect(findActiveDrain(agentState({ overrides }), 'web1', 'http')?.reason).toBe(reason);
  });
});

describe('the drain table', () => {
  const view = (director: string, ...overrides: OverrideState[]) => ({
    director,
    state: agentState({ director, overrides }),
  });

  it('shows the newest entry of each drain and the directors that have it', () => {
    const older = override({ reason: 'old', since: 1_794_000_000_000 });
    const newer = override({ reason: 'disk', until: 1_795_007_200_000 });
    const other = override({ realserver: 'web2', service: 'http', owner: 'bob@ops' });
    const rows = buildDrainRows([view('lb1', older), view('lb2', newer, other), { director: 'lb3', state: null }]);
    expect(rows).toEqual([
      ['Realserver', 'Service', 'Weight', 'At', 'Since (UTC)', 'Until (UTC)', 'By', 'Reason'],
      ['web1', 'all', '0', 'all directors', '2026-11-18 11:06:40', '2026-11-18 13:06:40', 'ann@ops', 'disk'],
      ['web2', 'http', '0', 'lb2', '2026-11-18 11:06:40', 'until undrain', 'bob@ops', ''],
    ]);
  });

  it('has only a header if nothing is drained', () => {
    expect(buildDrainRows([view('lb1')])).toHaveLength(1);
  });
});

it('raises an alarm for a drain that is older than a day and has no end time', () => {
  const day = 86_400_000;
  const { since } = override();
  expect(formatStaleDrainAlarm(override(), since + day - 1)).toEqual([]);
  expect(formatStaleDrainAlarm(override({ until: since + 9 * day }), since + 2 * day)).toEqual([]);
  expect(formatStaleDrainAlarm(override({ service: 'http', reason: 'disk' }), since + day)).toEqual([
    'web1 has been drained in http since 2026-11-18 11:06:40 UTC by ann@ops (disk)',
  ]);
});
