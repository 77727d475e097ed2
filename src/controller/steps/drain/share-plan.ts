/** Plans `lvsctl weight GROUP 10%`: the new shares, and whether clients would suffer. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { findSchedulerObjections, withOverriddenWeights } from '../../../model/config/drain-policy.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findActiveDrain } from '../../../model/status/drain.ts';
import { findSelfDrain } from '../../../model/status/self-drains.ts';
import type { ShareState } from '../../../model/status/shares.ts';
import { listServiceChecks } from '../../judge/verify/service-lookup.ts';
import { collectObjections } from './drain-plan.ts';

export interface Shift {
  readonly service: string;
  readonly shares: Readonly<Record<string, number>>;
}

/**
 * Gives a group its share, and divides the rest among the others in their present ratio. If they all have 0%, the ratio
 * of the topology counts, or else they get equal parts.
 */
export function planShift({ service, groups }: ShareState, group: string, percent: number): Shift {
  const others = groups.filter(({ name }) => name !== group);
  const field = (['percent', 'configured'] as const).find((key) => others.some((other) => other[key] > 0));
  let [rest, parts] = [100 - percent, others.reduce((sum, other) => sum + (field ? other[field] : 1), 0)];
  const divided = others.map((other) => {
    const part = field ? other[field] : 1;
    const share = part === 0 ? 0 : Math.round((rest * part) / parts);
    [rest, parts] = [rest - share, parts - part];
    return [other.name, share] as const;
  });
  return { service, shares: Object.fromEntries([...divided, [group, percent]]) };
}

export function planReset({ service, groups }: ShareState): Shift {
  return { service, shares: Object.fromEntries(groups.map(({ name, configured }) => [name, configured])) };
}

/** Lists the reasons why the shifts should be refused. */
export function findShiftObjections(config: Config, states: readonly AgentState[], shifts: readonly Shift[]): string[] {
  return collectObjections(states, (state) => {
    const { services } = selectDirectorConfig(config, state.director);
    return shifts.flatMap(({ service: name, shares }) => {
      const running = state.shares?.find(({ service }) => service === name);
      if (running === undefined || state.waiting?.includes(name)) return [];
      return judgeShift(
        state,
        running,
        shares,
        services.find((service) => service.name === name),
      );
    });
  });
}

/** @param service - undefined if only the directors have the service */
function judgeShift(
  state: AgentState,
  { service: name, groups }: ShareState,
  shares: Shift['shares'],
  service: ServiceConfig | undefined,
): string[] {
  const weigh = createWeigher(state, name, service);
  const weighed = groups.map((group) => ({
    ...group,
    next: shares[group.name] ?? 0,
    weight: group.realservers.reduce((sum, realserver) => sum + weigh(realserver), 0),
  }));
  const sumWeights = (field: 'percent' | 'next'): number =>
    weighed.reduce((sum, group) => sum + (group[field] > 0 ? group.weight : 0), 0);
  const [before, after] = [sumWeights('percent'), sumWeights('next')];
  const needed = state.policies?.find((policy) => policy.name === name)?.quorum.needed ?? 1;
  const hasNewZero = weighed.some(({ percent, next }) => percent > 0 && next === 0);
  return [
    ...weighed
      .filter(({ percent, next, weight }) => next > percent && weight === 0)
      .map((group) => `${group.name} has no healthy, undrained realserver in service ${name}`),
    ...(after < before && after < needed
      ? [
          `service ${name} would lose its quorum: the total weight would drop from ${before} to ${after}, but the quorum is ${needed}`,
        ]
      : []),
    ...(hasNewZero && service ? findSchedulerObjections(service) : []),
  ];
}

/** Returns a function for the weight that a realserver has as soon as its group has a share. */
function createWeigher(
  state: AgentState,
  name: string,
  service: ServiceConfig | undefined,
): (realserver: string) => number {
  const unready = new Set(
    listServiceChecks(state, name).flatMap((own) => (own.verdict === 'up' ? [] : own.realserver)),
  );
  const destinations = service === undefined ? [] : withOverriddenWeights(service, state.overrides).realservers;
  const byName = Map.groupBy(destinations, (own) => own.name);
  return (realserver) => {
    const isDrained =
      findActiveDrain(state, realserver, name) ?? findSelfDrain(state, realserver, name)?.isNeeded === false;
    if (isDrained || unready.has(realserver)) return 0;
    return byName.get(realserver)?.reduce((sum, { weight }) => sum + weight, 0) ?? 1;
  };
}
