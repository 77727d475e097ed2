/** Runs all rules of the path verification for one director. */

import type { Address } from '../../../model/address.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { CAPTURE_FIX, describeCapture, findCapture } from '../../../model/firewall/captured-traffic.ts';
import { findExternalVipInterface } from '../../../model/status/external-vips.ts';
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import { routingFact } from '../../host/facts/route-lookup.ts';
import { judgeDirectorRoutes } from './path-director-routes.ts';
import { describeError, findAddressOnLink, findHeldVip, type PathContext, type PathProblem } from './path-finding.ts';
import { findStalledHandshakes } from './path-handshakes.ts';
import { judgeProbes, type ProbeOutcome } from './path-probe-rules.ts';
import { judgeRealserverRoutes } from './path-realserver-routes.ts';
import { describeUnverifiedSettings, omitUnmanagedRealservers } from './path-unmanaged.ts';

export async function judgePaths(context: PathContext, probes: ProbeOutcome): Promise<PathProblem[]> {
  if (context.services.length === 0) return [];
  const guard = (subject: string, rule: Promise<PathProblem[]>) => guardRule(context.director, subject, rule);
  const problems = (
    await Promise.all([
      guard('the NAT rules', findCapturedTraffic(context)),
      guard('the mark rules', judgeExternalMarks(context)),
      guard('the routes', judgeDirectorRoutes(context)),
      guard('the external VIPs', findUnansweredVips(context)),
      guard('the probes', judgeProbes(context, probes)),
      guard('the realservers', judgeRealserverRoutes(omitUnmanagedRealservers(context))),
      guard(
        'the live connections',
        findStalledHandshakes({ ...context, services: context.watchedServices ?? context.services }),
      ),
    ])
  ).flat();
  const distinct = new Map(problems.map((problem) => [`${problem.service} ${problem.message}`, problem]));
  return [...describeUnverifiedSettings(context), ...distinct.values()].map((problem) =>
    confirmByTraffic(problem, problems),
  );
}

/** Turns the error of a rule into a finding. */
export function guardRule(director: string, subject: string, rule: Promise<PathProblem[]>): Promise<PathProblem[]> {
  return rule.catch((error: unknown) => [
    {
      code: 'path.not_tested',
      message: `${subject} of ${director} could not be verified: ${describeError(error)}`,
    },
  ]);
}

/**
 * Treats a route warning as a failure if real traffic confirms it. A route that fails only for clients on other
 * networks is harmless if there are no such clients. Stalled handshakes alone may be a SYN flood. Both findings
 * together show that such clients exist and fail.
 */
function confirmByTraffic(problem: PathProblem, all: readonly PathProblem[]): PathProblem {
  if (!problem.failsOffSegmentClients) return problem;
  const isConfirmed = all.some(
    ({ code, service, realserver }) =>
      (code === 'path.handshakes_stalled' || code === 'path.handshakes_failed') &&
      service === problem.service &&
      realserver === (problem.realserver ?? realserver),
  );
  return isConfirmed ? { ...problem, severity: 'failure' } : problem;
}

/** A probe carries its own mark, so it does not test the rules of the program that marks the packets. */
async function judgeExternalMarks({ director, services, hosts }: PathContext): Promise<PathProblem[]> {
  const external = services.filter(({ externalMark }) => externalMark !== undefined);
  if (external.length === 0) return [];
  const marks = new Set((await hosts.read(director, firewallFact, ALL_RULES)).markRules.map(({ mark }) => mark));
  return external.flatMap((service) => [
    describeMarkRule(director, service, service.mark !== null && marks.has(service.mark)),
    ...(service.listen.length === 0 ? [describeMissingListeners(service)] : []),
  ]);
}

function describeMarkRule(director: string, { name, mark }: ServiceConfig, hasRule: boolean): PathProblem {
  const subject = { code: 'path.mark_not_verified', service: name } as const;
  if (hasRule) {
    const message = `a firewall rule on ${director} sets mark ${mark}, but lvsctl does not verify that it selects the requests of service ${name}`;
    return { ...subject, severity: 'not-verified', message };
  }
  // This is no failure, because tc, eBPF or a restored connection mark can set the mark too.
  return {
    ...subject,
    severity: 'warning',
    message: `no firewall rule on ${director} sets mark ${mark}. Unless something else sets it, service ${name} gets no requests there`,
    hints: [
      `add the rule to the firewall configuration of ${director}, or remove \`external\` from services.${name}.fwmark`,
    ],
  };
}

function describeMissingListeners({ name }: ServiceConfig): PathProblem {
  return {
    code: 'path.probe_skipped',
    service: name,
    message: `the paths to the realservers of service ${name} were not verified, because the service has no \`listen\``,
  };
}

/**
 * Warns of a VIP for which no director answers ARP or neighbour discovery, although it is in a local network. A
 * director never answers for an address on lo. It is no failure, because a router may have a host route for the VIP.
 */
async function findUnansweredVips(context: PathContext): Promise<PathProblem[]> {
  const { director, state, services, hosts } = context;
  const listeners = services.flatMap(({ listen }) => listen.map(({ address }) => address));
  const vips = [...new Set(listeners)].filter((vip) => findExternalVipInterface(state, vip) === 'lo');
  if (vips.length === 0) return [];
  const { addresses } = await hosts.read(director, routingFact, null);
  const problems = vips.map(async (vip): Promise<PathProblem[]> => {
    const device = findAddressOnLink(addresses, vip)?.device;
    if (device === undefined || (await isOnAnyInterface(context, vip))) return [];
    const message = `the external VIP ${vip} is in the network of ${device}, but ${director} has it only on lo and does not answer ARP or neighbour discovery for it; clients fail unless a router sends them to a director`;
    const hints = [`make the owner of ${vip} add it to ${device} on one director`];
    return [{ code: 'path.external_vip_unanswered', severity: 'warning', message, hints }];
  });
  return (await Promise.all(problems)).flat();
}

async function isOnAnyInterface({ config, hosts }: PathContext, vip: Address): Promise<boolean> {
  const routings = await Promise.all(
    config.directors.map(({ name }) => hosts.read(name, routingFact, null).catch(() => undefined)),
  );
  return routings.some((routing) => findHeldVip(routing?.addresses ?? [], vip) !== undefined);
}

/** Reports NAT rules that take a service's requests. A probe cannot find them, because it starts on the director. */
async function findCapturedTraffic({ director, services, hosts }: PathContext): Promise<PathProblem[]> {
  const [{ natTables: tables }, { addresses }] = await Promise.all([
    hosts.read(director, firewallFact, ALL_RULES),
    hosts.read(director, routingFact, null),
  ]);
  return services.flatMap(({ name, listen }) =>
    listen.flatMap((listener): PathProblem[] => {
      const arrival = findHeldVip(addresses, listener.address) ?? findAddressOnLink(addresses, listener.address);
      const request = { ...listener, device: arrival?.device };
      const capture = findCapture(tables, request);
      if (capture === undefined) return [];
      const severity = capture.isCertain ? 'failure' : 'warning';
      const message = `on ${director}, ${describeCapture(capture, request)}`;
      return [{ code: 'path.traffic_captured', severity, service: name, message, hints: [CAPTURE_FIX] }];
    }),
  );
}
