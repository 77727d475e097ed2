/** IPv6 preconditions that are checked before a host is changed. */

import { type Address, getFamily, parseAddress } from '../../../model/address.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

const FORWARDING = 'net.ipv6.conf.all.forwarding';
const DISABLED_ON_LO = 'net.ipv6.conf.lo.disable_ipv6';

/** The first global unicast address (RFC 4291 section 2.4). It is unused, so its route is the default one. */
const DEFAULT_ROUTE_PROBE = parseAddress('2000::');

/** Returns the sysctl keys that the IPv6 checks need to read. */
export function listIpv6SysctlKeys(desired: DesiredHost): string[] {
  const interfaces = isForwardingIpv6(desired) ? (desired.director?.interfaces ?? []) : [];
  return [
    ...(desired.placed.vips.some(({ address }) => getFamily(address) === 6) ? [DISABLED_ON_LO] : []),
    ...interfaces.map(({ name }) => getAcceptRaKey(name)),
  ];
}

/** Returns the destinations whose routes the IPv6 checks need to look up. */
export function listIpv6Destinations(desired: DesiredHost): Address[] {
  return isForwardingIpv6(desired) && DEFAULT_ROUTE_PROBE !== undefined ? [DEFAULT_ROUTE_PROBE] : [];
}

/** Checks the host's IPv6 settings. Returns one message per problem, and each message includes the fix. */
export function findIpv6Problems(desired: DesiredHost, facts: HostFacts): Finding[] {
  return [...checkIpv6Enabled(desired, facts), ...checkAdvertisedDefaultRoute(desired, facts)];
}

function checkIpv6Enabled({ placed }: DesiredHost, { sysctls }: HostFacts): Finding[] {
  const vip = placed.vips.find(({ address }) => getFamily(address) === 6);
  const disabled = sysctls[DISABLED_ON_LO];
  if (vip === undefined || disabled === '0') return [];
  return [
    disabled === undefined
      ? hostFinding(
          'host.unsupported',
          `cannot add VIP ${vip.address}: IPv6 is not available in the kernel`,
          `Boot without ipv6.disable=1, and let the ipv6 module load at boot.`,
        )
      : hostFinding(
          'host.unsupported',
          `cannot add VIP ${vip.address}: IPv6 is disabled on lo`,
          `Set ${DISABLED_ON_LO} to 0 with sysctl -w, and in the file under /etc/sysctl.d that disables IPv6 at boot.`,
        ),
  ];
}

/** With forwarding on, accept_ra=1 ignores router advertisements (Documentation/networking/ip-sysctl.rst). */
function checkAdvertisedDefaultRoute(desired: DesiredHost, { sysctls, network }: HostFacts): Finding[] {
  const route = DEFAULT_ROUTE_PROBE === undefined ? undefined : network.ways[DEFAULT_ROUTE_PROBE];
  if (!isForwardingIpv6(desired) || sysctls[FORWARDING] === '1' || route?.advertised !== true) return [];
  const key = getAcceptRaKey(route.device);
  if (sysctls[key] !== '1' || desired.sysctls[key] === '2') return [];
  return [
    hostFinding(
      'host.unsafe_change',
      `NAT requires IPv6 forwarding, which would remove the default route on ${route.device} because it comes from router advertisements`,
      `Set \`sysctl: { ${key}: 2 }\` for this director, or add a static route to its network configuration.`,
    ),
  ];
}

function isForwardingIpv6({ sysctls }: DesiredHost): boolean {
  return sysctls[FORWARDING] === '1';
}

function getAcceptRaKey(interfaceName: string): string {
  return `net.ipv6.conf.${interfaceName.replaceAll('.', '/')}.accept_ra`;
}
