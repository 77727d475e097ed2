import { describe, expect, it } from 'vitest';
import { findRemovals } from '../../../../src/controller/judge/plan/service-removals.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import type { AgentState } from '../../../../src/model/status/agent-state.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

const CONFIG = loadExampleTopology('dr');
const [HTTP] = CONFIG.services;

/** Returns the state of a director that runs these services, each on its own port. */
function running(names: readonly string[], cluster = CONFIG.cluster): AgentState {
  const destination = {
    name: 'web1',
    address: '10.77.1.21',
    port: 80,
    forward: 'dr' as const,
    weight: 1,
    active: 0,
    inactive: 0,
    persistent: 0,
    connections: 0,
    inPackets: 0,
    outPackets: 0,
    inBytes: 0,
    outBytes: 0,
  };
  const services = names.map((name, index) => ({
    name,
    protocol: 'tcp' as const,
    address: '10.77.1.100',
    port: 80 + index,
    mark: null,
    scheduler: 'wlc',
    flags: [],
    persistenceMs: 0,
    destinations: [destination],
  }));
  return agentState({ cluster, ipvs: { inSync: true, error: null, leaving: [], services } });
}

const many = (count: number) => Array.from({ length: count }, (_, index) => (index === 0 ? 'http' : `s${index}`));

/** Returns a topology with the first `count` services. */
function withServices(count: number): Config {
  return {
    ...CONFIG,
    services: many(count).map((name, index) => ({
      ...HTTP!,
      name,
      listen: [{ ...HTTP!.listen[0]!, port: 80 + index }],
    })),
  };
}

describe('findRemovals', () => {
  it('finds none if services are unchanged or only renamed', () => {
    expect(findRemovals(CONFIG, [running(['http'])])).toEqual({ what: [], isLarge: false });
    expect(findRemovals(CONFIG, [running(['old-name'])]).what).toEqual([]);
  });

  it.each([
    [10, 9, false],
    [10, 8, true],
    [9, 8, true],
    [30, 27, false],
  ])('going from %i to %i services counts as large: %s', (before, after, isLarge) => {
    const removals = findRemovals(withServices(after), [running(many(before)), running(many(before))]);
    expect(removals.what).toHaveLength(before - after);
    expect(removals.isLarge).toBe(isLarge);
  });

  it('counts as large if a service loses its last realserver, regardless of the number of services', () => {
    const config = withServices(30);
    const [first, ...others] = config.services;
    const none = { ...first!, realservers: first!.realservers.map((realserver) => ({ ...realserver, weight: 0 })) };
    expect(findRemovals({ ...config, services: [none, ...others] }, [running(many(30))])).toEqual({
      what: ['the last realserver of service http'],
      isLarge: true,
    });
  });

  it('compares with the running services when the cluster is renamed', () => {
    expect(findRemovals({ ...loadExampleTopology('nat'), cluster: 'renamed' }, [running(many(3))]).isLarge).toBe(true);
  });
});
