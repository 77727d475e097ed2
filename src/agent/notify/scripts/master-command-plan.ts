/** Decides when a MASTER repeats its notify commands, and when it runs `confirm`. Does no I/O. */
import type { NotifyConfig } from '../../../model/config/schema/notify.ts';

const FIRST_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 60_000;
/** In a split brain, each MASTER takes the address back from the other one. This limits how often. */
export const MAX_REPAIRS = 5;
export const REPAIR_WINDOW_MS = 600_000;

/** What has happened since this director became MASTER. Times are monotonic. */
export interface MasterHistory {
  /** The retries since all commands last succeeded. */
  retries: number;
  /** When `master` has succeeded after an answer no. */
  repairsMs: readonly number[];
  /** When another director's command last could have taken the address. */
  unsureSinceMs: number;
  /** Whether `confirm` has run since the commands last succeeded. */
  hasAsked: boolean;
}

export interface NextStep {
  readonly action: 'retry' | 'confirm';
  readonly delayMs: number;
}

export function planNextStep(
  { retries = 0, confirm }: NotifyConfig,
  history: MasterHistory,
  hasFailed: boolean,
  nowMs: number,
): NextStep | undefined {
  if (hasFailed && history.retries < retries) return { action: 'retry', delayMs: backOff(history.retries) };
  if (confirm === undefined) return undefined;
  // A provider needs a moment to show a change. Later, the pause doubles, because the old MASTER's call can land late.
  const delayMs = history.hasAsked
    ? Math.max(FIRST_PAUSE_MS, nowMs - history.unsureSinceMs)
    : backOff(listRecentRepairs(history, nowMs).length);
  return { action: 'confirm', delayMs: Math.min(delayMs, confirm.intervalMs) };
}

function backOff(attempts: number): number {
  return Math.min(FIRST_PAUSE_MS * 2 ** attempts, MAX_PAUSE_MS);
}

export function listRecentRepairs({ repairsMs }: MasterHistory, nowMs: number): number[] {
  return repairsMs.filter((atMs) => nowMs - atMs < REPAIR_WINDOW_MS);
}

/** Returns the command whose work `confirm` tests. Many imported topologies have only `any`. */
export function getConfirmedCommand({ master }: NotifyConfig): 'master' | 'any' {
  return master === null ? 'any' : 'master';
}
