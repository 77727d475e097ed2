/** Runs all rules of the path verification for one director. */

import { judgeDirectorRoutes } from './path-director-routes.ts';
import { judgeExternalMarks } from './path-external-marks.ts';
import { findUnansweredVips } from './path-external-vips.ts';
import { describeError, type PathContext, type PathProblem } from './path-finding.ts';
import { judgeProbes, type ProbeOutcome } from './path-probe-rules.ts';
import { judgeRealserverRoutes } from './path-realserver-routes.ts';
import { findCapturedTraffic, findStalledHandshakes } from './path-traffic-rules.ts';
import { describeUnverifiedSettings, explainUnmanagedFailure, omitUnmanagedRealservers } from './path-unmanaged.ts';

export async function judgePaths(context: PathContext, probes: ProbeOutcome): Promise<PathProblem[]> {
  if (context.services.length === 0) return [];
  const guard = (subject: string, rule: Promise<PathProblem[]>): Promise<PathProblem[]> =>
    rule.catch((error: unknown) => [
      {
        code: 'path.not_tested',
        severity: 'not-verified',
        message: `${subject} of ${context.director} could not be verified: ${describeError(error)}`,
      },
    ]);
  const problems = (
    await Promise.all([
      guard('the NAT rules', findCapturedTraffic(context)),
      guard('the mark rules', judgeExternalMarks(context)),
      guard('the routes', judgeDirectorRoutes(context)),
      guard('the external VIPs', findUnansweredVips(context)),
      guard('the probes', judgeProbes(context, probes)),
      guard('the realservers', judgeRealserverRoutes(omitUnmanagedRealservers(context))),
      guard('the live connections', findStalledHandshakes(context)),
    ])
  ).flat();
  const distinct = new Map(problems.map((problem) => [`${problem.service} ${problem.message}`, problem]));
  return [...describeUnverifiedSettings(context), ...distinct.values()].map((problem) =>
    confirmByTraffic(explainUnmanagedFailure(context, probes, problem), problems),
  );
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
      code === 'path.handshakes_stalled' &&
      service === problem.service &&
      realserver === (problem.realserver ?? realserver),
  );
  return isConfirmed ? { ...problem, severity: 'failure' } : problem;
}
