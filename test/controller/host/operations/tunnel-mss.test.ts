import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import {
  EMPTY_REALSERVER_NETWORK,
  type RealserverNetwork,
} from '../../../../src/controller/host/desired/desired-host.ts';
import type { RouteFact } from '../../../../src/controller/host/facts/routes.ts';
import { tunnelMssOperation } from '../../../../src/controller/host/operations/tunnel-mss.ts';
import { renderForDisplay } from '../../../../src/controller/transport/shell/render-command.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { address, CONTEXT, freshFacts } from './host-facts-fixture.ts';

const [host] = buildDesiredHosts(loadExampleTopology('tun'));
const IPIP: RealserverNetwork = { ...EMPTY_REALSERVER_NETWORK, tunnel: true };
const GUE: RealserverNetwork = { ...IPIP, guePorts: [6080] };
const gre = (checksum: boolean): RealserverNetwork => ({
  ...EMPTY_REALSERVER_NETWORK,
  gre: { local: address('10.0.0.21'), checksum },
});

const route = (advmss: number | null, change: Partial<RouteFact> = {}): RouteFact => ({
  words: ['default', 'via', '10.0.0.1', 'dev', 'eth0'],
  device: 'eth0',
  mtu: 1500,
  advmss,
  ...change,
});

/** @returns the end of each command, or the reason why there are none */
function planMss(
  desired: RealserverNetwork,
  placed: RealserverNetwork,
  ...routes: readonly RouteFact[]
): string | string[] {
  const outcome = tunnelMssOperation.decide({ ...host!, placed: desired }, freshFacts({ placed, routes }), CONTEXT);
  if ('nothing' in outcome) return outcome.nothing;
  return outcome.commands.map((command) =>
    renderForDisplay(command).replace('ip route change default via 10.0.0.1 ', ''),
  );
}

const FITS = 'the MSS already fits the tunnel';
const NONE = 'no tunnels are used';

describe('tunnel MSS', () => {
  it.each([
    [IPIP, 'dev eth0 advmss 1440'],
    [gre(false), 'dev eth0 advmss 1436'],
    [gre(true), 'dev eth0 advmss 1432'],
    [GUE, 'dev eth0 advmss 1428'],
    [{ ...GUE, ...gre(true), guePorts: [6080] }, 'dev eth0 advmss 1428'],
  ])('fits the tunnel with the largest overhead (%#)', (desired, expected) => {
    expect(planMss(desired, EMPTY_REALSERVER_NETWORK, route(null))).toEqual([expected]);
  });

  it('depends on each device MTU, and is not set on tunnel devices or lo', () => {
    const routes = [route(null, { mtu: 9000 }), ...['lo', 'tunl0', 'lvs-gre'].map((device) => route(null, { device }))];
    expect(planMss(IPIP, EMPTY_REALSERVER_NETWORK, ...routes)).toEqual(['dev eth0 advmss 8940']);
  });

  it.each([
    ['is already correct', route(1440), FITS],
    ['the administrator has set lower', route(1200), FITS],
    ['is too large', route(1460), ['dev eth0 advmss 1440']],
  ])('handles an existing value that %s', (_title, routeFact, expected) => {
    expect(planMss(IPIP, EMPTY_REALSERVER_NETWORK, routeFact)).toEqual(expected);
  });

  it('is raised or lowered when the tunnel type changes', () => {
    expect(planMss(GUE, IPIP, route(1440))).toEqual(['dev eth0 advmss 1428']);
    expect(planMss(IPIP, GUE, route(1428))).toEqual(['dev eth0 advmss 1440']);
  });

  it('is removed only if lvsctl set it for a tunnel', () => {
    expect(planMss(EMPTY_REALSERVER_NETWORK, GUE, route(1428))).toEqual(['dev eth0']);
    expect(planMss(EMPTY_REALSERVER_NETWORK, GUE, route(1200))).toBe(NONE);
    expect(planMss(EMPTY_REALSERVER_NETWORK, GUE, route(null))).toBe(NONE);
    expect(planMss(EMPTY_REALSERVER_NETWORK, EMPTY_REALSERVER_NETWORK, route(1428))).toBe(NONE);
  });
});
