import type { Command } from '../../transport/shell/command.ts';
import { AGENT_PATHS } from '../desired/agent-units.ts';
import type { AgentFacts } from '../facts/agent-status.ts';
import { buildAgentRequest } from './agent-service.ts';
import { type Operation, toOperationResult } from './operation.ts';

/** As whom an apply holds instances: it lets go of what it held itself, and of nothing else. */
const HOLD_OWNER = 'lvsctl apply';

/** As the agent does when it is not told for how long. */
const HOLD_DURATION_MS = 600_000;

export interface InstanceHold {
  readonly instance: string;
  /** What its directors do not understand of each other meanwhile. */
  readonly why: readonly string[];
  /** Of the virtual router, before and after. */
  readonly vips: readonly string[];
}

/**
 * Keeps an instance that a director runs, or will run with its next configuration, from becoming MASTER there: as long as
 * another one says that it is, and for ten minutes where none can say.
 */
export function buildHoldCommand({ instance, why, vips }: InstanceHold): Command {
  const body = { instance, owner: HOLD_OWNER, reason: why.join(', '), whileServed: vips, comes: true };
  return buildAgentRequest('POST', '/v1/hold', `${JSON.stringify(body)}\n`);
}

/** The same for a director whose agent does not run yet: it reads this when it starts (src/agent/failover/hold-store.ts). */
export function buildHoldsFileCommand(held: readonly InstanceHold[], now: Date): Command {
  const since = now.getTime();
  const holds = held.map(({ instance, why, vips }) => ({
    instance,
    owner: HOLD_OWNER,
    reason: why.join(', '),
    whileServed: vips,
    since,
    until: since + HOLD_DURATION_MS,
  }));
  return { kind: 'write', path: AGENT_PATHS.holds, mode: 0o600, content: `${JSON.stringify(holds)}\n` };
}

export function buildReleaseHoldsCommand(): Command {
  return buildAgentRequest('POST', '/v1/release', `${JSON.stringify({ owner: HOLD_OWNER })}\n`);
}

/** Instances that an apply holds there. */
export function listHeldInstances(agent: AgentFacts | null): string[] {
  return (agent?.state?.holds ?? []).flatMap(({ owner, instance }) =>
    owner === HOLD_OWNER && instance ? [instance] : [],
  );
}

/** Lets go of what an apply that ended early has left held. */
export const staleHoldsOperation: Operation = {
  name: 'holds',
  decide(_desired, { agent }, { pinned }) {
    const held = listHeldInstances(agent);
    if (held.length === 0 || pinned) return { nothing: held.length === 0 ? 'nothing is held' : 'still needed' };
    return toOperationResult(
      held.map((instance) => ({ sign: '-', what: `hold of ${instance}`, why: 'left by an apply that ended early' })),
      [buildReleaseHoldsCommand()],
      '',
    );
  },
};
