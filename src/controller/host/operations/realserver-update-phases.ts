/**
 * Intermediate desired states that let a realserver change without dropping traffic:
 * 1. The realserver gets its new VIPs and tunnels, before the directors use them.
 * 2. It gets its route for NAT replies, once a director has the gateway address.
 * 3. Obsolete settings are removed, when no director sends traffic that needs them.
 */

import { FORWARDING_SYSCTLS } from '../../../model/firewall/director-faults.ts';
import { addReturnPorts, mergeNetworks } from '../desired/combine-networks.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import { mergeRestartRecords } from '../desired/restart-settings.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { listOwnRestartRecords, omitOtherShares } from './cluster-shares.ts';

/**
 * Returns a realserver's target state for the first phase of `lvsctl apply`, before the directors are updated. New
 * settings are added, but nothing is removed. The route for NAT replies keeps its gateway, and gains the new ports.
 */
export function buildAddOnlyState(desired: DesiredHost, facts: HostFacts): DesiredHost {
  const { placed, opened } = omitOtherShares(desired, facts);
  const restarts = mergeRestartRecords([desired.restarts, listOwnRestartRecords(desired, facts)]);
  return {
    ...desired,
    stillOpen: opened,
    ...(restarts.length > 0 && { restarts }),
    sysctls: { ...getObsoleteSysctls(desired, facts), ...desired.sysctls },
    placed: {
      ...mergeNetworks(desired.placed, placed),
      returnRoute: placed.returnRoute && addReturnPorts(placed.returnRoute, desired.placed.returnRoute),
    },
  };
}

/**
 * Returns a realserver's target state for the second phase of `lvsctl apply`, when a director has the NAT gateway
 * address. The state contains both the old and the new settings, and now also the new route for NAT replies. An old
 * route without a replacement is kept until the final clean-up.
 */
export function buildReturnRouteState(desired: DesiredHost, facts: HostFacts): DesiredHost {
  return {
    ...buildAddOnlyState(desired, facts),
    placed: mergeNetworks(desired.placed, omitOtherShares(desired, facts).placed),
  };
}

/**
 * Keeps IP forwarding enabled on a director, because NAT realservers that are being removed still send replies through
 * it. A director that is also a realserver keeps its old VIPs and tunnels too, because the other directors still
 * forward connections to it.
 * @param isTrial - keeps all old sysctls and firewall rules, because the agent may return to its previous configuration
 */
export function keepDirectorSettingsInUse(desired: DesiredHost, facts: HostFacts, isTrial = false): DesiredHost {
  const addOnly = buildAddOnlyState(desired, facts);
  if (addOnly.placed.vips.length > desired.placed.vips.length) return addOnly;
  if (isTrial) return { ...addOnly, placed: desired.placed };
  const keys: readonly string[] = Object.values(FORWARDING_SYSCTLS);
  const former = Object.entries(getObsoleteSysctls(desired, facts)).filter(([key]) => keys.includes(key));
  return former.length === 0 ? desired : { ...desired, sysctls: { ...Object.fromEntries(former), ...desired.sysctls } };
}

/**
 * Returns the current values of the sysctls that lvsctl once set but no longer needs. They are kept until the final
 * clean-up of `lvsctl apply`, because a realserver must not answer ARP for an old VIP that it still has.
 */
function getObsoleteSysctls(desired: DesiredHost, facts: HostFacts): Record<string, string> {
  const { originals, sysctls } = omitOtherShares(desired, facts);
  const former = Object.keys(originals).filter((key) => !Object.hasOwn(desired.sysctls, key));
  return Object.fromEntries(former.flatMap((key) => (sysctls[key] === undefined ? [] : [[key, sysctls[key]]])));
}
