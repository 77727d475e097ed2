/** Moves MASTER roles away from a director, for `maintain`, playbooks, and an apply that removes the director. */

import type { InstanceState } from '../../../model/status/agent-state.ts';
import { type DirectorView, findReadState } from '../../../model/status/director-view.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { formatConnectionCount } from '../drain/drain-messages.ts';
import { selectNextInstances } from '../failover/batch-moves.ts';
import type { FailoverMove } from '../failover/failover-move.ts';
import {
  type Counts,
  describeUncounted,
  describeUnfinished,
  listCaveats,
  RESYNCING_HINT,
  RETURNED_HINT,
} from '../failover/hand-over-result.ts';
import { handOverWithTest, type TestedHandOverOptions } from '../failover/tested-hand-over.ts';

export interface RoleRemoval extends Omit<TestedHandOverOptions, 'move' | 'directors' | 'mayLose'> {
  readonly agents: () => ReadonlyMap<string, DirectorAgent>;
  /** Returns the next move, whose target it has examined, or nothing if no role is left. */
  readonly planNext: (moved: ReadonlySet<string>) => Promise<FailoverMove | undefined>;
  /** Whether connections that the successor does not know are only a warning. */
  readonly acceptsLoss?: boolean;
  /** Runs after each move. It can return a reason to stop. */
  readonly onMoved?: (move: FailoverMove) => Promise<string | null> | undefined;
}

interface Objection {
  readonly why: string;
  readonly hints: readonly string[];
}

/** @returns why the director must keep running, or null */
export async function moveRolesAway(options: RoleRemoval): Promise<Objection | null> {
  const moved = new Set<string>();
  while (!options.stopping()) {
    const move = await options.planNext(moved);
    if (move === undefined) return null;
    const { instances, from, to } = move;
    const why = `${from} is MASTER of ${instances[0]} again after its hand-over to ${to}; lvsctl events shows the cause`;
    const objection = instances.some((name) => moved.has(name)) ? { why, hints: [] } : await moveRole(options, move);
    if (objection !== null) return objection;
    for (const name of instances) moved.add(name);
  }
  return { why: 'interrupted', hints: [] };
}

async function moveRole(options: RoleRemoval, move: FailoverMove): Promise<Objection | null> {
  const { acceptsLoss = false, warn } = options;
  const result = await handOverWithTest({
    ...options,
    move,
    directors: options.agents(),
    mayLose: async () => acceptsLoss,
  });
  const hints = [`lvsctl failover ${move.parts ? `--to ${move.to}` : move.instances[0]}`];
  if ('message' in result)
    return { why: result.message, hints: result.outcome === 'returned' ? [RETURNED_HINT] : hints };
  if (result.outcome === 'refused')
    return { why: `a failover would lose ${formatConnectionCount(result.lost, result.estimated)} (NAT)`, hints };
  for (const warning of [...listCaveats(move, result), ...describeLosses(move, result, acceptsLoss)]) warn(warning);
  const objection = await options.onMoved?.(move);
  const why = objection ?? describeUnfinished(move, acceptsLoss ? { ...result, left: 0 } : result);
  return why === null ? null : { why, hints: result.resyncing ? [RESYNCING_HINT] : hints };
}

function describeLosses(
  move: FailoverMove,
  { lost, left, uncounted, estimated }: Counts & { left: number | null },
  acceptsLoss: boolean,
): string[] {
  const { from, to } = move;
  const count = lost + (left ?? 0);
  if (uncounted) return [describeUncounted(move)];
  if (acceptsLoss) return count > 0 ? [`${count} connections of ${from} were not synced to ${to}, and may break`] : [];
  return estimated
    ? [`the connections of ${from} could not be listed, so only the counters show what ${to} knows`]
    : [];
}

/** Returns the instances to move next: one, or all of them if there are enough for batches. */
export function selectNextRoles(
  views: readonly DirectorView[],
  director: string,
  isWanted = (_instance: InstanceState) => true,
): readonly string[] {
  const own = findReadState(views, director)?.vrrp.instances ?? [];
  return selectNextInstances(own.filter((one) => one.state === 'MASTER' && isWanted(one)).map(({ name }) => name));
}
