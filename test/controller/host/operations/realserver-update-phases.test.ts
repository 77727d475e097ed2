import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import {
  buildAddOnlyState,
  buildReturnRouteState,
} from '../../../../src/controller/host/operations/realserver-update-phases.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { address, convergedFacts, freshFacts } from './host-facts-fixture.ts';

const web1 = (cluster: string) => buildDesiredHosts(loadExampleTopology(cluster)).find(({ host }) => host === 'web1')!;
const [dr, nat, tun] = [web1('dr'), web1('nat'), web1('tun')];

describe('realserver rollout phases', () => {
  it('equal the desired state on a fresh host, except that the return route comes in phase 2', () => {
    expect(buildAddOnlyState(dr, freshFacts())).toEqual(dr);
    expect(buildAddOnlyState(tun, freshFacts())).toEqual(tun);
    expect(buildAddOnlyState(nat, freshFacts()).placed.returnRoute).toBeNull();
    expect(buildReturnRouteState(nat, freshFacts())).toEqual(nat);
  });

  it('keep an obsolete VIP and its ARP suppression while the new VIP is added', () => {
    const facts = { ...convergedFacts(dr), originals: dr.sysctls };
    const moved = {
      ...dr,
      placed: { ...dr.placed, vips: [{ device: 'lo', address: address('10.77.1.200'), prefixLength: 32 } as const] },
    };
    expect(buildAddOnlyState(moved, facts).placed.vips.map((vip) => vip.address)).toEqual([
      '10.77.1.100',
      '10.77.1.200',
    ]);
    expect(buildAddOnlyState({ ...nat, sysctls: {} }, facts).sysctls).toEqual(dr.sysctls);
  });

  it('keep an obsolete return route until the end, and change the gateway only in phase 2', () => {
    const facts = convergedFacts(nat);
    expect(buildAddOnlyState(dr, facts).placed.returnRoute).toEqual(nat.placed.returnRoute);
    expect(buildReturnRouteState(dr, facts).placed.returnRoute).toEqual(nat.placed.returnRoute);
    const moved = {
      ...nat,
      placed: { ...nat.placed, returnRoute: { ...nat.placed.returnRoute!, via: address('10.77.2.9') } },
    };
    expect(buildAddOnlyState(moved, facts).placed.returnRoute?.via).toBe('10.77.2.1');
    expect(buildReturnRouteState(moved, facts).placed.returnRoute?.via).toBe('10.77.2.9');
  });

  it('keep an obsolete tunnel until the end', () => {
    expect(buildAddOnlyState(dr, convergedFacts(tun)).placed).toMatchObject({
      tunnel: true,
      vips: [{ device: 'lo' }, { device: 'tunl0' }],
    });
  });
});
