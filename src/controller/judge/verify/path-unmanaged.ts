/** The rules of the path verification for realservers that lvsctl cannot ask. Only the probes reach them. */
import { formatEndpoint } from '../../../model/address.ts';
import { formatExportCommand, listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import { formatNames, type PathContext, type PathProblem } from './path-finding.ts';
import type { ProbeOutcome } from './path-probe-rules.ts';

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
  return [{ code: 'path.unmanaged', severity: 'not-verified', message }];
}

/**
 * Points from a failed probe to the owner of the realserver. With DR and TUN, a host that has the VIP refuses a request
 * for a closed port. Silence therefore gets its own code, which is never taken for an application that has not started.
 */
export function explainUnmanagedFailure(context: PathContext, probes: ProbeOutcome, problem: PathProblem): PathProblem {
  const { code, service, realserver = '' } = problem;
  if (code !== 'path.probe_failed' || !listUnmanagedRealservers(context.config).includes(realserver)) return problem;
  const hints = [`${formatExportCommand(realserver)}   # prints the commands that the owner of ${realserver} must run`];
  const all = 'reason' in probes ? [] : probes;
  const silent = all.find(
    (probe) =>
      probe.service === service &&
      probe.realserver === realserver &&
      probe.outcome === 'timeout' &&
      problem.message.includes(`${formatEndpoint(probe.vip, probe.port)} `),
  );
  const mode = context.services.find(({ name }) => name === service)?.mode;
  if (silent === undefined || mode === 'nat') return { ...problem, hints: [...(problem.hints ?? []), ...hints] };
  if (all.some((probe) => probe.outcome === 'passed' && probe.realserver === realserver && probe.vip === silent.vip)) {
    const message = `${problem.message}. The unmanaged realserver ${realserver} answers on other ports of this VIP, so a firewall probably drops this port`;
    return { ...problem, code: 'path.unmanaged_no_answer', message, hints: problem.hints ?? [] };
  }
  const lacking = `the VIP ${silent.vip}${mode === 'tun' ? ' or the tunnel' : ''}`;
  const message = `${problem.message}. The unmanaged realserver ${realserver} probably lacks ${lacking}, or its firewall drops the request`;
  return { ...problem, code: 'path.unmanaged_no_answer', message, hints };
}
