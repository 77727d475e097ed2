/** Preconditions that are checked before a host is changed. Each message gives the cause and the fix. */

import { isLinkLocal } from '../../../model/address.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { findMovedAddress } from '../../../model/firewall/director-faults.ts';
import type { DesiredDirector, DesiredHost } from '../desired/desired-host.ts';
import type { KernelRequirement } from '../desired/kernel-requirements.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { HostAddress } from '../facts/network.ts';
import { findBgpProblems } from './bgp-preconditions.ts';
import { findCommandProblems } from './command-preconditions.ts';
import { findExecutionProblems } from './execution-preconditions.ts';
import { listAcceptRules } from './firewall/accept-rules.ts';
import { listFirewallProblems, listZoneProblems } from './firewall/messages.ts';
import { findIpv6Problems } from './ipv6-preconditions.ts';
import { KEEPALIVED_UNIT } from './keepalived-service.ts';
import { suggestModuleFix } from './kernel-module-packages.ts';
import { isKernelBefore } from './kernel-version.ts';
import { findShareConflicts } from './share-conflicts.ts';
import { checkDirectorSize } from './size-preconditions.ts';

export function checkPreconditions(
  desired: DesiredHost,
  facts: HostFacts,
  firewall: 'manage' | 'check' | 'ignore',
): Finding[] {
  return [
    ...(desired.director ? [...checkDirector(desired, facts), ...checkDirectorSize(desired.director, facts)] : []),
    ...(desired.director?.commands ?? []).flatMap((command) => findCommandProblems(command, facts)),
    ...(desired.director ? checkKernelVersion(desired.director.kernelRequirements, facts.system) : []),
    ...(desired.director ? checkLinkLocalAddresses(desired.director, facts.network) : []),
    ...(needsUnits(desired, facts) ? checkSystemd(facts) : []),
    ...desired.modules
      .filter(({ name, required }) => required && facts.modules[name] === 'absent')
      .map(({ name }) =>
        hostFinding(
          'host.unsupported',
          `kernel module ${name} is missing`,
          `${suggestModuleFix([name], facts.system)}.`,
        ),
      ),
    ...(desired.director ? findExecutionProblems(facts.execution) : []),
    ...findBgpProblems(desired, facts),
    ...findShareConflicts(desired, facts),
    ...findIpv6Problems(desired, facts),
    ...desired.onLink.flatMap((address) => checkOnLink(address, facts)),
    ...(firewall === 'check' ? listFirewallProblems(desired, facts) : []),
    ...(firewall === 'manage' ? listZoneProblems(desired, facts) : []),
  ];
}

function checkDirector(desired: DesiredHost, { system, units, network }: HostFacts): Finding[] {
  const glibc = system.glibc?.split('.').map(Number) ?? null;
  const tooOld = glibc !== null && ((glibc[0] ?? 0) < 2 || ((glibc[0] ?? 0) === 2 && (glibc[1] ?? 0) < 28));
  return [
    ...(system.systemd
      ? []
      : [
          hostFinding(
            'host.unsupported',
            'the agent requires systemd, which is not running on this host',
            'Use a different host as director.',
          ),
        ]),
    ...(system.architecture === null ? [describeUnsupportedMachine(system.machine)] : []),
    ...(tooOld
      ? [
          hostFinding(
            'host.unsupported',
            `the agent requires glibc 2.28 or later, but this host has ${system.glibc}`,
            `Upgrade the operating system.`,
          ),
        ]
      : []),
    ...checkConflictingServices(desired, units),
    ...(desired.director?.interfaces ?? []).flatMap((dip) => findMovedAddress(dip, network.addresses)),
  ];
}

/** Returns a message for each requirement that the kernel is too old for. An unknown kernel version is accepted. */
export function checkKernelVersion(
  requirements: readonly KernelRequirement[],
  { kernel }: HostFacts['system'],
): Finding[] {
  return requirements
    .filter(({ atLeast }) => isKernelBefore({ kernel }, atLeast))
    .map(({ what, atLeast }) =>
      hostFinding(
        'host.unsupported',
        `${what}, which requires Linux ${atLeast.join('.')}, but this host runs ${kernel}`,
        `Upgrade the kernel, or use \`tunnel: { type: ipip }\`.`,
      ),
    );
}

function checkConflictingServices({ host }: DesiredHost, units: HostFacts['units']): Finding[] {
  return [
    ...(units[KEEPALIVED_UNIT]?.active
      ? [
          hostFinding(
            'host.conflict',
            `keepalived is running and would conflict with lvs-agent over the VIPs`,
            `Run lvsctl migrate ${host} to replace it; the migration can be undone.`,
          ),
        ]
      : []),
    ...(units['ldirectord.service']?.active
      ? [
          hostFinding(
            'host.conflict',
            'ldirectord is running and would conflict with lvs-agent over the IPVS table',
            'Stop it first (systemctl disable --now ldirectord).',
          ),
        ]
      : []),
  ];
}

/** Multicast advertisements need a link-local source address, which the topology does not contain. */
function checkLinkLocalAddresses({ instances, vips }: DesiredDirector, { addresses }: HostFacts['network']): Finding[] {
  const isOwn = ({ address }: HostAddress): boolean =>
    isLinkLocal(address) && !vips.some((vip) => vip.address === address);
  return instances
    .filter(
      ({ source, interface: device }) =>
        source === null && !addresses.some((address) => address.device === device && isOwn(address)),
    )
    .map(({ name, interface: device }) =>
      hostFinding(
        'host.unsupported',
        `VRRP instance ${name} needs an IPv6 link-local address on ${device}, but there is none`,
        `Enable IPv6 for the interface in the host's network configuration and in /etc/sysctl.d (disable_ipv6), or set \`transport: unicast\`.`,
      ),
    );
}

function describeUnsupportedMachine(machine: string | null): Finding {
  const known = machine === null || machine === 'x86_64' || machine === 'aarch64';
  const what = known
    ? 'has no glibc for x86_64 or aarch64 (its dynamic loader, ld-linux, was not found)'
    : `is ${machine}`;
  return hostFinding(
    'host.unsupported',
    `the agent requires x86_64 or aarch64 with glibc, but this host ${what}`,
    `Use a different host as director.`,
  );
}

function needsUnits(desired: DesiredHost, facts: HostFacts): boolean {
  const { placed, restarts = [] } = desired;
  return (
    placed.returnRoute !== null ||
    [placed.vips, restarts, listAcceptRules(desired, facts)].some((own) => own.length > 0)
  );
}

function checkSystemd({ system }: HostFacts): Finding[] {
  return system.systemd
    ? []
    : [
        hostFinding(
          'host.unsupported',
          'systemd is not running on this host',
          'lvsctl needs it to restore VIPs, routes and firewall rules after a reboot.',
        ),
      ];
}

function checkOnLink(address: DesiredHost['onLink'][number], { network }: HostFacts): Finding[] {
  const route = network.ways[address];
  if (route === undefined)
    return [
      hostFinding(
        'host.not_on_link',
        `there is no route to realserver ${address}`,
        `Direct routing requires it to be on the same network segment as the director.`,
      ),
    ];
  return route.via === null
    ? []
    : [
        hostFinding(
          'host.not_on_link',
          `realserver ${address} is behind the router ${route.via}, but direct routing requires the same network segment`,
          `Use mode tun or nat.`,
        ),
      ];
}
