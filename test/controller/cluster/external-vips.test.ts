/** Tests how the verification, maintenance and the plan treat VIPs that something else holds. */
import { describe, expect, it } from 'vitest';
import {
  previewBatches,
  selectMaintenanceHosts,
  sortForMaintenance,
} from '../../../src/controller/jobs/maintain/batches.ts';
import { listClusterChanges } from '../../../src/controller/judge/plan/cluster-changes.ts';
import { findRegressions } from '../../../src/controller/judge/verify/regressions.ts';
import { verifyState } from '../../../src/controller/judge/verify/state-verification.ts';
import { judgeVerification } from '../../../src/controller/judge/verify/verdict.ts';
import { findExternalVipRisks } from '../../../src/controller/steps/take-out/external-vip-holders.ts';
import { findInUseReasons } from '../../../src/controller/steps/take-out/hosts-in-use.ts';
import { agentState } from '../host/facts/agent-state-fixture.ts';
import { loadConfig, NOT_FOUND, SHOP, view } from '../judge/verify/director-views.ts';

const VIP = '10.77.1.100';
const GATEWAY = '10.77.1.1';
const EXTERNAL = SHOP.replace(/vrrp:\n.*\n/, `external_vips: [${VIP}]\n`);
const config = loadConfig(EXTERNAL);

/** @param places - the interface of each external VIP on the director */
function holding(director, places, options = {}) {
  const externalVips = Object.entries(places).map(([address, device]) => ({ address, interface: device }));
  return view(director, { ...options, state: { externalVips, vrrp: { ...agentState().vrrp, instances: [] } } });
}

const pair = (first, second) => [holding('lb1', { [VIP]: first }), holding('lb2', { [VIP]: second })];
const statesOf = (views) => views.map(({ state }) => state);
const judge = (views, topology = config) =>
  judgeVerification(topology, { findings: verifyState(topology, views), views });
const listCodes = (views, topology = config) =>
  judge(views, topology).findings.map(({ code, severity }) => `${severity} ${code}`);

describe('the verification', () => {
  it.each([
    ['eth1', null, []],
    ['lo', 'lo', []],
    [null, null, ['failure state.external_vip_missing']],
    ['eth1', 'eth1', ['warning state.external_vip_duplicated']],
  ])('with the VIP on %s of lb1 and %s of lb2 finds %j', (first, second, codes) => {
    expect(listCodes(pair(first, second))).toEqual(codes);
  });

  it('does not claim that nobody has the VIP while a director was not asked', () => {
    expect(listCodes([holding('lb1', { [VIP]: null })])).toEqual(['not-verified state.external_vip_unknown']);
  });

  it('fails for a fault of the holder, but not for the same fault of the other director', () => {
    const down = { checks: { web1: NOT_FOUND, web2: NOT_FOUND } };
    expect(judge([holding('lb1', { [VIP]: 'eth1' }, down), holding('lb2', { [VIP]: null })]).passed).toBe(false);
    expect(judge([holding('lb1', { [VIP]: null }, down), holding('lb2', { [VIP]: 'eth1' })]).passed).toBe(true);
  });

  it('fails if the NAT gateway is on another director than the VIP', () => {
    const nat = loadConfig(
      EXTERNAL.replace(`[${VIP}]`, `[${VIP}, ${GATEWAY}]`)
        .replace('mode: dr', 'mode: nat')
        .replaceAll(/rip: \S+/g, `$&, gateway: ${GATEWAY}`),
    );
    const place = (first, second) => [
      holding('lb1', { [VIP]: 'eth1', [GATEWAY]: first }),
      holding('lb2', { [VIP]: null, [GATEWAY]: second }),
    ];
    expect(listCodes(place('eth1', null), nat)).toEqual([]);
    expect(listCodes(place(null, 'eth1'), nat)).toEqual(['failure state.external_gateway_elsewhere']);
    expect(listCodes(place(null, null), nat)).toEqual(['failure state.external_vip_missing']);
  });
});

describe('an apply', () => {
  function listRegressions(before) {
    const baseline = { config: before, views: [view('lb1'), view('lb2')], findings: [], directors: ['lb1', 'lb2'] };
    const update = { director: 'lb1', config, unchanged: [], views: pair(null, null), heldInstances: [] };
    return findRegressions(baseline, update, verifyState(config, pair(null, null))).map(({ code }) => code);
  }

  it('is undone if it gives a VIP away and nobody takes it', () => {
    expect(listRegressions(loadConfig(SHOP))).toEqual(['state.external_vip_missing']);
    expect(listClusterChanges(loadConfig(SHOP), config).map(({ what }) => what)).toContainEqual(
      expect.stringContaining(`lvsctl removes ${VIP} from the directors`),
    );
  });

  it('is kept if the owner has not yet added a new VIP', () => {
    expect(listRegressions(loadConfig(SHOP.replaceAll(VIP, '10.77.1.99')))).toEqual([]);
  });
});

describe('taking a director out of service', () => {
  it('starts with the other director, and stops before the holder', () => {
    const states = statesOf(pair('eth1', null));
    const hosts = sortForMaintenance(selectMaintenanceHosts(config, ['lb1', 'lb2'], null), states);
    expect(previewBatches(config, states, hosts, [{ count: 1 }])).toEqual({
      batches: [['lb2']],
      objections: [expect.stringContaining(`lb1 has the external VIP ${VIP}, which lvsctl cannot move`)],
    });
    expect(findInUseReasons(config, states, ['lb1'])).toHaveLength(1);
    expect(findInUseReasons(config, states, ['lb2'])).toEqual([]);
  });

  it.each([
    ['lo', 'lo', 0, 1],
    ['eth1', 'lo', 1, 0],
  ])('with the VIP on its %s and on %s of the other has %i objections and %i warnings', (own, other, ...counts) => {
    const { objections, warnings } = findExternalVipRisks(config, statesOf(pair(own, other)), 'lb1');
    expect([objections.length, warnings.length]).toEqual(counts);
  });
});
