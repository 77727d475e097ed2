import { describe, expect, it } from 'vitest';
import { buildDesiredTable, DEFAULT_POLICY } from '../../../src/model/table/desired-table.ts';
import { destinationKey } from '../../../src/model/table/ipvs.ts';
import type { ServicePolicy } from '../../../src/model/table/table-inputs.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';
import { storedConfig, webTopology } from '../../agent/stored-config-fixture.ts';

const SERVES: ServicePolicy = { ...DEFAULT_POLICY, servedMs: () => 0, isSorryActive: true };
const DRAINED: Override = {
  realserver: 'web1',
  service: null,
  weight: 0,
  owner: 'x',
  reason: null,
  since: 0,
  until: null,
};

/** Returns `address:port forward weight` for each destination. */
function table(
  service: string,
  { overrides = [] as Override[], down = [] as string[], policy = SERVES } = {},
): string[] {
  const { config } = storedConfig(webTopology({ ports: [80, 80], service }));
  const getHealth = (_service: string, realserver: string) =>
    ({ verdict: down.includes(realserver) ? 'down' : 'up', forMs: 0 }) as const;
  const [first] = buildDesiredTable(config, { getHealth, policy: () => policy, overrides, wallMs: 0 });
  return (first?.destinations ?? []).map(
    (destination) => `${destinationKey(destination)} ${destination.forward} ${destination.weight}`,
  );
}

describe('a sorry server', () => {
  const host = (more = '') => `    sorry: { address: 10.77.1.200, port: 8080, mode: nat${more} }`;

  it('replaces the realservers, which are drained and removed', () => {
    expect(table(host())).toEqual(['10.77.1.200:8080 nat 1']);
  });

  it('comes first and keeps the realservers at weight 0 with quiesce', () => {
    const expected = ['10.77.1.200:8080 nat 1', '127.0.0.21:80 dr 0', '127.0.0.22:80 dr 0'];
    expect(table(host(', quiesce: true'))).toEqual(expected);
    expect(table(host(', quiesce: true'), { down: ['web1'] })).toEqual(expected);
  });

  it('keeps a drained realserver in the table, so that its connections can be counted', () => {
    expect(table(host(), { overrides: [DRAINED] })).toEqual(['10.77.1.200:8080 nat 1', '127.0.0.21:80 dr 0']);
  });

  it('stays in the table with weight 0 with keep', () => {
    const policy = { ...SERVES, isSorryActive: false };
    expect(table(host(', keep: true'), { policy })).toEqual([
      '127.0.0.21:80 dr 1',
      '127.0.0.22:80 dr 2',
      '10.77.1.200:8080 nat 0',
    ]);
  });

  it('shares the entry of a realserver with the same address and port', () => {
    const shared = '    sorry: { address: 127.0.0.22, quiesce: true, keep: true }';
    expect(table(shared, { down: ['web2'] })).toEqual(['127.0.0.22:80 dr 1', '127.0.0.21:80 dr 0']);
    expect(table(shared, { policy: { ...SERVES, isSorryActive: false } })).toEqual([
      '127.0.0.21:80 dr 1',
      '127.0.0.22:80 dr 2',
    ]);
  });

  it('on the director itself uses the loopback address and the listener port', () => {
    expect(table('    sorry: local')).toEqual(['127.0.0.1:80 dr 1']);
  });

  it('uses the listener port in DR mode', () => {
    expect(table('    sorry: { address: 10.77.1.200 }')).toEqual(['10.77.1.200:80 dr 1']);
  });

  it('is not in the table while the realservers serve', () => {
    const policy = { ...SERVES, servedMs: () => Number.POSITIVE_INFINITY, isSorryActive: false };
    expect(table(host(), { policy })).toEqual(['127.0.0.21:80 dr 1', '127.0.0.22:80 dr 2']);
  });
});
