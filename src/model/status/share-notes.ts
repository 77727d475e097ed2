/** Reads and describes the shares in an agent's state. */

import { memoize } from '../memoize.ts';
import type { AgentState } from './agent-state.ts';
import { formatUtcTime } from './drain.ts';
import type { ShareState } from './shares.ts';

type ShareGroup = ShareState['groups'][number];

const indexGroups = memoize(
  (all: readonly ShareState[]) =>
    new Map(
      all.flatMap(({ service, groups }) =>
        groups.flatMap((group) => group.realservers.map((name) => [`${service} ${name}`, group] as const)),
      ),
    ),
);

export function findShareGroup(
  { shares }: AgentState,
  service: string | null,
  realserver: string | null,
): ShareGroup | undefined {
  return shares && indexGroups(shares).get(`${service} ${realserver}`);
}

export function formatShares({ groups }: ShareState, field: 'percent' | 'configured' = 'percent'): string {
  return groups.map((group) => `${group.name} ${group[field]}%`).join(', ');
}

/** @param scope - names the directors, if not all have these shares */
export function describeShares(state: ShareState, scope = ''): string {
  const { service, shift } = state;
  const summary = `the shares of service ${service} are ${formatShares(state)}${scope}`;
  if (shift === null) return summary;
  const end = shift.until === null ? '' : ` until ${formatUtcTime(shift.until)} UTC`;
  const why = shift.reason === null ? '' : ` (${shift.reason})`;
  return `${summary}, set by ${shift.owner}${why}${end}; the topology has ${formatShares(state, 'configured')}`;
}
