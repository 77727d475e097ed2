/** Specifies which information must be read from a host before its changes can be planned. */

import { getFamily } from '../../../model/address.ts';
import { AGENT_PATHS, AGENT_UNIT, SCRIPT_USER, VRRP_UNIT } from '../desired/agent-units.ts';
import { type DesiredHost, RETURN_TABLE } from '../desired/desired-host.ts';
import { FORWARDING_SYSCTLS } from '../desired/director-state.ts';
import { FIREWALL_UNIT } from '../desired/firewall-unit.ts';
import { HEADER_MARK, MANAGED_PATHS, RECORD_MARK } from '../desired/managed-file.ts';
import { REALSERVER_UNIT } from '../desired/realserver-unit.ts';
import { GRE_DEVICE, getTunnelOverhead, IPV6_DEVICE } from '../desired/tunnels.ts';
import type { HostQuery } from '../facts/host-facts.ts';
import { CLOUD_AGENT_UNITS } from './conflict-warnings.ts';
import { listIpv6Destinations, listIpv6SysctlKeys } from './ipv6-preconditions.ts';

/**
 * Sysctls that lvsctl may have set for an earlier configuration. They are always read, so that their original values
 * can be restored when they are no longer needed.
 */
const RESTORABLE_SYSCTLS = [...['all', 'lo'].flatMap(listArpSysctls), 'net.ipv4.conf.all.arp_filter'];

/** The systemd units of other programs that manage IPVS or move addresses. */
const CONFLICTING_UNITS = ['keepalived.service', 'ldirectord.service', ...CLOUD_AGENT_UNITS];

/** The paths on a director from which the agent's state and installed releases are read. */
export const AGENT_QUERY = {
  root: AGENT_PATHS.root,
  socket: AGENT_PATHS.controlSocket,
  command: AGENT_PATHS.command,
  exchangeKey: AGENT_PATHS.exchangeKey,
} as const;

function listArpSysctls(name: string): string[] {
  return [`net.ipv4.conf.${name}.arp_ignore`, `net.ipv4.conf.${name}.arp_announce`];
}

export function buildHostQuery(desired: DesiredHost, release: string | null): HostQuery {
  return {
    modules: desired.modules.map(({ name }) => name),
    sysctls: [
      ...new Set([
        ...Object.keys({ ...desired.sysctls, ...desired.director?.virtualSysctls }),
        ...RESTORABLE_SYSCTLS,
        ...(desired.director ? Object.values(FORWARDING_SYSCTLS) : []),
        ...listIpv6SysctlKeys(desired),
        ...(desired.director?.interfaces ?? []).flatMap(({ name }) => listArpSysctls(name.replaceAll('.', '/'))),
      ]),
    ],
    paths: Object.values(MANAGED_PATHS),
    marks: { header: HEADER_MARK, record: RECORD_MARK },
    units: [
      ...[
        REALSERVER_UNIT,
        FIREWALL_UNIT,
        'systemd-networkd.service',
        'NetworkManager.service',
        ...CONFLICTING_UNITS,
      ].map((name) => ({
        name,
        socket: null,
      })),
      { name: AGENT_UNIT, socket: AGENT_PATHS.controlSocket },
      { name: VRRP_UNIT, socket: AGENT_PATHS.vrrpSocket },
    ].slice(0, desired.director ? undefined : -2),
    table: RETURN_TABLE,
    destinations: [...desired.onLink, ...listIpv6Destinations(desired)],
    ipv6:
      desired.placed.returnRoute && getFamily(desired.placed.returnRoute.rip) === 6
        ? true
        : { ifFileExists: MANAGED_PATHS.realserverScript },
    interfaces: ['tunl0', IPV6_DEVICE, ...(desired.director?.interfaces.map(({ name }) => name) ?? [])],
    greDevice: GRE_DEVICE,
    tunnelled: getTunnelOverhead(desired.placed) > 0,
    tunnelDevices: ['tunl0', GRE_DEVICE],
    scriptUser: SCRIPT_USER,
    rootPrograms: [...new Set(desired.director?.rootScripts.flatMap(({ files }) => files))],
    agent: desired.director ? { ...AGENT_QUERY, release: release ?? '' } : null,
  };
}
