/** `lvsctl weight GROUP 10%` and its reset: changes the shares of the services that the directors run. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { describeShares } from '../../../model/status/share-notes.ts';
import type { ShareState } from '../../../model/status/shares.ts';
import { finishCommand } from '../../output/command-result.ts';
import { EXIT, type ExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { computeEndTime } from '../../reach/director-broadcast.ts';
import { setShares, type WeightResult } from '../../steps/drain/set-weights.ts';
import { findShiftObjections, planReset, planShift, type Shift } from '../../steps/drain/share-plan.ts';
import type { DirectorAgents } from '../context/director-session.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import type { TimedChange } from '../context/timed-change-options.ts';
import { buildDirectorResults, formatPartialScope, listDirectorProblems } from '../drain/render.ts';

export interface ShareSelection {
  readonly groups: readonly string[];
  readonly services: readonly string[] | null;
}

/** Lists the services in which one of the groups has a share. */
function selectShares(states: readonly AgentState[], { groups, services }: ShareSelection): ShareState[] {
  const all = new Map(states.flatMap(({ shares = [] }) => shares.map((own) => [own.service, own])));
  return [...all.values()].filter(
    (own) => (services?.includes(own.service) ?? true) && own.groups.some(({ name }) => groups.includes(name)),
  );
}

export function planResets(states: readonly AgentState[], selection: ShareSelection): Shift[] {
  const shifted = new Set(states.flatMap(({ shares = [] }) => shares.flatMap((own) => (own.shift ? own.service : []))));
  return selectShares(states, selection).flatMap((own) => (shifted.has(own.service) ? planReset(own) : []));
}

export interface ShiftRequest extends TimedChange {
  readonly group: string;
  readonly services: readonly string[] | null;
  readonly percent: number;
  readonly isForced: boolean;
}

/** @throws Failure if the group has no share, or clients would suffer */
export async function shiftShares(directors: DirectorAgents, request: ShiftRequest, output: Output): Promise<ExitCode> {
  const { config, states, agents, absent } = directors;
  const shifts = requireShares(states, request).map((own) => planShift(own, request.group, request.percent));
  const objections = findShiftObjections(config, states, shifts);
  if (objections.length > 0 && !request.isForced)
    throw new Failure(EXIT.policy, `no share was changed: ${objections.join('; ')}`, [
      'use --force to shift the traffic anyway',
    ]);
  const setting = { owner: getOperatorId(), reason: request.reason, until: computeEndTime(states, request.forMs) };
  const result = await setShares(agents, shifts, setting);
  const failures = [...absent, ...result.failures];
  const warnings = [...objections, ...warnOfCatchingUp(states, shifts), ...result.warnings];
  for (const warning of warnings) output.warn(warning);
  const shares = printShares(output, shifts, { ...result, failures });
  return finishCommand(output, listDirectorProblems(failures, result.confirmed, 'weight change', null), {
    schema: 1,
    cluster: config.cluster,
    realservers: [],
    shares,
    directors: buildDirectorResults(states, failures),
    warnings,
  });
}

/** Returns the new shares, for the JSON output. */
export function printShares(
  output: Output,
  shifts: readonly Shift[],
  { confirmed, failures }: WeightResult,
): ShareState[] {
  const changed = (confirmed[0]?.shares ?? []).filter((own) => shifts.some(({ service }) => service === own.service));
  const scope = formatPartialScope(confirmed, failures) ?? '';
  for (const own of changed) output.text(describeShares(own, scope));
  return changed;
}

function requireShares(states: readonly AgentState[], { group, services, percent }: ShiftRequest): ShareState[] {
  const found = selectShares(states, { groups: [group], services });
  const missing = services?.find((name) => !found.some(({ service }) => service === name));
  if (found.length === 0 || missing !== undefined) {
    const known = new Set(
      states.flatMap(({ shares = [] }) => shares.flatMap(({ groups }) => groups.map(({ name }) => name))),
    );
    throw new Failure(
      EXIT.badInput,
      `${group} has no share in ${missing ? `service ${missing}` : 'any service'} on the directors`,
      [
        ...(known.size === 0 ? [] : [`these have shares: ${[...known].join(', ')}`]),
        'add the key `shares` to the service, as in `shares: { blue: 100%, green: 0% }`, and run lvsctl apply',
      ],
    );
  }
  const alone = found.find(({ groups }) => groups.length === 1 && percent < 100);
  if (alone !== undefined)
    throw new Failure(
      EXIT.badInput,
      `service ${alone.service} has no other group that could get the rest of the traffic`,
    );
  return found;
}

function warnOfCatchingUp(states: readonly AgentState[], shifts: readonly Shift[]): string[] {
  const services = states.flatMap(({ ipvs }) => ipvs.services);
  return shifts
    .filter(({ shares }) => !Object.values(shares).includes(100))
    .filter(({ service }) => services.some(({ name, scheduler }) => name === service && scheduler === 'wlc'))
    .map(
      ({ service }) =>
        `service ${service} uses wlc, so a group whose share rises gets all new connections until it has caught up; wrr keeps the shares at once`,
    );
}
