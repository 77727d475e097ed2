import { describe, expect, it } from 'vitest';
import type { AgentState, InstanceState, ServiceState } from '../../../src/model/status/agent-state.ts';
import type { DirectorView } from '../../../src/model/status/director-view.ts';
import { buildVrrpRows, formatIpvsTable } from '../../../src/model/status/status-tables.ts';
import { agentState, instanceState } from '../../controller/host/facts/agent-state-fixture.ts';
import { collectClusterAlarms } from './cluster-alarms.ts';

const destination = {
  name: 'web1',
  address: '10.77.1.21',
  port: 80,
  forward: 'dr',
  weight: 1,
  active: 0,
  inactive: 10,
  persistent: 0,
  connections: 10,
  inPackets: 0,
  outPackets: 0,
  inBytes: 0,
  outBytes: 0,
} as const;
const service: ServiceState = {
  name: 'http',
  protocol: 'tcp',
  address: '10.77.1.100',
  port: 80,
  mark: null,
  scheduler: 'wrr',
  flags: [],
  persistenceMs: 0,
  destinations: [destination, { ...destination, address: '10.77.1.22', weight: 2, inactive: 20 }],
};
const view = (director: string, state: 'MASTER' | 'BACKUP' | null) => ({
  director,
  state: state && agentState({ director, vrrp: { ...agentState().vrrp, instances: [instanceState({ state })] } }),
  silence: state ? null : `${director} (10.0.0.1:22): cannot be reached`,
});

describe('tables', () => {
  it('match the output of ipvsadm 1.31', () => {
    // Output of `ipvsadm -Ln`, without trailing spaces.
    expect(formatIpvsTable([service])).toBe(`Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn
TCP  10.77.1.100:80 wrr
  -> 10.77.1.21:80                Route   1      0          10
  -> 10.77.1.22:80                Route   2      0          20`);
  });

  it.each<[Partial<ServiceState>, string]>([
    [{ protocol: 'fwm', mark: 6, scheduler: 'rr', persistenceMs: 300_000 }, 'FWM  6 rr persistent 300'],
    [{ protocol: 'udp', address: '2001:db8::1', port: 53, flags: ['ops'] }, 'UDP  [2001:db8::1]:53 wrr ops'],
    [{ scheduler: 'sh', flags: ['sh-fallback', 'sh-port'] }, 'TCP  10.77.1.100:80 sh (sh-fallback,sh-port)'],
  ])('format a service like ipvsadm: %j', (change, line) => {
    expect(formatIpvsTable([{ ...service, destinations: [], ...change }]).split('\n')[2]).toBe(line);
  });

  it('show the virtual MAC and its interface on the MASTER', () => {
    const virtualMac = { interface: 'vrrp.51', mac: '00:00:5e:00:01:33' };
    const rows = (state: 'MASTER' | 'BACKUP') => {
      const instances = [instanceState({ state, vips: ['10.77.1.100', '10.77.1.101'], virtualMac })];
      return buildVrrpRows([{ director: 'lb1', state: agentState({ vrrp: { ...agentState().vrrp, instances } }), silence: null }]); // biome-ignore format: short
    };
    expect(rows('MASTER')[1]?.[6]).toBe('10.77.1.100 10.77.1.101 (vrrp.51, 00:00:5e:00:01:33)');
    expect(rows('BACKUP')[1]?.[6]).toBe('');
  });

  it('show the cause of a FAULT instead of the start gate', () => {
    const fault = { state: 'FAULT', cause: '10.77.1.100 on eth1 is in use', waitingFor: 'interface eth1' } as const;
    const state = agentState({ vrrp: { ...agentState().vrrp, instances: [instanceState(fault)] } });
    expect(buildVrrpRows([{ director: 'lb1', state, silence: null }])[1]?.at(-1)).toBe('10.77.1.100 on eth1 is in use');
  });

  it('show the trackers that lower the priority', () => {
    const tracker = { kind: 'script', name: 'nginx', weight: -20, state: 'down', isDown: true, error: 'x' } as const;
    const trackers = [
      tracker,
      { ...tracker, kind: 'file', name: '/run/hold', weight: -60 } as const,
      { ...tracker, name: 'turned', weight: 5, state: 'up' } as const,
      { ...tracker, name: 'well', state: 'up', isDown: false } as const,
      { ...tracker, name: 'fault', weight: 0 } as const,
    ];
    const state = agentState({
      vrrp: { ...agentState().vrrp, instances: [instanceState({ priority: 30, trackers })] },
    });
    expect(buildVrrpRows([{ director: 'lb1', state, silence: null }])[1]?.at(-1)).toBe(
      `${instanceState().cause}; script nginx is down (weight −20); file /run/hold exists (weight −60); script turned is up (weight +5)`,
    );
  });

  it('show every instance on every director, with VIPs only on the MASTER', () => {
    const rows = buildVrrpRows([view('lb1', 'MASTER'), view('lb2', 'BACKUP'), view('lb3', null)]).slice(1);
    expect(rows.map(([, , director, state, , , vips]) => [director, state, vips])).toEqual([
      ['lb1', 'MASTER', '10.77.1.100'],
      ['lb2', 'BACKUP', ''],
      ['lb3', 'unknown', ''],
    ]);
  });
});

describe('a hand-over', () => {
  const at = (director: string, instance: Partial<InstanceState>, relays?: AgentState['relays']) => ({
    director,
    state: agentState({
      director,
      vrrp: { ...agentState().vrrp, instances: [instanceState(instance)] },
      ...(relays === undefined ? {} : { relays }),
    }),
    silence: null,
  });
  const relay = { instance: 'public', director: 'lb1', to: '10.77.1.11', since: 1, connections: 12 };
  const handing = at('lb1', { handingOver: { since: 1, deadline: 2, cause: 'x' } });
  const roles = (...views: DirectorView[]): string[] => buildVrrpRows(views).slice(1).map((row) => row[3] ?? ''); // biome-ignore format: short

  it('is shown with the number of relayed connections', () => {
    expect(roles(handing, view('lb2', 'BACKUP'))).toEqual(['MASTER (handing over)', 'BACKUP']);
    const lame = at('lb1', { state: 'BACKUP', lameDuckUntil: 5 });
    expect(roles(lame, at('lb2', {}, [relay]))).toEqual(['BACKUP (lame duck, 12 connections)', 'MASTER']);
    expect(roles(lame, at('lb2', {}, [{ ...relay, connections: 1 }]))[0]).toBe('BACKUP (lame duck, 1 connection)');
    expect(roles(lame, at('lb2', {}, [{ ...relay, instance: 'other' }]))[0]).toBe('BACKUP (lame duck)');
  });

  it('is not reported as a split brain', () => {
    expect(collectClusterAlarms([handing, view('lb2', 'MASTER')])).toEqual([]);
    expect(collectClusterAlarms([handing, view('lb2', 'BACKUP')])).toEqual([]);
    expect(collectClusterAlarms([view('lb1', 'MASTER'), view('lb2', 'MASTER')])).toHaveLength(1);
  });
});

describe('a director that still runs keepalived', () => {
  const foreign = { program: 'keepalived' as const, addresses: ['10.77.1.12'] };
  const unmanaged = { director: 'lb2', silence: 'it runs keepalived', foreign };
  const receivingView = (agoMs: number, priority = 100) => {
    const at = Date.now();
    const lastAdvert = { source: '10.77.1.12', priority, at: at - agoMs };
    const instances = [instanceState({ state: 'BACKUP', lastAdvert, advertIntervalMs: 1_000 })];
    return { director: 'lb1', silence: null, state: agentState({ at, vrrp: { ...agentState().vrrp, instances } }) };
  };

  it('is shown as MASTER without alarms while an agent receives its advertisements', () => {
    const views = [receivingView(900), unmanaged];
    expect(buildVrrpRows(views)[2]).toEqual([
      'public',
      '51',
      'lb2',
      'MASTER',
      '100',
      '',
      '10.77.1.100',
      'keepalived (not managed yet)',
    ]);
    expect(collectClusterAlarms(views)).toEqual([]);
  });

  it('raises no alarm about missing peer messages', () => {
    const { state, ...lb1 } = receivingView(900);
    const alarms = ['lb2 was not heard from for 522 s', 'lb3 was not heard from for 9 s'];
    expect(collectClusterAlarms([{ ...lb1, state: { ...state, alarms } }, unmanaged])).toEqual([
      'lb1: lb3 was not heard from for 9 s',
    ]);
  });

  it.each([
    ['if its last advertisement is old', receivingView(6_000)],
    ['after a priority-0 advertisement', receivingView(900, 0)],
  ])('is not shown as MASTER %s', (_title, view) => {
    expect(buildVrrpRows([view, unmanaged])[2]?.[3]).toBe('no adverts');
    expect(collectClusterAlarms([view, unmanaged])).toEqual([
      'public has no MASTER, so no director answers for its VIPs (lb1 is BACKUP)',
    ]);
  });
});

describe('alarms', () => {
  it('are empty while one director is MASTER', () => {
    expect(collectClusterAlarms([view('lb1', 'MASTER'), view('lb2', 'BACKUP')])).toEqual([]);
  });

  it('report two MASTERs, no MASTER and an unreachable director', () => {
    expect(collectClusterAlarms([view('lb1', 'MASTER'), view('lb2', 'MASTER')])[0]).toContain(
      'public has 2 MASTERs: lb1 and lb2',
    );
    expect(collectClusterAlarms([view('lb1', 'BACKUP'), view('lb2', null)])).toEqual([
      'lb2 (10.0.0.1:22): cannot be reached',
      'public has no MASTER, so no director answers for its VIPs (lb1 is BACKUP)',
    ]);
  });

  it("include the agent's alarms without duplicates", () => {
    const state = agentState({
      alarms: ['x'],
      config: { hash: 'f', generation: 1, error: 'x' },
      ipvs: { ...agentState().ipvs, leaving: ['web1'] },
    });
    expect(collectClusterAlarms([{ director: 'lb1', state, silence: null }])).toEqual([
      'lb1: x',
      'lb1: removed realservers are still draining: web1',
    ]);
  });

  it("report holds with their owner and how to release them, except the agent's own", () => {
    const hold = { instance: 'public', owner: 'lvsctl apply', reason: 'VRID 51 → 61', since: 1, until: null };
    const holds = [
      { ...hold, whileServed: ['10.77.1.100'] },
      { ...hold, instance: null, owner: 'ann', reason: null, until: 1_795_000_000_000 },
      { ...hold, owner: 'lvs-agent' },
    ];
    expect(collectClusterAlarms([{ director: 'lb2', state: agentState({ holds }), silence: null }])).toEqual([
      'lb2: public is held as BACKUP by lvsctl apply (VRID 51 → 61) while another director is MASTER; if no apply is running, run lvsctl apply again',
      'lb2: every instance is held as BACKUP by ann until 2026-11-18 11:06:40 UTC; to end the hold, run `lvs-agent ctl release` on that director',
    ]);
  });
});
