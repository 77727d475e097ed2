import { describe, expect, it } from 'vitest';
import { verifyState } from '../../../../src/controller/judge/verify/state-verification.ts';
import { judgeVerification } from '../../../../src/controller/judge/verify/verdict.ts';
import type { DirectorView } from '../../../../src/model/status/director-view.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';
import { loadConfig, NOT_FOUND, SHOP, view } from './director-views.ts';

const config = loadConfig();
const codes = (views: DirectorView[], used = config) =>
  verifyState(used, views).map(({ code, director, realserver }) =>
    [code, director, realserver].filter(Boolean).join(' '),
  );
const messages = (views: DirectorView[]) =>
  verifyState(config, views)
    .map(({ message }) => message)
    .join('\n');
const DEAD: DirectorView = { director: 'lb1', state: null, silence: 'no route' };
const BOTH_404 = { web1: NOT_FOUND, web2: NOT_FOUND };
const NO_TABLE = { ipvs: agentState().ipvs, checks: [], policies: [] };
const UNHEARD = {
  key: 'k',
  peers: [{ director: 'lb1', address: '10.77.1.11', heardAt: null, generation: null, agrees: false }],
};

describe('the state verification', () => {
  it('finds nothing in a healthy cluster', () => {
    expect(codes([view('lb1'), view('lb2')])).toEqual([]);
  });

  it.each([
    ['eth1', /lb2 receives no connection sync messages from lb1 .*`sync\.transport: unicast`/],
    ['lvs-sync', /\(unicast\).*allow UDP port 8113/],
  ])('finds sync messages that do not arrive on %s, unless the configurations differ', (device, message) => {
    const sync = { interface: device, id: 51, sends: true, hears: true, unheard: ['lb1'] };
    expect(messages([view('lb1'), view('lb2', { state: { sync } })])).toMatch(message);
    const config = { ...view('lb2').state.config, hash: 'other' };
    expect(codes([view('lb1'), view('lb2', { state: { sync, config } })])).toEqual([]);
  });

  it('finds two MASTERs, but not during a hand-over', () => {
    const second = view('lb2', { instance: { state: 'MASTER' } });
    expect(codes([view('lb1'), second])).toEqual(['state.multiple_masters']);
    expect(codes([view('lb1', { instance: { handingOver: { since: 1, deadline: 2, cause: '' } } }), second])).toEqual(
      [],
    );
  });

  it.each([
    ['VRID', { vrid: 99, vips: ['10.77.1.200'] }],
    ['address family', { vips: ['fd77:1::200'] }],
  ])('does not count the MASTER of an old instance with the same name, other VIPs and another %s', (_name, old) => {
    const views = [view('lb1', { instance: old }), view('lb2', { instance: { state: 'MASTER' } })];
    expect(codes(views)).toEqual(['state.not_applied lb1']);
  });

  it.each([
    ['ping', true],
    ['{ tcp: 22 }', true],
    ['{ tcp: 80 }', false],
  ])('tolerates a closed port of a new service with the check %s: %s', (check, passed) => {
    const used = loadConfig(SHOP.replace(/checks: \[.*\]/, `checks: [${check}]`));
    const subject = { director: 'lb1', instance: null, service: 'http', realserver: 'web1' };
    const findings = [{ ...subject, code: 'path.probe_failed', severity: 'failure', message: 'refused', hints: [] }];
    const history = { newServices: new Set(['http']) };
    expect(judgeVerification(used, { findings, views: [view('lb1'), view('lb2')] }, history).passed).toBe(passed);
  });

  it('finds an instance without a MASTER', () => {
    const views = [view('lb1', { instance: { state: 'FAULT' } }), view('lb2', { instance: { master: null } })];
    expect(codes(views)).toEqual(['state.no_master', 'state.fault lb1']);
  });

  it('accepts a MASTER that it cannot read, if a BACKUP hears it', () => {
    expect(codes([DEAD, view('lb2')])).toEqual(['state.agent_unreadable lb1']);
    expect(codes([DEAD, view('lb2', { instance: { master: null } })])).toContain('state.no_master');
  });

  it('accepts an unmanaged peer as the MASTER', () => {
    const backup = { instance: { state: 'BACKUP', master: '10.77.1.13' } };
    expect(codes([view('lb1', backup), view('lb2', backup)])).toEqual([]);
  });

  it('names the blocked protocols', () => {
    const text = messages([view('lb1'), view('lb2', { instance: { master: null }, state: { exchange: UNHEARD } })]);
    expect(text).toContain('lb2 receives no VRRP advertisements (IP protocol 112) from lb1');
    expect(text).toContain('lb2 receives no peer sync messages (UDP port 8112) from lb1');
  });

  it('blames VRRP, and not the address, if a deaf director finds the VIP on the MASTER', () => {
    const owners = [{ address: '10.77.1.100', interface: 'eth1', mac: '52:54:00:00:00:11' }];
    expect(codes([view('lb1'), view('lb2', { instance: { state: 'FAULT', master: null, owners } })])).toEqual([
      'state.master_not_heard lb2',
    ]);
  });

  it('names the owner of an added VIP', () => {
    const owners = [{ address: '10.77.1.150', interface: 'eth1', mac: '52:54:00:00:00:23' }];
    const views = [view('lb1'), view('lb2', { instance: { owners, probingVips: ['10.77.1.150'] } })];
    expect(messages(views)).toContain('10.77.1.150 is in use by 52:54:00:00:00:23');
  });

  it('expects no table on a BACKUP only with only_when_master', () => {
    const { policies } = view('lb2').state!;
    expect(codes([view('lb1'), view('lb2', { state: { ...NO_TABLE, waiting: ['http'] } })])).toEqual([]);
    expect(codes([view('lb1'), view('lb2', { state: { ...NO_TABLE, policies } })])).toEqual([
      'state.table_not_programmed lb2',
    ]);
  });

  it('quotes the cause if all checks fail, also while fail-open keeps the weights', () => {
    const views = [view('lb1', { checks: BOTH_404, failOpen: true }), view('lb2')];
    expect(messages(views)).toContain('service http has no healthy realserver on lb1 (web1: returned status 404');
  });

  it('does not take an inherited verdict for a result of a new check', () => {
    const checks = { web1: { latencyMs: null }, web2: { latencyMs: null, lastError: 'returned status 404' } };
    expect(codes([view('lb1'), view('lb2', { checks })])).toEqual([
      'state.check_pending lb2 web1',
      'state.check_pending lb2 web2',
    ]);
  });

  it('only warns about a service that the topology has switched off', () => {
    const off = loadConfig(SHOP.replaceAll(/(rip: [\d.]+)/g, '$1, weight: 0'));
    expect(codes([view('lb1', { checks: BOTH_404 })], off)).toEqual(['state.service_disabled lb1']);
  });
});

describe('the verdict of a command', () => {
  const passes = (views: DirectorView[], history = {}) =>
    judgeVerification(config, { findings: verifyState(config, views), views }, history).passed;
  const STOPPED = { web1: { ...NOT_FOUND, latencyMs: 1 }, web2: { ...NOT_FOUND, latencyMs: 1 } };

  it('fails if the MASTER cannot serve, but not if only the BACKUP cannot', () => {
    expect(passes([view('lb1', { checks: STOPPED }), view('lb2')])).toBe(false);
    expect(passes([view('lb1'), view('lb2', { checks: STOPPED, instance: { state: 'FAULT' } })])).toBe(true);
  });

  it('fails if the directors do not hear each other', () => {
    expect(passes([view('lb1'), view('lb2', { state: { exchange: UNHEARD } })])).toBe(false);
  });

  it('tolerates a dead service only if it has never worked', () => {
    const views = [view('lb1', { checks: BOTH_404 }), view('lb2', { checks: BOTH_404 })];
    expect(passes(views)).toBe(true);
    expect(passes(views, { viewsBefore: [view('lb1')] })).toBe(false);
    expect(passes([view('lb1', { checks: STOPPED }), view('lb2', { checks: STOPPED })])).toBe(false);
  });

  it('fails for a service that worked before all directors rebooted', () => {
    const rebooted = (neverServed: string[]) =>
      ['lb1', 'lb2'].map((name) => view(name, { checks: BOTH_404, state: { neverServed } }));
    expect(passes(rebooted([]))).toBe(false);
    expect(passes(rebooted(['http']))).toBe(true);
  });
});
