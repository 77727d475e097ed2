/**
 * Finds the states of a director's host that stop its traffic although all checks pass. The agent watches for them, and
 * lvsctl looks for them before it sends traffic to a director.
 */

import type { Address } from '../address.ts';
import type { Config } from '../config/config.ts';
import { isSyncActive } from '../config/connection-sync.ts';
import { getServiceFamily } from '../config/listeners.ts';
import { listMasqueradedSources } from '../config/masquerading.ts';
import type { ServiceConfig } from '../config/virtual-service.ts';
import { type Finding, hostFinding } from '../finding.ts';
import { listFirst } from '../repeated-lines.ts';
import type { Assessment, FirewallView } from './assess-traffic.ts';
import { CAPTURE_FIX, describeCapture, findCapture } from './captured-traffic.ts';
import type { InboundTraffic } from './inbound-traffic.ts';
import { formatFilter, type PacketFilter } from './packet-filter.ts';
import type { FirewallRules } from './parse-listing.ts';
import { describeTraffic } from './rule-text.ts';

export const FORWARDING_SYSCTLS = { 4: 'net.ipv4.ip_forward', 6: 'net.ipv6.conf.all.forwarding' } as const;

export function needsForwarding({ mode, sorry }: ServiceConfig): boolean {
  return mode === 'nat' || (sorry?.kind === 'host' && sorry.mode === 'nat');
}

/** Lists the services that stop if the sysctl does not have the value that lvsctl gives it. */
export function listServicesNeeding(config: Config, sysctl: string): string[] {
  const stopsAll = sysctl === 'net.ipv4.vs.backup_only' && isSyncActive(config);
  return config.services
    .filter((own) => stopsAll || (needsForwarding(own) && sysctl === FORWARDING_SYSCTLS[getServiceFamily(own)]))
    .map(({ name }) => name);
}

/** Whether the masqueraded hosts are cut off if the sysctl does not have the value that lvsctl gives it. */
export function isNeededForMasquerading(config: Config, sysctl: string): boolean {
  return listMasqueradedSources(config).some(({ family }) => FORWARDING_SYSCTLS[family] === sysctl);
}

export function describeTrafficList(assessments: readonly Assessment[]): string {
  return listFirst([...new Set(assessments.map(({ traffic }) => describeTraffic(traffic)))]);
}

/** Traffic counts only if it is certain to be dropped, and if clients or the other directors depend on it. */
export function findBlockedTraffic(
  config: Config,
  filter: PacketFilter,
  assessments: readonly Assessment[],
): Finding[] {
  const blocked = assessments.filter(
    ({ verdict, traffic: { service, source, forwarded, protocol, icmpError, isResync, isCheck } }) =>
      verdict === 'blocked' &&
      !icmpError &&
      !isResync &&
      !isCheck &&
      (service ?? source ?? forwarded ?? protocol === 'icmpv6'),
  );
  const fix = config.firewall === 'manage' ? 'run lvsctl apply' : 'lvsctl plan shows the rules to add';
  const cause = `the firewall (${formatFilter(filter)}) drops ${describeTrafficList(blocked)}`;
  return [...new Set(blocked.map(({ traffic }) => traffic.service ?? null))].map((service) =>
    hostFinding(service === null ? 'host.firewall_blocks_cluster' : 'host.firewall_blocks', cause, fix, { service }),
  );
}

export function findCapturedServices(inbound: readonly InboundTraffic[], { natTables }: FirewallRules): Finding[] {
  return (natTables.length === 0 ? [] : inbound).flatMap(({ service, destination: address, icmpError, ...traffic }) => {
    if (service === undefined || address === undefined || icmpError) return [];
    const request = {
      ...traffic,
      address,
      port: traffic.port ?? 0,
      device: traffic.interface ?? traffic.usualInterface,
    };
    const capture = findCapture(natTables, request);
    return capture?.isCertain
      ? hostFinding('host.traffic_captured', describeCapture(capture, request), CAPTURE_FIX, { service })
      : [];
  });
}

/** @param addresses - all addresses of the host */
export function findMovedAddress(
  { name, address }: { readonly name: string; readonly address: Address },
  addresses: FirewallView['network']['addresses'],
): Finding[] {
  const devices = addresses.flatMap((own) => (own.address === address ? own.device : []));
  if (devices.includes(name)) return [];
  const [actual, fix] =
    devices[0] === undefined
      ? ['the interface does not have that address', "add the address to the host's network configuration"]
      : [`that address is now on ${devices[0]}`, `return the address to ${name}`];
  const cause = `the topology expects ${address} on ${name}, but ${actual}`;
  return [hostFinding('host.address_missing', cause, `Correct \`dip\` in the topology, or ${fix}.`)];
}
