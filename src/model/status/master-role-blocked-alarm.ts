/** Formats the alarm for a hold, which is a temporary block that keeps a director from becoming MASTER. */
import type { HoldState } from './agent-state.ts';

/**
 * The `owner` value of a hold (a temporary block on becoming MASTER) that an agent places on its own director. The
 * agent does this when its configuration is out of date, or when another director has better health check results.
 */
export const AGENT_HOLD_OWNER = 'lvs-agent';

/** The `owner` value of the hold that keeps a joining director BACKUP until it has heard the MASTER. */
export const JOIN_HOLD_OWNER = 'lvsctl join';

/**
 * Returns the alarm for a hold, which is a temporary block on becoming MASTER. Holds that the agent placed itself are
 * skipped, because the agent already reports alarms for them.
 */
export function formatHoldAlarm({ instance, owner, reason, until, whileServed }: HoldState): string[] {
  if (owner === AGENT_HOLD_OWNER) return [];
  const summary = `${instance ?? 'every instance'} is held as BACKUP by ${owner}${reason === null ? '' : ` (${reason})`}`;
  if (whileServed !== undefined)
    return [`${summary} while another director is MASTER; if no apply is running, run lvsctl apply again`];
  const end = until === null ? '' : ` until ${new Date(until).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  return [`${summary}${end}; to end the hold, run \`lvs-agent ctl release\` on that director`];
}
