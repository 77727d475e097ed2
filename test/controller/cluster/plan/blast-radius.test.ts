import { describe, expect, it } from 'vitest';
import { findRemovals } from '../../../../src/controller/cluster/plan/blast-radius.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import type { AgentState } from '../../../../src/model/status/agent-state.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

const CONFIG = loadExampleTopology('dr');
const [HTTP] = CONFIG.services;

/** What runs where these services have been applied, each on a port of its own. */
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

/** A topology with the first of them. */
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

describe('removals', () => {
  it('are none where everything stays, or only the name or the listener has changed', () => {
    expect(findRemovals(CONFIG, [running(['http'])])).toEqual({ what: [], isLarge: false });
    expect(findRemovals(CONFIG, [running(['old-name'])]).what).toEqual([]);
  });

  it.each([
    [10, 9, false],
    [10, 8, true],
    [9, 8, true],
    [30, 27, false],
  ])('of %i services that become %i are large: %s', (before, after, isLarge) => {
    const removals = findRemovals(withServices(after), [running(many(before)), running(many(before))]);
    expect(removals.what).toHaveLength(before - after);
    expect(removals.isLarge).toBe(isLarge);
  });

  it('are large when a service loses its last realserver, however many there are', () => {
    const config = withServices(30);
    const [first, ...others] = config.services;
    const none = { ...first!, realservers: first!.realservers.map((realserver) => ({ ...realserver, weight: 0 })) };
    expect(findRemovals({ ...config, services: [none, ...others] }, [running(many(30))])).toEqual({
      what: ['the last realserver of service http'],
      isLarge: true,
    });
  });

  it('are not counted against another cluster, which is replaced as a whole', () => {
    expect(findRemovals(loadExampleTopology('nat'), [running(many(3))]).isLarge).toBe(false);
  });
});
