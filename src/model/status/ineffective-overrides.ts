/** Finds the drains and manual weights whose realserver or service a director does not have. */
import { z } from 'zod';
import type { AgentState, OverrideState } from './agent-state.ts';

export const ineffectiveOverride = z.object({
  realserver: z.string(),
  /** null means all services. */
  service: z.string().nullable(),
  /** The directors on which the drain or manual weight has no effect. */
  directors: z.array(z.string()),
});

type IneffectiveOverride = z.infer<typeof ineffectiveOverride>;

export function findIneffectiveOverrides(states: readonly AgentState[]): IneffectiveOverride[] {
  const found = states.flatMap((state) =>
    state.overrides
      .filter((override) => !mayHaveEffect(override, state, states))
      .map((override) => ({ override, state })),
  );
  const groups = Map.groupBy(found, ({ override }) => JSON.stringify([override.realserver, override.service]));
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map(({ override: { realserver, service } }) => ({
      realserver,
      service,
      directors: group.map(({ state }) => state.director),
    })),
  );
}

/** A director does not list the realservers of its inactive `only_when_master` services, but their MASTER does. */
function mayHaveEffect({ realserver, service }: OverrideState, state: AgentState, all: readonly AgentState[]): boolean {
  if (!state.ipvs.inSync) return true;
  const inactive = (state.waiting ?? []).filter((name) => service === null || name === service);
  return (
    listServicesOf(state, realserver).some((name) => service === null || name === service) ||
    inactive.some((name) => {
      const active = all.filter(({ waiting }) => !waiting?.includes(name));
      return active.length === 0 || active.some((other) => listServicesOf(other, realserver).includes(name));
    })
  );
}

/** Lists the services that use a realserver. A failed realserver may be missing from the table, but has checks. */
export function listServicesOf({ ipvs, checks }: AgentState, realserver: string): string[] {
  return [
    ...ipvs.services.flatMap(({ name, destinations }) =>
      name !== null && destinations.some((destination) => destination.name === realserver) ? name : [],
    ),
    ...checks.flatMap((check) => (check.realserver === realserver ? check.service : [])),
  ];
}

export function formatIneffectiveOverride({ realserver, service, directors }: IneffectiveOverride): string {
  const where = service === null ? '' : ` in ${service}`;
  const cause = service === null ? `no service uses ${realserver}` : `service ${service} does not use ${realserver}`;
  return `the drain or weight of ${realserver}${where} has NO EFFECT on ${directors.join(' and ')}: ${cause}; remove it with \`lvsctl undrain ${realserver}\``;
}
