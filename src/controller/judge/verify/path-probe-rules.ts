/** Judges the probes that an agent has sent through IPVS, and asks the realserver why a probe did not pass. */

import { type Address, formatEndpoint, getFamily } from '../../../model/address.ts';
import { PROBE_PORTS } from '../../../model/config/via-vip-probes.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { assessFilter } from '../../../model/firewall/assess-traffic.ts';
import { describeProbeReplies } from '../../../model/firewall/director-inbound-traffic.ts';
import type { PathProbeResult } from '../../../model/status/path-probe-report.ts';
import { lacksRole } from '../../../model/status/roles-and-standbys.ts';
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import { routeLookupFact, routingFact } from '../../host/facts/route-lookup.ts';
import { formatNames, type PathContext, type PathProblem, rateFault } from './path-finding.ts';
import { findRealserverFault, type RealserverFault } from './path-realserver-faults.ts';
import { explainUnmanagedFailure } from './path-unmanaged.ts';
import { listServiceChecks } from './service-lookup.ts';

/** `unread` is set if the director did not answer the request for the probe. */
export type ProbeResult = PathProbeResult & { readonly unread?: true };

/** The results of a director's probes, or the reason why it sent none. */
export type ProbeOutcome = readonly ProbeResult[] | { readonly reason: string; readonly unread?: true };

interface JudgedProbe {
  readonly result: PathProbeResult;
  readonly service: ServiceConfig;
  readonly destination: DestinationConfig;
}

export async function judgeProbes(context: PathContext, outcome: ProbeOutcome): Promise<PathProblem[]> {
  const results = 'reason' in outcome ? listUnsentProbes(context.services) : outcome;
  const services = new Map(context.services.map((service) => [service.name, service]));
  const doubtful = results.flatMap((result): JudgedProbe[] => {
    const service = services.get(result.service);
    const own = service?.realservers.filter(({ name }) => name === result.realserver) ?? [];
    const destination = own.find(({ port }) => port === result.realserverPort) ?? own[0];
    return result.outcome === 'passed' || !service || !destination ? [] : [{ result, service, destination }];
  });
  const problems = await Promise.all(doubtful.map((probe) => judgeProbe(context, probe, results)));
  return [...problems.flat(), ...describeSkipped(context.director, outcome)];
}

/** Stands in for the results of an agent that cannot probe, so that the realservers are still examined. */
export function listUnsentProbes(services: readonly ServiceConfig[]): PathProbeResult[] {
  return services.flatMap(({ name: service, mode, listen, realservers }) =>
    realservers.flatMap(({ name: realserver, address: rip, port: ownPort }) =>
      listen.map(({ protocol, address: vip, port, lastPort }) => {
        // A program need not listen on the first port of a range.
        const realserverPort = (mode === 'nat' && ownPort) || (lastPort === undefined ? port : 0);
        return {
          service,
          realserver,
          rip,
          protocol,
          vip,
          port,
          realserverPort,
          outcome: 'skipped' as const,
          detail: null,
        };
      }),
    ),
  );
}

function describeSkipped(director: string, outcome: ProbeOutcome): PathProblem[] {
  if ('reason' in outcome) {
    const message = `no probe was sent through ${director}: ${outcome.reason}`;
    return [{ code: 'path.probe_unsupported', message, ...(outcome.unread && { unread: true }) }];
  }
  const skipped = outcome.filter((result) => result.outcome === 'skipped');
  return [...Map.groupBy(skipped, ({ service }) => service)].map(([service, results]) => ({
    code: 'path.probe_skipped',
    service,
    message: `service ${service} was not probed through ${director} to ${formatNames(results.map(({ realserver }) => realserver))}: ${results[0]?.detail}`,
    ...(results.some(({ unread }) => unread) && { unread: true }),
  }));
}

async function judgeProbe(
  context: PathContext,
  probe: JudgedProbe,
  all: readonly PathProbeResult[],
): Promise<PathProblem[]> {
  const { result, service, destination } = probe;
  const subject = { service: service.name, realserver: destination.name };
  const severity = rateFault(context, service.name, destination);
  // The lookup only adds a cause. The result of the probe is valid even if the realserver cannot be queried.
  const fault = await findRealserverFault(context.hosts, service.mode, result).catch(() => undefined);
  // In an active-passive pair, the program runs only on the realserver that has the role.
  const checks = listServiceChecks(context.state, service.name).filter((own) => own.realserver === destination.name);
  const isPassive = fault?.code === 'path.not_listening' && lacksRole(checks);
  if (result.outcome === 'skipped') return isPassive ? [] : describeProvenFault(fault, { ...subject, severity });
  if (result.outcome === 'unhealthy') {
    const message = `${destination.name} fails its ordinary check for service ${service.name}, so its path through ${context.director} cannot be tested: ${result.detail}`;
    return [
      {
        ...subject,
        code: 'path.realserver_unhealthy',
        severity: context.areNamed ? 'failure' : 'not-verified',
        message,
      },
      ...describeProvenFault(fault, { ...subject, severity: context.areNamed ? 'failure' : 'warning' }),
    ];
  }
  const request = `a request for the VIP ${formatEndpoint(result.vip, result.port)} (service ${service.name}) through ${context.director} to ${destination.name}`;
  const obstacle = fault === undefined ? await findProbeObstacle(context, probe, all) : undefined;
  if (obstacle !== undefined) {
    const message = `${request} got no answer, but ${obstacle.message}`;
    return [{ ...subject, ...obstacle, code: 'path.probe_skipped', severity: 'not-verified', message }];
  }
  const message = `${request} fails: ${fault === undefined ? '' : `${fault.message}. The probe reports: `}${result.detail}`;
  const hints = fault?.hints ?? [
    `check the firewall of ${destination.name}, and how its application answers on the VIP`,
  ];
  return [
    explainUnmanagedFailure(context, result, all, { ...subject, code: 'path.probe_failed', severity, message, hints }),
  ];
}

/** Only a fault that is certain without a probe. A missing RIP is none, because it may be forwarded. */
function describeProvenFault(
  fault: RealserverFault | undefined,
  subject: Pick<PathProblem, 'service' | 'realserver' | 'severity'>,
): PathProblem[] {
  return fault?.code ? [{ ...subject, ...fault, code: fault.code }] : [];
}

/**
 * Looks for a router or firewall that may drop the answer to a probe, but not the answer to a client. Such a cause is
 * ruled out if the director has received the answer to a similar probe.
 */
async function findProbeObstacle(
  { director, hosts }: PathContext,
  { result, service }: JudgedProbe,
  all: readonly PathProbeResult[],
): Promise<Pick<PathProblem, 'message' | 'hints'> | undefined> {
  const family = getFamily(result.vip as Address);
  const answered = all.filter(({ outcome }) => outcome === 'passed');
  if (
    result.outcome !== 'timeout' ||
    answered.some(
      (other) => other.service === service.name && other.protocol === result.protocol && other.vip === result.vip,
    )
  )
    return undefined;
  if (service.mode === 'tun' && (await hosts.read(director, routeLookupFact, { to: result.rip as Address }))?.via)
    return { message: 'a router between them may drop packets from the VIP that are sent to the director' };
  if (answered.some(({ protocol, vip }) => protocol === result.protocol && getFamily(vip as Address) === family))
    return undefined;
  const [{ firewall }, network] = await Promise.all([
    hosts.read(director, firewallFact, ALL_RULES),
    hosts.read(director, routingFact, null),
  ]);
  const answers = [describeProbeReplies(family, result.protocol === 'udp' ? 'udp' : 'tcp')];
  const assessments = firewall.filters.flatMap((filter) => assessFilter(filter, answers, { firewall, network }));
  if (firewall.unreadable.length === 0 && assessments.every(({ verdict }) => verdict === 'open')) return undefined;
  const ports = `${result.protocol} ports ${PROBE_PORTS.first} to ${PROBE_PORTS.last}`;
  return {
    message: `the firewall of ${director} may drop the answers to probes`,
    hints: [`in the firewall configuration of ${director}, accept ${ports} before any rule that drops INVALID packets`],
  };
}
