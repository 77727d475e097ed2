/** Plans `lvsctl weight`: decides which weights change, and whether clients would suffer. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { findWeightObjections, withOverriddenWeights } from '../../../model/config/drain-policy.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { UNWEIGHTED_SCHEDULERS } from '../../../model/config/scheduler-traits.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../../model/destination-label.ts';
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';
import { findServingRealservers, isManualWeight } from '../../../model/status/drain.ts';
import { collectObjections, type DrainTarget } from './drain-plan.ts';

/** Returns the overrides that apply to the target in any of its services, on any director. */
export function listOverrides(states: readonly AgentState[], { realserver, services }: DrainTarget): OverrideState[] {
  return states
    .flatMap(({ overrides }) => overrides)
    .filter((override) => override.realserver === realserver)
    .filter(({ service }) => service === null || services.includes(service));
}

/** Returns a drain of the target. A new weight would end such a drain, or would have no effect. */
export function findDrain(states: readonly AgentState[], target: DrainTarget): OverrideState | undefined {
  return listOverrides(states, target).find((override) => !isManualWeight(override));
}

/** Leaves out the services in which a realserver has a drain of its own, because a reset would remove that drain. */
export function selectResetTargets(states: readonly AgentState[], targets: readonly DrainTarget[]): DrainTarget[] {
  return targets.map((target) => {
    const drains = listOverrides(states, target).filter((override) => !isManualWeight(override));
    return { ...target, services: target.services.filter((name) => !drains.some(({ service }) => service === name)) };
  });
}

/**
 * Lists the reasons why the change should be refused.
 * @param weight - the new weight, or null for the weight in the topology
 */
export function findWeightChangeObjections(
  config: Config,
  states: readonly AgentState[],
  targets: readonly DrainTarget[],
  weight: number | null,
): string[] {
  return collectObjections(states, (state) =>
    selectDirectorConfig(config, state.director).services.flatMap((configured) => {
      const changed = targets
        .filter(({ services }) => services.includes(configured.name))
        .filter((target) => findDrain([state], { ...target, services: [configured.name] }) === undefined)
        .map(({ realserver }) => realserver);
      const weights = configured.realservers.flatMap((own) =>
        changed.includes(own.name) ? [[own.name, weight ?? own.weight] as const] : [],
      );
      const service = withOverriddenWeights(configured, state.overrides);
      const changes = new Map(weights.filter(([name, next]) => next !== getWeight(service, name)));
      return findWeightObjections(service, changes, listUsableRealservers(state, service, changed));
    }),
  );
}

function getWeight({ realservers }: ServiceConfig, realserver: string): number | undefined {
  return realservers.find(({ name }) => name === realserver)?.weight;
}

/** Returns the realservers that serve clients now, and the changed ones that will as soon as they have a weight. */
function listUsableRealservers(state: AgentState, service: ServiceConfig, changed: readonly string[]): Set<string> {
  const isHealthy = (realserver: string): boolean =>
    state.checks.every(
      (check) => check.service !== service.name || check.realserver !== realserver || check.verdict === 'up',
    );
  const waiting = service.realservers.filter(
    ({ name, weight, unused }) => weight === 0 && !unused && changed.includes(name) && isHealthy(name),
  );
  const labels = waiting.map((destination) => getDestinationLabel(service, destination));
  return new Set([...findServingRealservers(state, service.name), ...labels]);
}

export function findSchedulerWarnings({ services }: Config, targets: readonly DrainTarget[], weight: number): string[] {
  return services
    .filter(({ name }) => weight > 0 && targets.some((target) => target.services.includes(name)))
    .filter(({ scheduler }) => UNWEIGHTED_SCHEDULERS.includes(scheduler))
    .map(
      ({ name, scheduler }) =>
        `service ${name} uses the ${scheduler} scheduler, which treats all weights above 0 alike; use wrr or wlc to shift traffic`,
    );
}
