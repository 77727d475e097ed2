/**
 * A realserver changes in phases, so that no client is answered by nobody: it grows before the directors know it, gets its
 * return route once a director holds the gateway, and loses things only when no director sends it anything any more.
 */

import type { DesiredHost, RealserverNetwork } from '../desired/desired-host.ts';
import { FORWARDING_SYSCTLS } from '../desired/director-state.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** All that is wanted and all that was placed or opened: nothing is taken away, and a return route is neither added nor moved. */
export function buildAddOnlyState(desired: DesiredHost, facts: HostFacts): DesiredHost {
  const { placed } = facts;
  return {
    ...desired,
    stillOpen: facts.opened,
    sysctls: { ...getObsoleteSysctls(desired, facts), ...desired.sysctls },
    placed: { ...mergeNetworks(desired.placed, placed), returnRoute: placed.returnRoute },
  };
}

/** As growing, with the return route as it is wanted; one that is not wanted stays until the end. */
export function buildReturnRouteState(desired: DesiredHost, facts: HostFacts): DesiredHost {
  return {
    ...buildAddOnlyState(desired, facts),
    placed: {
      ...mergeNetworks(desired.placed, facts.placed),
      returnRoute: desired.placed.returnRoute ?? facts.placed.returnRoute,
    },
  };
}

/** A director as it is wanted, that goes on forwarding: answers of NAT realservers that are leaving pass it. */
export function keepForwardingEnabled(desired: DesiredHost, facts: HostFacts): DesiredHost {
  const keys: readonly string[] = Object.values(FORWARDING_SYSCTLS);
  const former = Object.entries(getObsoleteSysctls(desired, facts)).filter(([key]) => keys.includes(key));
  return former.length === 0 ? desired : { ...desired, sysctls: { ...Object.fromEntries(former), ...desired.sysctls } };
}

function mergeNetworks(desired: RealserverNetwork, placed: HostFacts['placed']): RealserverNetwork {
  const key = (vip: RealserverNetwork['vips'][number]) => `${vip.device} ${vip.address}`;
  const kept = placed.vips.filter((vip) => !desired.vips.some((other) => key(other) === key(vip)));
  return {
    vips: [...desired.vips, ...kept].sort((a, b) => (key(a) < key(b) ? -1 : 1)),
    tunnel: desired.tunnel || placed.tunnel,
    tunnel6: desired.tunnel6 || placed.tunnel6,
    guePorts: [...new Set([...desired.guePorts, ...placed.guePorts])].sort((a, b) => a - b),
    gre: desired.gre ?? placed.gre,
    returnRoute: null,
  };
}

/** Sysctls that were set for what is still there: a VIP that is leaving must stay silent. */
function getObsoleteSysctls(desired: DesiredHost, { originals, sysctls }: HostFacts): Record<string, string> {
  const former = Object.keys(originals).filter((key) => !Object.hasOwn(desired.sysctls, key));
  return Object.fromEntries(former.flatMap((key) => (sysctls[key] === undefined ? [] : [[key, sysctls[key]]])));
}
