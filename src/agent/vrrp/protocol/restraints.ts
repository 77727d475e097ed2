/**
 * Restraints keep a director that has been away from displacing the one that serves the clients (an extension to the
 * RFC). The supervisor sets them. Unlike a hold, a restraint never delays the takeover from a dead MASTER. Does no I/O.
 *
 * - An *unproven* instance may be cut off from the network. If it becomes MASTER because no advertisement arrives, it
 * advertises a low priority. It still serves, but a MASTER with a normal priority wins the next election.
 * - A *quiet* MASTER has no clients while it may have a rival. It advertises half of its priority.
 * - A *failing* MASTER cannot serve while it may have a rival. It advertises 3, or 2 if unproven, or 1 if quiet.
 * - A *non-preempting* instance accepts a MASTER with a lower priority, and a *preempting* one does not.
 */
import type { EventOf, Instance, Restraints, Step } from './instance-state.ts';
import { masterDownMs } from './timer-intervals.ts';

/** The priorities from `prefer` are 10 apart, so two unproven MASTERs keep their order. */
const LOW_PRIORITY_DIVISOR = 10;
export const QUIET_PRIORITY_DIVISOR = 2;
const FLAGS = ['isUnproven', 'isQuiet', 'isFailing', 'isNonPreempting', 'isPreempting'] as const;

/**
 * How long a MASTER with a lowered priority waits between an advertisement and its announcement. If the network has just
 * returned, the other MASTER answers in that time, before any client is drawn away from it.
 */
export const ANSWER_WAIT_MS = 100;

/** A sign of contact counts after this many advertisement intervals, in which another MASTER would have advertised. */
export const GRACE_INTERVALS = 3;

export function getAdvertisedPriority({ priority, lowersPriority, restraint }: Instance): number {
  if (priority === 255) return priority;
  if (restraint?.isFailing) return Math.min(priority, restraint.isQuiet ? 1 : restraint.isUnproven ? 2 : 3);
  const divisor = lowersPriority ? LOW_PRIORITY_DIVISOR : restraint?.isQuiet ? QUIET_PRIORITY_DIVISOR : 1;
  return Math.max(1, Math.floor(priority / divisor));
}

/** Returns the event that gives an instance its restraint, or undefined if it already has it. */
export function findRestraintChange(instance: Instance, restraints: Restraints = {}): EventOf<'restrain'> | undefined {
  const { name } = instance.setup;
  const restraint = Object.hasOwn(restraints, name) ? restraints[name] : undefined;
  const isSame = FLAGS.every((flag) => restraint?.[flag] === instance.restraint?.[flag]);
  return isSame ? undefined : { type: 'restrain', restraint: restraint ?? {} };
}

export function onRestrain(before: Instance, { restraint }: EventOf<'restrain'>): Step {
  const { lowersPriority, ...rest } = before;
  // A slow supervisor may connect only after the instance has become MASTER.
  const isLate = !before.restraint?.isUnproven && before.state === 'MASTER' && before.advertsReceived === 0;
  const instance: Instance = {
    ...rest,
    restraint,
    ...(restraint.isUnproven && (lowersPriority || isLate) && { lowersPriority: true }),
  };
  const stopsPreempting = restraint.isNonPreempting || (before.restraint?.isPreempting && !restraint.isPreempting);
  return { instance: stopsPreempting ? cancelPreemption(instance) : instance, effects: [] };
}

/** An instance that preempts has not restarted its timer at the last advertisement, so this does it afterwards. */
function cancelPreemption(instance: Instance): Instance {
  const { state, setup, priority, masterAdvertMs, masterDownAtMs, heardAtMs, relay } = instance;
  if (state !== 'BACKUP' || heardAtMs === null || masterDownAtMs === null || relay?.handsOver) return instance;
  const dueMs = Math.max(masterDownAtMs, heardAtMs + masterDownMs(setup.version, priority, masterAdvertMs));
  return { ...instance, masterDownAtMs: dueMs, relay: null };
}

/** Decides whether an instance that is about to become MASTER advertises a low priority. */
export function choosePriorityForTakeover(before: Instance, nowMs: number): Instance {
  const { lowersPriority: _, ...instance } = before;
  return instance.restraint?.isUnproven && mayDisplaceUnheardMaster(instance, nowMs)
    ? { ...instance, lowersPriority: true }
    : instance;
}

function mayDisplaceUnheardMaster(instance: Instance, nowMs: number): boolean {
  const { setup, priority, masterPriority, masterAdvertMs, heardAtMs, sinceMs, relay } = instance;
  if (relay !== null) return false;
  if (heardAtMs === null || heardAtMs < sinceMs) return true;
  // With preemption, a low priority after a real crash would make a third director take the role.
  return nowMs - heardAtMs >= 3 * masterAdvertMs && !setup.preempt && (masterPriority ?? 0) <= priority;
}
