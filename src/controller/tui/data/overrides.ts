/** Lists what operators have overridden: blocked clients, weights and drains. Does no I/O. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { collectBlocks } from '../../../model/status/blocks.ts';
import { isManualWeight } from '../../../model/status/drain.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { getClusterTime, type LiveCluster } from './live-cluster-state.ts';

export interface Override {
  readonly kind: 'block' | 'weight' | 'drain';
  /** A client's address or network for a block, and otherwise a realserver. */
  readonly target: string;
  /** null means all services. */
  readonly service: string | null;
  readonly weight: number | null;
  readonly owner: string;
  readonly reason: string | null;
  readonly since: number;
  /** The time until the override ends by itself. null means that it stays until it is removed. */
  readonly leftMs: number | null;
  readonly directors: readonly string[];
}

/**
 * Returns the states that tell what is in force. The last state of a silent director is used only if no director
 * responds, because it would keep an override on the screen after its removal.
 */
export function listOverrideSources({ directors }: LiveCluster): AgentState[] {
  const responding = directors.filter(({ state, silence }) => state !== null && silence === null);
  return (responding.length > 0 ? responding : directors).flatMap(({ state }) => state ?? []);
}

export function listOverrides(cluster: LiveCluster): Override[] {
  const states = listOverrideSources(cluster);
  const now = getClusterTime(cluster);
  const getLeftMs = (until: number | null): number | null => (until === null ? null : until - now);
  const reported = states.flatMap(({ director, overrides }) => overrides.map((override) => ({ director, override })));
  const groups = Map.groupBy(reported, ({ override }) => `${override.realserver} ${override.service}`);
  const weights = [...groups.values()].map((entries): Override => {
    const newest = entries.reduce((best, entry) => (entry.override.since > best.override.since ? entry : best));
    const { realserver, until, ...rest } = newest.override;
    const directors = entries.map(({ director }) => director);
    return {
      ...rest,
      kind: isManualWeight(rest) ? 'weight' : 'drain',
      target: realserver,
      leftMs: getLeftMs(until),
      directors,
    };
  });
  const blocks = collectBlocks(states).map(
    ({ network, until, ...rest }): Override => ({
      ...rest,
      kind: 'block',
      target: network,
      service: null,
      weight: null,
      leftMs: getLeftMs(until),
    }),
  );
  return [...weights, ...blocks].filter(({ leftMs }) => leftMs === null || leftMs > 0);
}

/** Describes an override as in `web1 has weight 5 in http, 59m58s left`. */
export function describeOverride({ kind, target, service, weight, leftMs }: Override): string {
  const state = { block: 'is blocked', drain: 'is drained', weight: `has weight ${weight}` }[kind];
  const where = service === null ? '' : ` in ${service}`;
  return `${target} ${state}${where}${leftMs === null ? '' : `, ${formatAge(leftMs)} left`}`;
}
