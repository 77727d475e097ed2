/** Places and releases holds, which stop a director from becoming MASTER while an apply changes VRRP settings. */
import type { Command } from '../../transport/shell/command.ts';
import { AGENT_PATHS } from '../desired/agent-units.ts';
import type { AgentFacts } from '../facts/agent-status.ts';
import { buildAgentRequest } from './agent-service.ts';
import { type Operation, toOperationResult } from './operation.ts';

/** The name that marks the holds placed by `lvsctl apply`. An apply releases only holds that have this name. */
const HOLD_OWNER = 'lvsctl apply';

/** The same as the agent's default hold duration. */
const HOLD_DURATION_MS = 600_000;

export interface InstanceHold {
  readonly instance: string;
  /** The settings in which the directors are incompatible during the change. */
  readonly why: readonly string[];
  /** The VIPs of the virtual router, both old and new. */
  readonly vips: readonly string[];
}

/**
 * Builds a command that prevents a director from becoming MASTER for an instance in its current or next configuration.
 * This hold lasts as long as another director reports that it is MASTER. If no other director can send such reports,
 * the hold lasts ten minutes.
 */
export function buildHoldCommand({ instance, why, vips }: InstanceHold): Command {
  const body = { instance, owner: HOLD_OWNER, reason: why.join(', '), whileServed: vips, comes: true };
  return buildAgentRequest('POST', '/v1/hold', `${JSON.stringify(body)}\n`);
}

/**
 * Builds a command that writes the holds to a file, for a director whose agent is not running yet. The agent reads the
 * file at start-up.
 */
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

/** Returns the instances that an apply has forced to stay BACKUP on this director. */
export function listHeldInstances(agent: AgentFacts | null): string[] {
  return (agent?.state?.holds ?? []).flatMap(({ owner, instance }) =>
    owner === HOLD_OWNER && instance ? [instance] : [],
  );
}

/** Releases holds left by an interrupted apply. */
export const staleHoldsOperation: Operation = {
  name: 'holds',
  decide(_desired, { agent }, { pinned }) {
    const held = listHeldInstances(agent);
    if (held.length === 0 || pinned) return { nothing: held.length === 0 ? 'no holds' : 'the holds are still needed' };
    return toOperationResult(
      held.map((instance) => ({
        sign: '-',
        what: `hold on VRRP instance ${instance}`,
        why: 'left by an interrupted apply',
      })),
      [buildReleaseHoldsCommand()],
      '',
    );
  },
};
