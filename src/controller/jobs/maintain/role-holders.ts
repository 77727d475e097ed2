/** Keeps the only holder of a role, such as a database primary, out of a maintenance. Does no I/O. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findActiveDrain, findServingRealservers } from '../../../model/status/drain.ts';
import {
  findStandbys,
  findWriter,
  isListed,
  lacksRole,
  listRoleHolders,
} from '../../../model/status/roles-and-standbys.ts';
import { hasTrackedRole } from '../../../model/status/vrrp-tracker-status.ts';
import { listServiceChecks } from '../../judge/verify/service-lookup.ts';
import type { DrainTarget } from '../../steps/drain/drain-plan.ts';

/** Returns the services in which no other realserver could serve in place of the target, which has their role. */
function listOnlyRoles(states: readonly AgentState[], { realserver, services }: DrainTarget): string[] {
  return services.filter((service) =>
    states.some((state) => {
      if (!listRoleHolders(listServiceChecks(state, service))?.includes(realserver)) return false;
      return [...findServingRealservers(state, service)].every((label) => isListed([label], realserver));
    }),
  );
}

export function findRoleObjections(states: readonly AgentState[], targets: readonly DrainTarget[]): string[] {
  return targets.flatMap((target) =>
    listOnlyRoles(states, target).map(
      (service) =>
        `${target.realserver} is the only realserver with the role in service ${service}; switch the role over to another realserver, then run the same command again`,
    ),
  );
}

/** Like {@link findRoleObjections}, for a director whose VRRP instance tracks a role. */
export function findTrackedRoleObjections(states: readonly AgentState[], director: string): string[] {
  const holders = states.flatMap((state) =>
    state.vrrp.instances.filter(hasTrackedRole).map(({ name }) => ({ instance: name, holder: state.director })),
  );
  return [...Map.groupBy(holders, ({ instance }) => instance)]
    .filter(([, own]) => own.every(({ holder }) => holder === director))
    .map(
      ([instance]) =>
        `${director} is the only director with the role in VRRP instance ${instance}; switch the role over to another director, then run the same command again`,
    );
}

/** Describes the services that have no realserver, because a drained target has got their role. */
export function findDrainedRoles(states: readonly AgentState[], targets: readonly DrainTarget[]): string[] {
  return targets.flatMap(({ realserver, ...target }) =>
    listOnlyRoles(states, { realserver, ...target })
      .filter((service) => states.some((state) => findActiveDrain(state, realserver, service) !== undefined))
      .map(
        (service) =>
          `service ${service} serves no client, because only ${realserver} has its role, and ${realserver} is drained with unfinished work; run lvsctl undrain ${realserver}, or switch the role over to another realserver`,
      ),
  );
}

/** Returns 0 for a replica, a standby or a spare writer, 2 for the only holder of a role, and 1 for any other. */
export function rankByRole(states: readonly AgentState[], target: DrainTarget): number {
  if (listOnlyRoles(states, target).length > 0) return 2;
  const { realserver, services } = target;
  const waits = (state: AgentState, service: string): boolean =>
    isListed(findStandbys(state, service)?.realservers, realserver) ||
    isListed(findWriter(state, service)?.waiting, realserver) ||
    lacksRole(listServiceChecks(state, service).filter((check) => check.realserver === realserver));
  return states.some((state) => services.some((service) => waits(state, service))) ? 0 : 1;
}
