/** What keeps a director from becoming MASTER because somebody has asked for it, in words. */
import type { HoldState } from './agent-state.ts';

/** As whom an agent holds its instances itself, for an old configuration. */
export const AGENT_HOLD_OWNER = 'lvs-agent';

/** A sentence for the operator. What an agent holds itself for is among its own alarms. */
export function formatHoldAlarm({ instance, owner, reason, until, whileServed }: HoldState): string[] {
  if (owner === AGENT_HOLD_OWNER) return [];
  const summary = `${instance ?? 'every instance'} is held as BACKUP by ${owner}${reason === null ? '' : ` (${reason})`}`;
  if (whileServed !== undefined)
    return [`${summary}, as long as another director is MASTER; unless an apply is running, apply again`];
  const end = until === null ? '' : ` until ${new Date(until).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  return [`${summary}${end}; \`lvs-agent ctl release\` there ends it`];
}
