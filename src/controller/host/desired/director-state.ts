/** Computes the desired state of a director: kernel modules, sysctls, inbound traffic and agent configuration. */

import { type Family, formatEndpoint, getFamily } from '../../../model/address.ts';
import { BFD_PORT_RANGE, LEASE_INTERFACE, listAnnouncedVips, listBgpSessions } from '../../../model/config/bgp.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import {
  hasSyncTunnel,
  listIpvsSysctls,
  listSyncLinkPorts,
  runsConntrackd,
} from '../../../model/config/connection-sync.ts';
import {
  inheritsConntrackEntries,
  keepsConntrackEntries,
  listUntrackedListeners,
} from '../../../model/config/connection-tracking.ts';
import { listMemberships, listVirtualInterfaces } from '../../../model/config/director-interfaces.ts';
import { acceptsTcpPort, FTP_PORT, listHelperPorts, needsConntrackRule } from '../../../model/config/ftp-helper.ts';
import { getHmacWindowMs } from '../../../model/config/hmac-key.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { getServiceFamily } from '../../../model/config/listeners.ts';
import { LOCAL_DELIVERY_MARK, listPeerForwardedServices } from '../../../model/config/local-realservers.ts';
import { listMasqueradedSources } from '../../../model/config/masquerading.ts';
import { listPeerSyncEndpoints } from '../../../model/config/peer-sync-settings.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { VipConfig } from '../../../model/config/schema/vip.ts';
import { findOtherGroupMembers } from '../../../model/config/sync-group.ts';
import { getReservedMarks, listInPathProbes } from '../../../model/config/via-vip-probes.ts';
import { countDestinations, type ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getVrrpParameters } from '../../../model/config/vrrp-compatibility.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { FORWARDING_SYSCTLS, needsForwarding } from '../../../model/firewall/director-faults.ts';
import { listDirectorInboundTraffic } from '../../../model/firewall/director-inbound-traffic.ts';
import type { InboundTraffic } from '../../../model/firewall/inbound-traffic.ts';
import { serializeAgentConfig } from './agent-config.ts';
import { renderBirdConfig } from './bird-config.ts';
import type { DesiredDirector, DesiredInstance, DesiredModule } from './desired-host.ts';
import { buildCommandSysctls, listDirectorCommands } from './director-commands.ts';
import { listKernelRequirements } from './kernel-requirements.ts';
import { listLayoutNotes } from './layout-notes.ts';
import { buildInPathSysctls } from './vip-health-check-settings.ts';
import { buildBaseInterfaceSysctls, buildVirtualInterfaceSysctls } from './virtual-mac.ts';

export interface DirectorRequirements {
  readonly modules: readonly DesiredModule[];
  readonly sysctls: Readonly<Record<string, string>>;
  readonly inbound: readonly InboundTraffic[];
  readonly director: DesiredDirector;
}

export function buildDirectorRequirements(shared: Config, director: DirectorConfig): DirectorRequirements {
  const config = selectDirectorConfig(shared, director.name);
  const usesIpvs = config.services.length > 0;
  const instances = listMemberships(config, director.name);
  const commands = listDirectorCommands(config, director.name);
  const notes = listLayoutNotes(config);
  const virtual = listVirtualInterfaces(instances);
  const localListeners = listPeerForwardedServices(config, director.name).flatMap(({ listen }) => listen);
  return {
    modules: [
      ...(usesIpvs ? listIpvsModules(config, localListeners) : []),
      ...listNatModules(config),
      ...(virtual.length > 0 ? [{ name: 'macvlan', required: true }] : []),
      ...(config.bgp ? [{ name: 'dummy', required: true }] : []),
    ],
    sysctls: {
      ...buildDirectorSysctls(config, director),
      ...buildInPathSysctls(config, director),
      ...buildBaseInterfaceSysctls(instances),
      ...buildCommandSysctls(commands),
      ...director.sysctl,
    },
    inbound: listDirectorInboundTraffic(config, director),
    director: {
      usesIpvs,
      kernelRequirements: listKernelRequirements(config.services),
      connectionTableBits: usesIpvs ? config.ipvs.connectionTableBits : null,
      exchanges: listPeerSyncEndpoints(config).length > 1,
      listeners: [
        ...config.services.flatMap(formatListeners),
        ...(localListeners.length > 0 ? [`fwm ${LOCAL_DELIVERY_MARK}`] : []),
      ],
      endpoints: config.services.flatMap(({ listen }) => listen),
      ...buildNatSettings(config),
      ...buildSyncSettings(config),
      ...buildBgpSettings(config, director),
      ...(notes.length > 0 && { notes }),
      reservedMarks: getReservedMarks(config.ipvs),
      interfaces: director.dips.map((dip) => ({ name: dip.interface, address: dip.address })),
      instances: instances.map(({ instance, speaker }) => ({
        name: instance.name,
        ...listGroupMembers(config, instance),
        priority: speaker.priority,
        vrid: instance.vrid,
        version: instance.version,
        family: instance.family,
        interface: speaker.interface,
        source: speaker.source,
        vips: (instance.vips.length > 0 ? instance.vips : instance.extraVips).map(({ address }) => address),
        speech: getVrrpParameters(instance),
        hmacWindowMs: instance.hmac === null ? null : getHmacWindowMs(instance.advertIntervalMs),
      })),
      vips: [
        ...instances.flatMap(({ instance, speaker }) =>
          listInstanceVips(instance).map((vip) => resolveVipInterface(vip, speaker.interface)),
        ),
        ...director.vips.map((vip) => resolveVipInterface(vip, director.dips[0]?.interface ?? 'lo')),
      ],
      virtualInterfaces: virtual,
      virtualSysctls: buildVirtualInterfaceSysctls(instances),
      commands,
      destinationCount: countDestinations(config),
      configText: serializeAgentConfig(shared, director.name),
    },
  };
}

function buildSyncSettings(config: Config): Pick<DesiredDirector, 'hasSyncTunnel' | 'runsConntrackd'> {
  return {
    ...(hasSyncTunnel(config) && { hasSyncTunnel: true }),
    ...(runsConntrackd(config) && { runsConntrackd: true }),
  };
}

function buildBgpSettings(config: Config, director: DirectorConfig): Pick<DesiredDirector, 'bgp'> {
  if (config.bgp === undefined) return {};
  const routers = listBgpSessions(config, director.name).map(({ peer }) => peer.address);
  const managed = config.bgp.daemon === 'bird' && {
    birdConfig: { secret: renderBirdConfig(config, director) },
    ...(hasBfd(config, director) && { bfdPorts: BFD_PORT_RANGE }),
  };
  return { bgp: { vips: listAnnouncedVips(config), leaseInterface: LEASE_INTERFACE, routers, ...managed } };
}

function hasBfd(config: Config, { name }: DirectorConfig): boolean {
  return listBgpSessions(config, name).some(({ peer }) => peer.bfd !== null);
}

function formatListeners({ mark, listen }: ServiceConfig): string[] {
  if (mark !== null) return [`fwm ${mark}`];
  return listen.map(({ protocol, address, port }) => `${protocol} ${formatEndpoint(address, port)}`);
}

function listGroupMembers(config: Config, instance: InstanceConfig): Pick<DesiredInstance, 'groupMembers'> {
  const others = findOtherGroupMembers(config, instance);
  return others.length === 0 ? {} : { groupMembers: others.map(({ name }) => name) };
}

function listInstanceVips(instance: InstanceConfig): readonly VipConfig[] {
  return [...instance.vips, ...instance.extraVips];
}

function resolveVipInterface(vip: VipConfig, fallback: string) {
  return { address: vip.address, interface: vip.interface ?? fallback };
}

/** @param localListeners - the VIPs and ports on which the director is also a realserver */
function listIpvsModules(config: Config, localListeners: readonly Listener[]): DesiredModule[] {
  // Health checks that are sent through the VIP (`via: vip`) use their own IPVS services, which need the rr scheduler.
  const probeSchedulers = listInPathProbes(config.services).length > 0 ? ['rr'] : [];
  const used = [
    ...config.services.map(({ scheduler }) => scheduler),
    ...(localListeners.length > 0 ? ['rr'] : []),
    ...probeSchedulers,
  ];
  const schedulers = [...new Set(used.map((name) => `ip_vs_${name}`))].sort();
  // The agent marks packets and blocks clients with nf_tables, or with iptables if the kernel's nf_tables lacks IPv4
  // support. The agent is not allowed to load kernel modules, so the iptables modules are loaded in advance.
  const marking = [...listMarkingModules(config.services), ...(localListeners.length > 0 ? ['xt_mac'] : [])];
  return [
    ...['ip_vs', ...schedulers].map((name) => ({ name, required: true })),
    ...marking.map((name) => ({ name, required: false })),
  ];
}

function listMarkingModules(services: Config['services']): string[] {
  const listeners = services.flatMap(({ listen }) => listen);
  const families = new Set(services.map(getServiceFamily));
  return [
    ...(families.has(4) ? ['iptable_mangle'] : []),
    ...(families.has(6) ? ['ip6table_mangle'] : []),
    ...(families.size > 0 ? ['xt_mark'] : []),
    // Matching TCP and UDP ports needs no extra module.
    ...(listeners.some(({ protocol }) => protocol === 'sctp') ? ['xt_sctp'] : []),
  ];
}

function buildDirectorSysctls(config: Config, director: DirectorConfig): Record<string, string> {
  const interfaces = [...new Set(director.dips.map((dip) => dip.interface.replaceAll('.', '/')))];
  return {
    // The forwarding sysctls come first, because writing them resets other settings to the defaults for a router
    // (net/ipv4/devinet.c).
    ...Object.fromEntries(listForwardedFamilies(config).map((family) => [FORWARDING_SYSCTLS[family], '1'])),
    // Turn off ICMP redirects for `all` and for each interface, because the kernel sends redirects if either setting
    // allows them. `default` covers interfaces created later.
    ...Object.fromEntries(
      ['all', 'default', ...interfaces].map((name) => [`net.ipv4.conf.${name}.send_redirects`, '0']),
    ),
    // After a planned failover, the old MASTER keeps the VIP on lo to serve its existing connections. These sysctls
    // stop the old MASTER from answering ARP for the VIP and from using the VIP in ARP requests.
    ...Object.fromEntries(
      ['all', 'lo'].flatMap((name) => [
        [`net.ipv4.conf.${name}.arp_ignore`, '1'],
        [`net.ipv4.conf.${name}.arp_announce`, '2'],
      ]),
    ),
    // If a VIP was added before the director's own address, the VIP is the primary address. This sysctl stops the
    // kernel from removing the director's own address together with that VIP.
    'net.ipv4.conf.all.promote_secondaries': '1',
    ...(config.services.length === 0 ? {} : listIpvsSysctls(config)),
    ...(config.services.length > 0 && keepsConntrackEntries(config) && { 'net.ipv4.vs.conntrack': '1' }),
    // An entry that a former MASTER still has would reject the sequence numbers that it has not seen.
    ...(inheritsConntrackEntries(config) && { 'net.netfilter.nf_conntrack_tcp_be_liberal': '1' }),
    // By default, an entry that is created while conntrackd restarts never reports its end.
    ...(runsConntrackd(config) && { 'net.netfilter.nf_conntrack_events': '1' }),
    ...(hasBfd(config, director) && { [BFD_PORT_RANGE.key]: `${BFD_PORT_RANGE.first} ${BFD_PORT_RANGE.last}` }),
  };
}

function listForwardedFamilies(config: Config): Family[] {
  return [
    ...new Set([...config.services.filter(needsForwarding).map(getServiceFamily), ...listMasqueradedFamilies(config)]),
  ].sort();
}

function listMasqueradedFamilies(config: Config): Family[] {
  return listMasqueradedSources(config).map(({ family }) => family);
}

function listNatRuleFamilies(config: Config): Family[] {
  const services = config.services.filter((service) => service.sourceNat !== undefined || needsConntrackRule(service));
  return [...services.map(getServiceFamily), ...listMasqueradedFamilies(config)];
}

/** The iptables modules are optional, because the agent uses them only if the kernel lacks nf_tables. */
function listNatModules(config: Config): DesiredModule[] {
  const families = listNatRuleFamilies(config);
  const untracked = new Set(listUntrackedListeners(config).map(({ address }) => getFamily(address)));
  const iptables = [
    ...(families.includes(4) ? ['iptable_nat'] : []),
    ...(families.includes(6) ? ['ip6table_nat'] : []),
    ...(families.length > 0 ? ['xt_conntrack', 'xt_nat', 'xt_MASQUERADE'] : []),
    ...(untracked.has(4) ? ['iptable_raw'] : []),
    ...(untracked.has(6) ? ['ip6table_raw'] : []),
    ...(untracked.size > 0 ? ['xt_CT'] : []),
  ];
  return [
    ...(listHelperPorts(config.services).length > 0 ? [{ name: 'ip_vs_ftp', required: true }] : []),
    ...iptables.map((name) => ({ name, required: false })),
    ...listSessionModules(config),
  ];
}

function listSessionModules(config: Config): DesiredModule[] {
  const readsConntrack = runsConntrackd(config) || config.services.some(({ sourceNat }) => sourceNat !== undefined);
  const required = [...(readsConntrack ? ['nf_conntrack_netlink'] : []), ...(hasSyncTunnel(config) ? ['vxlan'] : [])];
  // The modules for the agent's rules, as in listIpvsModules.
  const optional = listSyncLinkPorts(config).length > 0 ? ['iptable_mangle', 'ip6table_mangle'] : [];
  const listed = new Set(config.services.length > 0 ? listMarkingModules(config.services) : []);
  return [
    ...required.map((name) => ({ name, required: true })),
    ...optional.filter((name) => !listed.has(name)).map((name) => ({ name, required: false })),
  ];
}

function buildNatSettings(config: Config): Pick<DesiredDirector, 'ftpHelper' | 'hasNatRules'> {
  const ports = listHelperPorts(config.services);
  const excludedPorts = config.services
    .filter(({ mode, ftpPorts }) => mode === 'nat' && ftpPorts !== undefined)
    .flatMap((service) => [
      ...(acceptsTcpPort(service, FTP_PORT) ? [FTP_PORT] : []),
      ...service.listen.flatMap(({ protocol, port }) => (protocol === 'tcp' ? [port] : [])),
    ])
    .filter((port) => !ports.includes(port));
  return {
    ...(ports.length + excludedPorts.length > 0 && { ftpHelper: { ports, excludedPorts } }),
    ...(listNatRuleFamilies(config).length > 0 && { hasNatRules: true }),
  };
}
