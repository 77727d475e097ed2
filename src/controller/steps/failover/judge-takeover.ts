/** Judges the notify commands of a new MASTER against those of the old one. Does no I/O. */

import type { AgentState, TrackerState } from '../../../model/status/agent-state.ts';
import {
  describeDenial,
  describeLateEnd,
  describeProgress,
  describeUnknownAnswer,
  isInProgress,
  listCommandsOf,
  listMasterFailures,
} from '../../../model/status/notify-commands.ts';
import type { NotifyState } from '../../../model/status/notify-state.ts';
import { formatTrackerAlarm, listOwnedTrackers } from '../../../model/status/vrrp-tracker-status.ts';

export interface TakeoverVerdict {
  /** Why the role must return. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/** @returns what the new MASTER's commands are still doing, or undefined once they have a result */
export function findPendingCommand(state: AgentState, instances: readonly string[]): string | undefined {
  const pending = listCommandsOf(state, instances).find((own) => own.role !== 'MASTER' || isInProgress(own));
  return pending && (describeProgress(pending, state.at) ?? `the commands of ${pending.name} have not started`);
}

/** @param before - the state of the old MASTER before the hand-over */
export function judgeCommands(before: AgentState, after: AgentState, instances: readonly string[]): TakeoverVerdict {
  const verdicts = listCommandsOf(after, instances).map((own) => {
    const old = listCommandsOf(before, instances).find(({ kind, name }) => kind === own.kind && name === own.name);
    return judgeSubject(own, old, before.director, after.at);
  });
  return {
    problems: verdicts.flatMap(({ problems }) => problems),
    warnings: verdicts.flatMap(({ warnings }) => warnings),
  };
}

function judgeSubject(own: NotifyState, old: NotifyState | undefined, from: string, nowMs: number): TakeoverVerdict {
  const denial = describeDenial(own);
  const notes = [describeUnknownAnswer(own), describeLateEnd(own), describeProgress(own, nowMs)];
  const warnings = notes.filter((note) => note !== undefined);
  // If the address is not on the old MASTER either, a return helps no client. The final verification fails.
  if (old?.confirmation?.answer === 'no') return { problems: [], warnings: [...listMasterFailures(own), ...warnings] };
  // With `confirm`, a harmless failure is cleared by a yes. One that remains may be an outage of the provider.
  const isUnconfirmed = (own.confirmation?.answer ?? 'yes') !== 'yes';
  const isShared = (name: string): boolean =>
    !isUnconfirmed && (old?.failures ?? []).some(({ command }) => command === name);
  const list = (shared: boolean): string[] =>
    listMasterFailures({ ...own, failures: own.failures.filter(({ command }) => isShared(command) === shared) });
  return {
    problems: [...list(false), ...(denial === undefined ? [] : [denial])],
    warnings: [...list(true).map((text) => `${text}; it failed on ${from} too`), ...warnings],
  };
}

/** Lists the scripts and processes that were up on the old MASTER, and are down on the new one. */
export function listLostTrackers(before: AgentState, after: AgentState, instances: readonly string[]): string[] {
  const list = (state: AgentState): TrackerState[] =>
    listOwnedTrackers(state).flatMap(({ tracker, instance }) => (instances.includes(instance ?? '') ? tracker : []));
  const wasUp = ({ kind, name }: TrackerState): boolean =>
    (kind === 'script' || kind === 'process') &&
    list(before).some((old) => old.kind === kind && old.name === name && !old.isDown);
  return [...new Set(list(after).filter(wasUp).flatMap(formatTrackerAlarm))];
}
