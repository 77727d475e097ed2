/**
 * Records in the reason of a drain which override the drain has replaced, such as `rolling maintenance [replaces weight
 * 5 by "ops@desk"]`. The directors store and sync the reason, so any later run can restore the override. Does no I/O.
 */
import type { OverrideState } from '../../../model/status/agent-state.ts';

export type ReplacedOverride = Pick<OverrideState, 'weight' | 'owner' | 'reason' | 'until'>;

export interface WorkDrainReason {
  /** The reason that the maintenance run or playbook gave. */
  readonly text: string;
  readonly replaced: ReplacedOverride | null;
}

/** Peer sync transmits at most 1,000 characters of a reason. Each quoted text is limited so that the reason fits. */
const MAX_QUOTED_LENGTH = 300;
const QUOTED = String.raw`"(?:[^"\\\x00-\x1f]|\\["\\bfnrt]|\\u[0-9a-f]{4})*"`;
const RECORD = new RegExp(
  String.raw` \[replaces weight (\d{1,10}) by (${QUOTED})(?: until ([\dT:.+-]+Z))?(?: for (${QUOTED}))?\]$`,
);

export function formatWorkDrainReason({ text, replaced }: WorkDrainReason): string {
  if (replaced === null) return text;
  const { weight, owner, reason, until } = replaced;
  const end = until === null ? '' : ` until ${new Date(until).toISOString()}`;
  const why = reason === null ? '' : ` for ${quote(reason)}`;
  return `${text} [replaces weight ${weight} by ${quote(owner)}${end}${why}]`;
}

function quote(text: string): string {
  const quoted = JSON.stringify(text);
  return quoted.length > MAX_QUOTED_LENGTH ? quote(text.slice(0, Math.floor(text.length * 0.9))) : quoted;
}

export function parseWorkDrainReason(reason: string): WorkDrainReason {
  const match = RECORD.exec(reason);
  if (match === null) return { text: reason, replaced: null };
  const [, weight, owner = '""', until, why = 'null'] = match;
  const replaced = {
    weight: Number(weight),
    owner: JSON.parse(owner) as string,
    reason: JSON.parse(why) as string | null,
    until: until === undefined ? null : Date.parse(until),
  };
  return { text: reason.slice(0, match.index), replaced };
}
