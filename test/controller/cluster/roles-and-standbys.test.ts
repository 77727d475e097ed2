/** Tests what the commands and views make of a replica, a standby and an agent that knows neither. */
import { describe, expect, it } from 'vitest';
import { exportKeepalived } from '../../../src/controller/convert/keepalived/export/export-keepalived.ts';
import {
  previewBatches,
  selectMaintenanceHosts,
  sortForMaintenance,
} from '../../../src/controller/jobs/maintain/batches.ts';
import { findHostProblem, toHealthSubject } from '../../../src/controller/jobs/maintain/host-health.ts';
import { findDirectorProblem } from '../../../src/controller/judge/verify/select-findings.ts';
import { verifyServices } from '../../../src/controller/judge/verify/service-state.ts';
import { findDrainObjections, resolveDrainTargets } from '../../../src/controller/steps/drain/drain-plan.ts';
import { getRealserverHealth, getServiceHealth } from '../../../src/controller/tui/data/health-labels.ts';
import { CAPABILITIES } from '../../../src/model/status/capabilities.ts';
import { buildFailingCheckRows } from '../../../src/model/status/failing-checks.ts';
import { loadConfig, NOT_FOUND, SHOP, view } from '../judge/verify/director-views.ts';

const withRole = loadConfig(SHOP.replace('/index.html }]', '/primary, role: true }], on_fail: { action: reset }'));
const withStandby = loadConfig(SHOP.replace('[web1, web2]', '[web1, { name: web2, standby: true }]'));
const [PRIMARY, REPLICA] = [
  { role: true, ranAt: 9e15 },
  { ...NOT_FOUND, verdict: 'no-role', role: true, ranAt: 9e15 },
];
const SYMBOLS = { master: '+', backup: 'o', fault: 'x', unknown: '?' };

const toView = (checks) => view('lb1', { checks, state: { capabilities: [...CAPABILITIES] } });
const replicated = toView({ web1: PRIMARY, web2: REPLICA });
const waiting = toView({});
waiting.state.ipvs.services[0].destinations[1].weight = 0;
waiting.state.policies[0].standbys = { realservers: ['web2'], since: null, failBackAt: null, waiting: ['web2'] };

function preview(config, { state }) {
  const hosts = sortForMaintenance(selectMaintenanceHosts(config, ['realservers'], null), [state]);
  return previewBatches(config, [state], hosts, [{ count: 2 }]);
}

function label({ state }) {
  const members = ['web1', 'web2'].map((realserver) =>
    getRealserverHealth(state, { service: 'http', realserver }, SYMBOLS),
  );
  return [...members, getServiceHealth(state, state.ipvs.services[0], SYMBOLS)].map(
    ({ word, tone }) => `${word} (${tone})`,
  );
}

describe('a replica', () => {
  it('is no fault', () => {
    expect(verifyServices(withRole, 'lb1', replicated.state)).toEqual([]);
    expect(buildFailingCheckRows([replicated])).toHaveLength(1);
    expect(findHostProblem(withRole, [replicated], toHealthSubject(withRole, 'web2'), new Map())).toBeNull();
    expect(label(replicated)).toEqual(['+ up (good)', 'o no role (plain)', '1 of 2 serve (dim)']);
  });

  it('is maintained first, and the primary not at all', () => {
    const objections = [expect.stringMatching(/^web1 is the only .* switch the role over .* the same command/)];
    expect(preview(withRole, replicated)).toEqual({ batches: [['web2']], objections });
  });

  it('is named as the cause of a service without a primary', () => {
    const [finding, ...others] = verifyServices(withRole, 'lb1', toView({ web1: REPLICA, web2: REPLICA }).state);
    expect([finding.severity, others]).toEqual(['failure', []]);
    expect(finding.message).toContain('web1 does not have the role');
  });

  it('gets the suggestion of role: true only if exactly one realserver passes', () => {
    const suggests = (checks) =>
      verifyServices(loadConfig(), 'lb1', toView(checks).state).some(({ hints }) => /role: true/.test(hints));
    expect([suggests({ web2: NOT_FOUND }), suggests({ web1: NOT_FOUND, web2: NOT_FOUND })]).toEqual([true, false]);
  });
});

describe('a standby', () => {
  it('lets the last normal realserver be drained, but not together with it', () => {
    const object = (...names) =>
      findDrainObjections(withStandby, [waiting.state], resolveDrainTargets(withStandby, { names, services: null }));
    expect([object('web1').length, object('web1', 'web2').length]).toEqual([0, 1]);
  });

  it('is maintained first, and shown as waiting', () => {
    expect(preview(withStandby, waiting)).toEqual({ batches: [['web2'], ['web1']], objections: [] });
    expect(label(waiting)).toEqual(['+ up (good)', 'o standby (plain)', '1 of 2 serve (dim)']);
  });
});

it.each([
  [withRole, '`role: true` and `action: reset`'],
  [withStandby, '`standby: true`'],
])('gives no role to a director whose agent does not know the keys (%#)', (config, keys) => {
  const views = ['lb1', 'lb2'].map((director) => view(director));
  expect(findDirectorProblem(config, views, 'lb2')).toContain(`on lb2 does not know ${keys} of service http`);
});

it('reports in the export what keepalived cannot express, and exports no standby as a normal realserver', () => {
  expect(JSON.stringify(exportKeepalived(withRole, 'shown'))).toMatch(
    /(?=.*role is not supported)(?=.*reset is not supported)/,
  );
  const exported = exportKeepalived(withStandby, 'shown');
  expect(JSON.stringify(exported)).toContain('leaves out web2');
  expect(exported.files[0].text).not.toContain('real_server 10.77.1.22');
});
