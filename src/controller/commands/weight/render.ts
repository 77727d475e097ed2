/** Text and JSON output of `lvsctl weight`. */

import { abbreviateNames } from '../../../model/repeated-lines.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections, formatUtcTime, isManualWeight } from '../../../model/status/drain.ts';
import { explainWaiting } from '../../../model/status/roles-and-standbys.ts';
import type { ShareState } from '../../../model/status/shares.ts';
import { finishCommand } from '../../output/command-result.ts';
import type { ExitCode } from '../../output/exit-code.ts';
import type { Output } from '../../output/output.ts';
import type { DrainTarget } from '../../steps/drain/drain-plan.ts';
import type { WeightResult } from '../../steps/drain/set-weights.ts';
import { findDrain, listOverrides } from '../../steps/drain/weight-plan.ts';
import type { DirectorSession } from '../context/director-session.ts';
import { buildDirectorResults, formatPartialScope, listDirectorProblems } from '../drain/render.ts';

interface WeightChange {
  /** null stands for a reset. */
  readonly weight: number | null;
  readonly until: number | null;
  /** The shares that a reset has restored. */
  readonly shares?: readonly ShareState[] | undefined;
}

export function printWeightChange(
  output: Output,
  { config, subjects, states }: DirectorSession,
  { shares, ...change }: WeightChange,
  { confirmed, failures, warnings: earlier }: WeightResult,
): ExitCode {
  const changed = confirmed.length === 0 ? [] : subjects;
  const realservers = changed.map((target) => ({
    realserver: target.realserver,
    services: target.services,
    ...change,
    hadOverride: listOverrides(states, target).some(isManualWeight),
    weights: Object.fromEntries(target.services.map((name) => [name, readWeight(confirmed, target.realserver, name)])),
  }));
  const warnings = [
    ...earlier,
    ...(shares ? [] : changed).flatMap((target) => explainZeroWeights(confirmed, target, change)),
  ];
  for (const warning of warnings) output.warn(warning);
  const scope = formatPartialScope(confirmed, failures) ?? '';
  for (const { realserver, services, weight, until, hadOverride, weights } of realservers) {
    if (shares !== undefined && !hadOverride) continue;
    const end = until === null ? 'until you reset it' : `until ${formatUtcTime(until)} UTC`;
    const now = Object.entries(weights).map(([service, value]) => `weight ${value} in ${service}`);
    output.text(
      weight === null
        ? `${realserver} has no manual weight${hadOverride ? ' any more' : ''}${scope}: ${now.join(', ')}`
        : `${realserver} has weight ${weight} in ${abbreviateNames(services, ' and ')}${scope}, ${end}`,
    );
  }
  const directors = buildDirectorResults(states, failures);
  return finishCommand(output, listDirectorProblems(failures, confirmed, 'weight change', null), {
    schema: 1,
    cluster: config.cluster,
    realservers,
    shares,
    directors,
    warnings,
  });
}

function readWeight(states: readonly AgentState[], realserver: string, service: string): number {
  return Math.max(0, ...states.map((state) => countConnections(state, realserver, [service]).weight));
}

/** Names the services in which the realserver gets no traffic although the user may expect it. */
function explainZeroWeights(states: readonly AgentState[], target: DrainTarget, { weight }: WeightChange): string[] {
  const { realserver } = target;
  return target.services.flatMap((service) => {
    if (weight === 0 || readWeight(states, realserver, service) > 0) return [];
    if (findDrain(states, { ...target, services: [service] }) !== undefined)
      return `${realserver} stays drained in ${service}; to end the drain, run lvsctl undrain ${realserver}`;
    const [why] = states.flatMap((state) => explainWaiting(state, realserver, service) ?? []);
    if (why !== undefined) return `${realserver} gets no traffic in ${service}, because ${why}`;
    const isFailing = states.some(({ checks }) =>
      checks.some((check) => check.realserver === realserver && check.service === service && check.verdict !== 'up'),
    );
    if (isFailing) return `${realserver} gets no traffic in ${service} until it passes its health checks`;
    return weight === null ? [] : `${realserver} still has weight 0 in the IPVS table of ${service}; see lvsctl status`;
  });
}
