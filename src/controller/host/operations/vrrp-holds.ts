/** Creates and removes holds, which keep a director from becoming MASTER during `apply` or `migrate`. */
import type { Command } from '../../transport/shell/command.ts';
import { AGENT_PATHS } from '../desired/agent-units.ts';
import type { AgentFacts } from '../facts/agent-status.ts';
import { buildAgentRequest } from './agent-service.ts';
import { type Operation, toOperationResult } from './host-operation-interface.ts';

/** `lvsctl apply` removes only the holds with this owner. */
const HOLD_OWNER = 'lvsctl apply';

/** How long a hold (an instruction to stay BACKUP) lasts. The agent's default is the same. */
const HOLD_DURATION_MS = 600_000;

export interface InstanceHold {
  readonly instance: string;
  /** The VRRP settings that differ during the update, and could cause two MASTERs. */
  readonly why: readonly string[];
  /** The VIPs of the virtual router, both old and new. */
  readonly vips: readonly string[];
}

/**
 * Builds a command that tells a director's agent to stay BACKUP in a VRRP instance. The instance does not have to be
 * configured yet. The director stays BACKUP as long as another director reports being MASTER, in the state messages
 * that agents exchange besides VRRP. If such messages are not available, it stays BACKUP for ten minutes.
 */
export function buildHoldCommand({ instance, why, vips }: InstanceHold): Command {
  const body = { instance, owner: HOLD_OWNER, reason: why.join(', '), whileServed: vips, comes: true };
  return buildAgentRequest('POST', '/v1/hold', `${JSON.stringify(body)}\n`);
}

/** For a director whose agent does not run yet. The agent reads the file when it starts. */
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
  return writeHoldsFile(holds);
}

/** @param holds - in the format of the agent's takeover-hold-schema.ts */
export function writeHoldsFile(holds: readonly object[]): Command {
  return { kind: 'write', path: AGENT_PATHS.holds, mode: 0o600, content: `${JSON.stringify(holds)}\n` };
}

export function buildReleaseHoldsCommand(owner = HOLD_OWNER): Command {
  return buildAgentRequest('POST', '/v1/release', `${JSON.stringify({ owner })}\n`);
}

/** Returns the VRRP instances that `lvsctl apply` has forced to stay BACKUP on this director. */
export function listHeldInstances(agent: AgentFacts | null): string[] {
  return (agent?.state?.holds ?? []).flatMap(({ owner, instance }) =>
    owner === HOLD_OWNER && instance ? [instance] : [],
  );
}

/** Clears the holds that an interrupted `lvsctl apply` has left. */
export const staleHoldsOperation: Operation = {
  name: 'holds',
  done: 'allowed the director to become MASTER again',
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
