/** The rules of the path verification for realservers that lvsctl cannot ask. Only the probes reach them. */

import { formatExportCommand, listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import type { PathProbeResult } from '../../../model/status/path-probe-report.ts';
import { formatNames, type PathContext, type PathProblem } from './path-finding.ts';

export function omitUnmanagedRealservers(context: PathContext): PathContext {
  const unmanaged = listUnmanagedRealservers(context.config);
  const services = context.services.map((service) => ({
    ...service,
    realservers: service.realservers.filter(({ name }) => !unmanaged.includes(name)),
  }));
  return { ...context, services };
}

/** Says what a probe cannot show, because it comes from a director and not from a client. */
export function describeUnverifiedSettings({
  config,
  services,
  watchedServices = services,
}: PathContext): PathProblem[] {
  const unmanaged = listUnmanagedRealservers(config);
  // With source NAT, a client's request comes from the director, just as a probe does.
  const affected = watchedServices
    .filter(({ sourceNat }) => sourceNat === undefined)
    .flatMap(({ mode, realservers }) =>
      realservers.filter(({ name }) => unmanaged.includes(name)).map(({ name }) => ({ name, mode })),
    );
  if (affected.length === 0) return [];
  const settings = affected.every(({ mode }) => mode === 'nat') ? 'routes' : 'ARP settings and the routes';
  const message = `the ${settings} to clients of ${formatNames(affected.map(({ name }) => name))} were not verified, because lvsctl does not log in to unmanaged realservers`;
  return [{ code: 'path.unmanaged', message }];
}

/**
 * Points from a failed probe to the owner of the realserver. With DR and TUN, a host that has the VIP refuses a request
 * for a closed port. Silence therefore gets its own code, which is never taken for an application that has not started.
 */
export function explainUnmanagedFailure(
  context: PathContext,
  failed: PathProbeResult,
  all: readonly PathProbeResult[],
  problem: PathProblem,
): PathProblem {
  const { service, realserver, outcome } = failed;
  if (!listUnmanagedRealservers(context.config).includes(realserver)) return problem;
  const hints = [`${formatExportCommand(realserver)}   # prints the commands that the owner of ${realserver} must run`];
  const mode = context.services.find(({ name }) => name === service)?.mode;
  if (outcome !== 'timeout' || mode === 'nat') return { ...problem, hints: [...(problem.hints ?? []), ...hints] };
  if (all.some((probe) => probe.outcome === 'passed' && probe.realserver === realserver && probe.vip === failed.vip)) {
    const message = `${problem.message}. The unmanaged realserver ${realserver} answers on other ports of this VIP, so a firewall probably drops this port`;
    return { ...problem, code: 'path.unmanaged_no_answer', message, hints: problem.hints ?? [] };
  }
  const lacking = `the VIP ${failed.vip}${mode === 'tun' ? ' or the tunnel' : ''}`;
  const message = `${problem.message}. The unmanaged realserver ${realserver} probably lacks ${lacking}, or its firewall drops the request`;
  return { ...problem, code: 'path.unmanaged_no_answer', message, hints };
}
