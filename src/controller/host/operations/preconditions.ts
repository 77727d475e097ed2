/** Preconditions that are checked before a host is changed. Each message gives the cause and the fix. */

import { isLinkLocal } from '../../../model/address.ts';
import type { DesiredDirector, DesiredHost, InboundTraffic } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { HostAddress } from '../facts/network.ts';
import type { PacketFilter } from '../facts/packet-filter.ts';
import { listAcceptRules, removeManagedRules } from './firewall-accept-rules.ts';
import { buildAcceptCommands, describeBlockedTraffic, findBlockedTraffic } from './firewall-analysis.ts';
import { findIpv6Problems } from './ipv6-preconditions.ts';
import { KEEPALIVED_UNIT } from './keepalived-service.ts';
import { checkKernelVersion } from './kernel-version.ts';
import { suggestModulePackage } from './module-package.ts';

/** Returns the problems found, without the host name. A message may be followed by lines of commands that fix it. */
export function checkPreconditions(
  desired: DesiredHost,
  facts: HostFacts,
  firewall: 'manage' | 'check' | 'ignore',
): string[] {
  return [
    ...(desired.director ? checkDirector(desired, facts) : []),
    ...(desired.director ? checkKernelVersion(desired.director.kernelNeeds, facts.system) : []),
    ...(desired.director ? checkLinkLocalAddresses(desired.director, facts.network) : []),
    ...(desired.placed.vips.length > 0 || desired.placed.returnRoute || listAcceptRules(desired, facts).length > 0
      ? checkSystemd(facts)
      : []),
    ...desired.modules
      .filter(({ name, required }) => required && facts.modules[name] === 'absent')
      .map(({ name }) => describeMissingModule(name, facts)),
    ...findIpv6Problems(desired, facts),
    ...desired.onLink.flatMap((address) => checkOnLink(address, facts)),
    ...(firewall === 'check' ? checkFirewall(desired.inbound, facts) : []),
  ];
}

function checkDirector(desired: DesiredHost, { system, units, network, agent, changeable }: HostFacts): string[] {
  const glibc = system.glibc?.split('.').map(Number) ?? null;
  const tooOld = glibc !== null && ((glibc[0] ?? 0) < 2 || ((glibc[0] ?? 0) === 2 && (glibc[1] ?? 0) < 28));
  return [
    ...(system.systemd
      ? []
      : ['the agent runs under systemd, and systemd does not run here; choose another host as director.']),
    ...(system.architecture === null ? [describeUnsupportedMachine(system.machine)] : []),
    ...(tooOld ? [`the agent needs glibc 2.28 and this is ${system.glibc}; upgrade the system.`] : []),
    ...(system.libstdcxx || agent?.state
      ? []
      : ['the agent needs libstdc++.so.6; install the package libstdc++6 (Debian) or libstdc++.']),
    ...checkConflictingServices(desired, units),
    ...(desired.director?.interfaces ?? []).flatMap(({ name, address }) =>
      network.addresses.some((hostAddress) => hostAddress.device === name && hostAddress.address === address)
        ? []
        : [`the topology gives it ${address} on ${name}, and that address is not there; correct dip or the interface.`],
    ),
    ...(desired.director?.rootScripts ?? []).flatMap(({ name, files }) =>
      files.flatMap((file) => {
        const part = changeable[file];
        return part === undefined
          ? []
          : [
              `${name} would run ${file} as root, and others than root can change '${part}' on the way to it; make it root's alone, or name another user.`,
            ];
      }),
    ),
  ];
}

function checkConflictingServices({ host }: DesiredHost, units: HostFacts['units']): string[] {
  return [
    ...(units[KEEPALIVED_UNIT]?.active
      ? [
          `keepalived runs here and would fight for the addresses; lvsctl migrate ${host} puts lvs-agent in its place, with a way back.`,
        ]
      : []),
    ...(units['ldirectord.service']?.active
      ? ['ldirectord runs here and would fight for the IPVS table; stop it first (systemctl disable --now ldirectord).']
      : []),
  ];
}

/** IPv6 multicast advertisements are sent from the interface's link-local address, which is not in the topology. */
function checkLinkLocalAddresses({ instances, vips }: DesiredDirector, { addresses }: HostFacts['network']): string[] {
  const isOwn = ({ address }: HostAddress): boolean =>
    isLinkLocal(address) && !vips.some((vip) => vip.address === address);
  return instances
    .filter(
      ({ source, interface: device }) =>
        source === null && !addresses.some((address) => address.device === device && isOwn(address)),
    )
    .map(
      ({ name, interface: device }) =>
        `instance ${name} speaks IPv6 from the link-local address of ${device}, and it has none; enable IPv6 there (sysctl net.ipv6.conf.${device}.disable_ipv6=0) or set \`transport: unicast\`.`,
    );
}

function describeUnsupportedMachine(machine: string | null): string {
  const known = machine === null || machine === 'x86_64' || machine === 'aarch64';
  const what = known ? 'has the loader of neither' : `is ${machine}`;
  return `the agent runs on x86_64 and aarch64 with glibc, and this host ${what}; choose another host as director.`;
}

function checkSystemd({ system }: HostFacts): string[] {
  return system.systemd
    ? []
    : [
        'VIPs, routes and what is opened in the firewall are kept over a reboot by a systemd unit, and systemd does not run here.',
      ];
}

function describeMissingModule(name: string, { system }: HostFacts): string {
  return `the kernel has no module ${name}; ${suggestModulePackage(system)}.`;
}

function checkOnLink(address: DesiredHost['onLink'][number], { network }: HostFacts): string[] {
  const route = network.ways[address];
  if (route === undefined)
    return [`realserver ${address} cannot be reached from here; direct routing needs it on-link.`];
  return route.via === null
    ? []
    : [
        `realserver ${address} is behind the router ${route.via}; direct routing needs it on-link: use mode tun or nat.`,
      ];
}

function checkFirewall(inbound: readonly InboundTraffic[], { firewall }: HostFacts): string[] {
  return firewall.filters.flatMap((filter) => {
    const blocked = findBlockedTraffic(removeManagedRules(filter), inbound);
    if (blocked.length === 0) return [];
    const open = describeBlockedTraffic(blocked).join(', ');
    return [
      [
        `its firewall (${formatFilterName(filter)}) drops what it needs; open ${open}, also where it is kept for the next boot, set \`firewall: manage\` to have it done, or \`firewall: ignore\` if something else accepts it.`,
        ...buildAcceptCommands(filter, blocked),
      ].join('\n    '),
    ];
  });
}

function formatFilterName({ program, table, base }: PacketFilter): string {
  return program === 'nft' ? `nftables, table ${table}, chain ${base}` : `${program}, chain ${base}`;
}
