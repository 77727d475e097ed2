/** Sets and resets manual weights and shares on all directors in parallel, and confirms them in every IPVS table. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { hasCapability } from '../../../model/status/capabilities.ts';
import { countConnections } from '../../../model/status/drain.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { DirectorBroadcast, type DirectorFailure } from '../../reach/director-broadcast.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import type { DrainTarget } from './drain-plan.ts';
import type { Shift } from './share-plan.ts';
import { listOverrides } from './weight-plan.ts';

export interface WeightSetting {
  readonly weight: number;
  readonly owner: string;
  readonly reason: string | null;
  /** When the weight ends, in epoch ms by the directors' clocks, or null if it lasts until it is reset. */
  readonly until: number | null;
}

export interface WeightResult {
  /** The new states of the directors whose IPVS tables have the change. */
  readonly confirmed: readonly AgentState[];
  readonly failures: readonly DirectorFailure[];
  readonly warnings: readonly string[];
}

/**
 * Sends weights to the directors. An older agent would ignore `until`, and its weight without an end could then replace
 * the timed one on all directors. Such an agent therefore gets a timed weight only from its peers. It does obey the end
 * time that it receives from them.
 * @returns false if no agent can take the weights
 */
export async function sendWeights(
  broadcast: DirectorBroadcast,
  targets: readonly Pick<DrainTarget, 'realserver' | 'services'>[],
  setting: WeightSetting,
): Promise<boolean> {
  const bodies = groupByServices(targets).map((group) => ({ ...group, ...setting }));
  if (setting.until === null) {
    await broadcast.send('/v1/weight', bodies);
    return true;
  }
  await broadcast.poll();
  const capable = broadcast.states().flatMap((state) => (hasCapability(state, 'timed_weight') ? state.director : []));
  await broadcast.send('/v1/weight', bodies, capable);
  return capable.length > 0;
}

/** Failures of directors are returned, not thrown. */
export async function setWeights(
  agents: ReadonlyMap<string, DirectorAgent>,
  targets: readonly DrainTarget[],
  setting: WeightSetting,
): Promise<WeightResult> {
  const broadcast = new DirectorBroadcast(agents, SYSTEM_POLL_CLOCK);
  await sendWeights(broadcast, targets, setting);
  const hasExpired = ({ at }: AgentState): boolean => setting.until !== null && setting.until <= at;
  return await confirm(broadcast, (state) =>
    hasExpired(state)
      ? []
      : splitByService(targets).flatMap((target) => findWeightProblem(state, target, setting) ?? []),
  );
}

/** Failures of directors are returned, not thrown. */
export async function resetWeights(
  agents: ReadonlyMap<string, DirectorAgent>,
  targets: readonly DrainTarget[],
): Promise<WeightResult> {
  const broadcast = new DirectorBroadcast(agents, SYSTEM_POLL_CLOCK);
  await broadcast.send('/v1/undrain', groupByServices(targets));
  return await confirm(broadcast, (state) =>
    targets
      .filter((target) => listOverrides([state], target).some(({ service }) => service !== null))
      .map(({ realserver }) => `${realserver} still has a manual weight`),
  );
}

/**
 * Failures of directors are returned, not thrown.
 * @param setting - null returns to the shares of the topology
 */
export async function setShares(
  agents: ReadonlyMap<string, DirectorAgent>,
  shifts: readonly Shift[],
  setting: Omit<WeightSetting, 'weight'> | null,
): Promise<WeightResult> {
  const broadcast = new DirectorBroadcast(agents, SYSTEM_POLL_CLOCK);
  await broadcast.send(
    '/v1/shares',
    shifts.map((shift) => ({ ...shift, ...(setting ?? { shares: null, owner: '' }) })),
  );
  return await confirm(broadcast, (state) => {
    if (setting?.until != null && setting.until <= state.at) return [];
    return shifts.flatMap(({ service, shares }) => {
      const groups = state.shares?.find((own) => own.service === service)?.groups ?? [];
      const other = groups.find(({ name, percent }) => percent !== shares[name]);
      return other === undefined ? [] : `${other.name} still has ${other.percent}% in ${service}`;
    });
  });
}

async function confirm(
  broadcast: DirectorBroadcast,
  listProblems: (state: AgentState) => string[],
): Promise<WeightResult> {
  const confirmed = await broadcast.confirm((state) => listProblems(state)[0] ?? state.ipvs.error);
  return { confirmed, failures: broadcast.failures, warnings: broadcast.warnings };
}

/** Weight 0 in the kernel is no problem, because a realserver keeps that weight while it fails its checks. */
function findWeightProblem(state: AgentState, target: DrainTarget, { weight, until }: WeightSetting): string | null {
  const { realserver, services } = target;
  if (!listOverrides([state], target).some((override) => override.weight === weight && override.until === until)) {
    return until === null || hasCapability(state, 'timed_weight')
      ? `the agent does not list weight ${weight} for ${realserver}`
      : `lvs-agent ${state.version} can get a timed weight only from a newer peer, and has not received it; run lvsctl apply to upgrade the agent`;
  }
  const actual = countConnections(state, realserver, services).weight;
  return actual === weight || actual === 0 ? null : `${realserver} still has weight ${actual} in ${services.join()}`;
}

function splitByService(targets: readonly DrainTarget[]): DrainTarget[] {
  return targets.flatMap((target) => target.services.map((service) => ({ ...target, services: [service] })));
}

/** Realservers with the same services share a request, so that their weights change together. */
function groupByServices(targets: readonly Pick<DrainTarget, 'realserver' | 'services'>[]): object[] {
  const groups = Map.groupBy(
    targets.filter(({ services }) => services.length > 0),
    ({ services }) => JSON.stringify(services),
  );
  return [...groups.values()].map((group) => ({
    realservers: group.map(({ realserver }) => realserver),
    services: group[0]?.services,
  }));
}
