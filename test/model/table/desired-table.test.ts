import { describe, expect, it } from 'vitest';
import { listFwmarkRules } from '../../../src/agent/table/fwmark-rules.ts';
import { buildDesiredTable } from '../../../src/model/table/desired-table.ts';
import { serviceKey } from '../../../src/model/table/ipvs.ts';
import type { RealserverHealth } from '../../../src/model/table/table-inputs.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';

const topology = (service: string, mode = 'dr', listen = "'10.77.1.100:80'"): string => `
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
realservers:
  web1: { rip: 10.77.2.21, weight: 3${mode === 'nat' ? ', gateway: 10.77.2.1' : ''} }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
  inside: { vrid: 52, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }
sync_groups: { both: [public, inside] }
services:
  web: { listen: ${listen}, mode: ${mode}, ${service} }
`;

interface Case {
  readonly judgement?: RealserverHealth;
  readonly overrides?: readonly Partial<Override>[];
}

function buildTable(text: string, { judgement = { verdict: 'up', forMs: 0 }, overrides = [] }: Case = {}) {
  const whole = { realserver: 'web1', service: null, weight: 0, owner: 'x', reason: null, since: 0, until: null };
  return buildDesiredTable(storedConfig(text).config, {
    getHealth: () => judgement,
    overrides: overrides.map((override) => ({ ...whole, ...override })),
    wallMs: 1_000,
  });
}
const firstService = (text: string, given?: Case) => buildTable(text, given)[0]!;

const DOWN: RealserverHealth = { verdict: 'down', forMs: 0 };
const WAITING = ', persistence: 5m, drain: { persistent: wait }';

describe('the desired table', () => {
  it('has one kernel service per listener, with the listener port on the realserver', () => {
    const table = buildTable(topology('scheduler: rr', 'dr', "['10.77.1.100:80', '10.77.1.100:443/udp']"));
    expect(table.map(({ service }) => serviceKey(service.id))).toEqual(['tcp 10.77.1.100:80', 'udp 10.77.1.100:443']);
    expect(table.map(({ destinations }) => destinations[0]?.port)).toEqual([80, 443]);
  });

  it('has one kernel service with port 0 for a fwmark service, and rules that set the mark', () => {
    const text = topology(
      'scheduler: rr, fwmark: 6, checks: [{ tcp: 80 }]',
      'dr',
      "['10.77.1.100:80', '10.77.1.100:443']",
    );
    expect(firstService(text)).toMatchObject({
      service: { id: { kind: 'mark', mark: 6, family: 4 } },
      destinations: [{ port: 0, forward: 'dr' }],
    });
    expect(listFwmarkRules(storedConfig(text).config).map(({ port, mark }) => [port, mark])).toEqual([
      [80, 6],
      [443, 6],
    ]);
  });

  it('translates the port for NAT only', () => {
    const nat = topology('scheduler: rr, realservers: [{ name: web1, port: 8080 }]', 'nat');
    expect(firstService(nat).destinations).toMatchObject([{ port: 8080, forward: 'nat', tunnel: null }]);
    expect(firstService(topology('scheduler: rr', 'tun')).destinations).toMatchObject([
      { port: 80, forward: 'tun', tunnel: { type: 'ipip', port: 0, checksum: 'none' } },
    ]);
  });

  it('sets flags 1 and 2 for sh and mh only', () => {
    const flags = (scheduler: string) => {
      const { schedulerFallback, schedulerPort } = firstService(topology(`scheduler: ${scheduler}`)).service;
      return [schedulerFallback, schedulerPort];
    };
    expect(flags('{ name: mh, flags: [port] }')).toEqual([true, true]);
    expect(flags('{ name: sh, fallback: false }, on_fail: { action: remove }')).toEqual([false, false]);
    expect(flags('wlc')).toEqual([false, false]);
  });

  it('converts the persistence netmask to a prefix length', () => {
    const persistent = topology('scheduler: rr, persistence: { timeout: 2s, netmask: 255.255.255.0 }');
    expect(firstService(persistent).service.persistence).toEqual({ timeoutMs: 2_000, prefixLength: 24 });
  });

  it.each<[string, string, Case, number | 'removed']>([
    ['up', '', {}, 3],
    ['unknown, start down', '', { judgement: { verdict: 'unknown', forMs: 0 } }, 0],
    ['unknown, start up', ', start: up', { judgement: { verdict: 'unknown', forMs: 0 } }, 3],
    ['up, with a weight set by a check', '', { judgement: { verdict: 'up', forMs: 0, weight: 9 } }, 9],
    ['up, with weight 0 set by a check', '', { judgement: { verdict: 'up', forMs: 0, weight: 0 } }, 0],
    ['up, with no weight set by a check', '', { judgement: { verdict: 'up', forMs: 0, weight: null } }, 3],
    ['down, despite a weight set by a check', '', { judgement: { verdict: 'down', forMs: 0, weight: 9 } }, 0],
    [
      'drained, despite a weight set by a check',
      '',
      { judgement: { verdict: 'up', forMs: 0, weight: 9 }, overrides: [{}] },
      0,
    ],
    ['down', '', { judgement: { verdict: 'down', forMs: 0 } }, 0],
    ['down for a long time, quiesced', '', { judgement: { verdict: 'down', forMs: 9e9 } }, 0],
    [
      'down, to be removed later',
      ', on_fail: { action: remove, after: 30s }',
      { judgement: { verdict: 'down', forMs: 29_999 } },
      0,
    ],
    [
      'down, to be removed now',
      ', on_fail: { action: remove, after: 30s }',
      { judgement: { verdict: 'down', forMs: 30_000 } },
      'removed',
    ],
    [
      'drained and down: stays so that its connections continue',
      ', on_fail: { action: remove, after: 30s }',
      { judgement: { verdict: 'down', forMs: 30_000 }, overrides: [{}] },
      0,
    ],
    ['down, and persistent clients would stay', WAITING, { judgement: { verdict: 'down', forMs: 0 } }, 'removed'],
    [
      'drained and down, and persistent clients would stay',
      WAITING,
      { judgement: { verdict: 'down', forMs: 0 }, overrides: [{}] },
      'removed',
    ],
    ['drained, waiting for persistent clients', WAITING, { overrides: [{}] }, 0],
    ['drained', '', { overrides: [{}] }, 0],
    ['drained in another service', '', { overrides: [{ service: 'ftp' }] }, 3],
    ['another realserver is drained', '', { overrides: [{ realserver: 'web2' }] }, 3],
    [
      'an override for this service wins over one for all services',
      '',
      { overrides: [{ weight: 5 }, { service: 'web', weight: 7 }] },
      7,
    ],
    [
      'a drain in all services wins over a weight for this service',
      '',
      { overrides: [{ service: 'web', weight: 7 }, {}] },
      0,
    ],
    ['an expired drain', '', { overrides: [{ until: 1_000 }] }, 3],
    ['a drain that has not expired yet', '', { overrides: [{ until: 1_001 }] }, 0],
    [
      'a manual weight does not enable a failed realserver',
      '',
      { judgement: { verdict: 'down', forMs: 0 }, overrides: [{ weight: 7 }] },
      0,
    ],
  ])('%s', (_title, options, given, weight) => {
    const { destinations, removed } = firstService(topology(`scheduler: rr${options}`), given);
    if (weight === 'removed') expect([destinations.length, removed.length]).toEqual([0, 1]);
    else expect(destinations.map((destination) => destination.weight)).toEqual([weight]);
  });

  it.each<[string, string, string, Case, string]>([
    ['UDP that fails', '/udp', '', { judgement: DOWN }, 'removed'],
    ['UDP that fails while it is drained', '/udp', '', { judgement: DOWN, overrides: [{}] }, 'removed'],
    ['UDP that is drained', '/udp', '', { overrides: [{}] }, '0'],
    ['UDP with one-packet scheduling', '/udp', ', one_packet: true', { judgement: DOWN }, '0'],
    ['UDP behind a mark', '/udp', ', fwmark: 5, checks: [{ tcp: 80 }]', { judgement: DOWN }, 'removed'],
    ['UDP, to be removed later', '/udp', ', on_fail: { action: remove, after: 30s }', { judgement: DOWN }, '0'],
    ['TCP that fails', '', '', { judgement: DOWN }, '0'],
  ])('%s: is removed only if clients would stay on a failed realserver', (_title, protocol, options, given, found) => {
    const text = topology(`scheduler: rr${options}`, 'dr', `'10.77.1.100:53${protocol}'`);
    const { destinations, removed } = firstService(text, given);
    expect([...destinations.map(({ weight }) => `${weight}`), ...removed.map(() => 'removed')]).toEqual([found]);
  });
});
