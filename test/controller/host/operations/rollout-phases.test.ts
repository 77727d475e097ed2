import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/build-hosts.ts';
import { buildAddOnlyState, buildReturnRouteState } from '../../../../src/controller/host/operations/rollout-phases.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { address, convergedFacts, freshFacts } from './host-facts-fixture.ts';

const web1 = (cluster: string) => buildDesiredHosts(loadExampleTopology(cluster)).find(({ host }) => host === 'web1')!;
const [dr, nat, tun] = [web1('dr'), web1('nat'), web1('tun')];

describe('the phases of a realserver', () => {
  it('is simply what is wanted on a fresh host, but for the return route', () => {
    expect(buildAddOnlyState(dr, freshFacts())).toEqual(dr);
    expect(buildAddOnlyState(tun, freshFacts())).toEqual(tun);
    expect(buildAddOnlyState(nat, freshFacts()).placed.returnRoute).toBeNull();
    expect(buildReturnRouteState(nat, freshFacts())).toEqual(nat);
  });

  it('keeps a former VIP, silent, while the new one comes', () => {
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

  it('holds on to a return route until the very end, and moves it only in its phase', () => {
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

  it('takes the tunnel down only at the end', () => {
    expect(buildAddOnlyState(dr, convergedFacts(tun)).placed).toMatchObject({
      tunnel: true,
      vips: [{ device: 'lo' }, { device: 'tunl0' }],
    });
  });
});
