/**
 * Warns in the plan about host settings with which clients fail although every check passes. After the apply, the path
 * verification finds the same faults. Does no I/O.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { assessFilter } from '../../../model/firewall/assess-traffic.ts';
import { CAPTURE_FIX, describeCapture, findCapture } from '../../../model/firewall/captured-traffic.ts';
import { FORWARDING_SYSCTLS } from '../../../model/firewall/director-faults.ts';
import { isKernelBefore } from '../../host/operations/kernel-version.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';

type ReadHost = Extract<HostSnapshot, { readonly facts: unknown }>;

export function listPathWarnings(host: ReadHost, directors: readonly HostSnapshot[]): Finding[] {
  // The notes are about the whole cluster, so only one director shows them.
  const showsNotes = directors.find((director) => 'facts' in director) === host;
  const notes = showsNotes ? (host.target.wanted.director?.notes ?? []) : [];
  return [
    ...notes.map((note) => hostFinding('host.layout_limit', note)),
    ...listCaptureWarnings(host),
    ...listPassiveFtpWarnings(host),
    ...listPortReuseWarnings(host),
    ...listAnswerRouteWarnings(host, directors),
  ];
}

/** Warns about NAT rules that redirect requests for a VIP. A rule that matches several VIPs is reported once. */
function listCaptureWarnings({ target: { wanted }, facts }: ReadHost): Finding[] {
  const captures = (wanted.director?.endpoints ?? []).flatMap((endpoint) => {
    const device = wanted.director?.vips.find(({ address }) => address === endpoint.address)?.interface;
    const request = { ...endpoint, device };
    const capture = findCapture(facts.natTables, request);
    return capture === undefined ? [] : [{ capture, request }];
  });
  return [...Map.groupBy(captures, ({ capture }) => capture.rule).values()].flatMap(([first, ...others]) => {
    const more = others.length === 0 ? '' : `. It also matches ${others.length} more of the listeners`;
    return first === undefined
      ? []
      : [
          hostFinding('host.traffic_captured', `${describeCapture(first.capture, first.request)}${more}`, CAPTURE_FIX, {
            severity: 'warning',
          }),
        ];
  });
}

/** Before Linux 5.9, IPVS drops the SYN of every tracked connection that it reschedules (commit f0a5e4d7a594). */
function listPortReuseWarnings({ target: { wanted }, facts: { system } }: ReadHost): Finding[] {
  if (wanted.sysctls['net.ipv4.vs.conntrack'] !== '1' || !isKernelBefore(system, [5, 9])) return [];
  return [
    hostFinding(
      'host.layout_limit',
      `on Linux ${system.kernel}, clients of every NAT service may wait 1 s when they reuse a source port, because net.ipv4.vs.conntrack=1 applies to all services`,
      `Linux 5.9 fixes this, and some distributions have added the fix to older kernels.`,
    ),
  ];
}

/** A port from which FTP servers commonly choose their passive ports. */
const PASSIVE_PORT_SAMPLE = 49_152;

/**
 * Warns if a director's firewall may block passive FTP. lvsctl knows the passive ports only if a range in `listen` names
 * them. The verification does not find this fault, because it opens no data connection.
 */
function listPassiveFtpWarnings({ target, facts }: ReadHost): Finding[] {
  const { endpoints = [], ftpHelper } = target.wanted.director ?? {};
  const tcp = endpoints.filter(({ protocol }) => protocol === 'tcp');
  const vips = tcp.filter(({ port }) => ftpHelper?.ports.includes(port)).map(({ address }) => address);
  return [...new Set(vips)]
    .filter((vip) => !tcp.some(({ address, lastPort }) => address === vip && lastPort !== undefined))
    .filter((vip) => {
      const traffic = {
        family: getFamily(vip),
        protocol: 'tcp',
        port: PASSIVE_PORT_SAMPLE,
        destination: vip,
        purpose: 'FTP',
      } as const;
      const assessments = facts.firewall.filters.flatMap((filter) => assessFilter(filter, [traffic], facts));
      return assessments.some(({ verdict }) => verdict !== 'open');
    })
    .map((vip) =>
      hostFinding(
        'host.layout_limit',
        `the firewall may block passive FTP data connections to ${vip}`,
        `Add the FTP server's passive port range to \`listen\`, so that lvsctl can check it.`,
      ),
    );
}

function listAnswerRouteWarnings({ facts }: ReadHost, directors: readonly HostSnapshot[]): Finding[] {
  return facts.answerRoutes.flatMap(({ vip, via, device }) => {
    const gateway = via === null ? undefined : directors.find((director) => canHaveAddress(director, via));
    if (gateway === undefined || forwardsOwnVip(gateway, vip)) return [];
    return [
      hostFinding(
        'host.layout_limit',
        `the route via ${via} on ${device} sends the answers from ${vip} to the director ${gateway.target.wanted.host}, which drops them, so clients on other networks get no answer`,
        `Make a router that is not a director the default gateway.`,
      ),
    ];
  });
}

function canHaveAddress(director: HostSnapshot, wanted: Address): boolean {
  const { interfaces = [], vips = [] } = director.target.wanted.director ?? {};
  const current = 'facts' in director ? director.facts.network.addresses : [];
  return [...interfaces, ...vips, ...current].some(({ address }) => address === wanted);
}

/** IPv4 needs `accept_local` to forward a packet whose source is a local address. IPv6 has no such filter. */
function forwardsOwnVip(director: HostSnapshot, vip: Address): boolean {
  const sysctls = { ...('facts' in director ? director.facts.sysctls : {}), ...director.target.wanted.sysctls };
  const acceptsLocal = Object.entries(sysctls).some(([key, value]) => key.endsWith('.accept_local') && value === '1');
  return sysctls[FORWARDING_SYSCTLS[getFamily(vip)]] === '1' && (getFamily(vip) === 6 || acceptsLocal);
}
