/** Runs all rules of the path verification for one director. */

import { judgeDirectorRoutes } from './path-director-routes.ts';
import { judgeExternalMarks } from './path-external-marks.ts';
import { findUnansweredVips } from './path-external-vips.ts';
import { describeError, type PathContext, type PathProblem } from './path-finding.ts';
import { findStalledHandshakes } from './path-handshakes.ts';
import { judgeProbes, type ProbeOutcome } from './path-probe-rules.ts';
import { judgeRealserverRoutes } from './path-realserver-routes.ts';
import { findCapturedTraffic } from './path-traffic-rules.ts';
import { describeUnverifiedSettings, explainUnmanagedFailure, omitUnmanagedRealservers } from './path-unmanaged.ts';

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
    confirmByTraffic(explainUnmanagedFailure(context, probes, problem), problems),
  );
}

/** Turns the error of a rule into a finding. */
export function guardRule(director: string, subject: string, rule: Promise<PathProblem[]>): Promise<PathProblem[]> {
  return rule.catch((error: unknown) => [
    {
      code: 'path.not_tested',
      severity: 'not-verified',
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
