/** Specifies which information must be read from a host before its changes can be planned. */

import { getFamily } from '../../../model/address.ts';
import { FORWARDING_SYSCTLS } from '../../../model/firewall/director-faults.ts';
import { AGENT_PATHS, AGENT_UNIT, SCRIPT_USER, UNCONFINED_UNIT, VRRP_UNIT } from '../desired/agent-units.ts';
import { BIRD_SUFFIXES, BIRD_UNIT } from '../desired/bird-config.ts';
import { type DesiredHost, RETURN_TABLE } from '../desired/desired-host.ts';
import { DRAIN_UNIT } from '../desired/drain-units.ts';
import { FIREWALL_UNIT } from '../desired/firewall-unit.ts';
import { HEADER_MARK, MANAGED_PATHS, RECORD_MARK } from '../desired/managed-file.ts';
import { chooseOffSegmentClient } from '../desired/off-segment-client.ts';
import { REALSERVER_UNIT } from '../desired/realserver-unit.ts';
import { renderReplyMarkQuery } from '../desired/reply-marks.ts';
import { readRetrySettings } from '../desired/restart-settings.ts';
import { RETRY_QUERY, RETRY_UNIT } from '../desired/retry-script.ts';
import { ROUTE_WATCHER_UNIT } from '../desired/route-watcher.ts';
import { GRE_DEVICE, getTunnelOverhead, IPV6_DEVICE } from '../desired/tunnels.ts';
import type { HostQuery } from '../facts/host-facts.ts';
import { buildCommandQuery } from './command-preconditions.ts';
import { CLOUD_AGENT_UNITS } from './conflict-warnings.ts';
import { FIREWALL_LOADERS } from './firewall/advice.ts';
import { listIpv6Destinations, listIpv6SysctlKeys } from './ipv6-preconditions.ts';

/** The sysctls that decide whether a host answers ARP for a VIP. They are read on every host. */
const ARP_SYSCTLS = [...['all', 'lo'].flatMap(listArpSysctls), 'net.ipv4.conf.all.arp_filter'];

/** The systemd units of other programs that manage IPVS or move addresses. */
const CONFLICTING_UNITS = ['keepalived.service', 'ldirectord.service', ...CLOUD_AGENT_UNITS];

/** The paths on a director from which the agent's state and installed releases are read. */
export const AGENT_QUERY = {
  root: AGENT_PATHS.root,
  socket: AGENT_PATHS.controlSocket,
  command: AGENT_PATHS.command,
  exchangeKey: AGENT_PATHS.exchangeKey,
  config: AGENT_PATHS.config,
  waitSeconds: { min: 3, max: 100 },
} as const;

/** The agent's configuration, and the copy that the agent falls back to. */
export const AGENT_CONFIG_FILES = [AGENT_PATHS.config, '/var/lib/lvs-agent/last-good.json'];

function listArpSysctls(name: string): string[] {
  return [`net.ipv4.conf.${name}.arp_ignore`, `net.ipv4.conf.${name}.arp_announce`];
}

/** One VIP of each family is enough here, because the path verification looks up all. */
function listAnswerQueries({ serves }: DesiredHost): HostQuery['answers'] {
  const direct = serves.filter(({ forward }) => forward !== 'nat');
  const byFamily = new Map(direct.map((served) => [getFamily(served.address), served]));
  return [...byFamily.values()].map(({ address, rip }) => ({
    vip: address,
    client: chooseOffSegmentClient(address, [rip]),
  }));
}

export function buildHostQuery(desired: DesiredHost, release: string | null): HostQuery {
  const hasAgent = desired.director !== null || desired.wasDirector === true;
  const bgp = desired.director?.bgp;
  return {
    modules: desired.modules.map(({ name }) => name),
    sysctls: [
      ...new Set([
        ...Object.keys({ ...desired.sysctls, ...desired.director?.virtualSysctls }),
        ...ARP_SYSCTLS,
        ...(desired.director ? Object.values(FORWARDING_SYSCTLS) : []),
        ...listIpv6SysctlKeys(desired),
        ...(desired.director?.interfaces ?? []).flatMap(({ name }) => listArpSysctls(name.replaceAll('.', '/'))),
      ]),
    ],
    paths: Object.values(MANAGED_PATHS),
    marks: { header: HEADER_MARK, record: RECORD_MARK },
    sysctlFile: MANAGED_PATHS.sysctl,
    agentConfigFiles: AGENT_CONFIG_FILES,
    units: [
      ...[
        REALSERVER_UNIT,
        ROUTE_WATCHER_UNIT,
        FIREWALL_UNIT,
        RETRY_UNIT,
        DRAIN_UNIT,
        'firewalld.service',
        ...FIREWALL_LOADERS,
        'systemd-networkd.service',
        'NetworkManager.service',
        ...CONFLICTING_UNITS,
        ...(bgp ? [BIRD_UNIT] : []),
      ].map((name) => ({
        name,
        socket: null,
      })),
      { name: AGENT_UNIT, socket: AGENT_PATHS.controlSocket },
      { name: VRRP_UNIT, socket: AGENT_PATHS.vrrpSocket },
      { name: UNCONFINED_UNIT, socket: null },
    ].slice(0, hasAgent ? undefined : -3),
    table: RETURN_TABLE,
    ...(desired.placed.returnRoute && { replyMarks: renderReplyMarkQuery(getFamily(desired.placed.returnRoute.rip)) }),
    ...(readRetrySettings(desired.restarts) && { retryRules: RETRY_QUERY }),
    destinations: [...desired.onLink, ...listIpv6Destinations(desired), ...(bgp?.routers ?? [])],
    routingDaemon: { isWanted: bgp !== undefined, header: HEADER_MARK, unit: BIRD_UNIT, suffixes: BIRD_SUFFIXES },
    answers: listAnswerQueries(desired),
    ipv6: desired.placed.returnRoute ? true : { ifFileExists: MANAGED_PATHS.realserverScript },
    interfaces: ['tunl0', IPV6_DEVICE, ...(desired.director?.interfaces.map(({ name }) => name) ?? [])],
    greDevice: GRE_DEVICE,
    tunnelled: getTunnelOverhead(desired.placed) > 0,
    tunnelDevices: ['tunl0', GRE_DEVICE],
    scriptUser: SCRIPT_USER,
    ...buildCommandQuery(desired.director?.commands ?? []),
    agent: hasAgent ? { ...AGENT_QUERY, release: release ?? '' } : null,
  };
}
