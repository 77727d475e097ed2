/** A configuration on trial: the agent returns to its confirmed configuration unless lvsctl confirms the new one. */
import type { AgentState, UndoneTrial } from './agent-state.ts';

/** A trial ends this long after its last renewal. That leaves 15 s of the promised minute for going back. */
export const TRIAL_MS = 45_000;
export const TRIAL_LIMIT_MS = 60_000;
/** How long `status` and `top` mention an undone trial. The events and the history keep it. */
const MENTION_MS = 3_600_000;

/** Returns the configuration that the agent keeps if it is left alone. */
export function getConfirmedConfig({ config, trial }: AgentState): { generation: number; hash: string } {
  return trial?.confirmed ?? config;
}

export function formatUndoneTrial({ generation, restored, reason }: UndoneTrial): string {
  return `the trial of generation ${generation} was undone, and generation ${restored.generation} was restored: ${reason}`;
}

export function formatRunningTrial({ config, trial }: AgentState): string[] {
  if (trial === undefined) return [];
  const outcome = `unless lvsctl confirms it, the agent returns to generation ${trial.confirmed.generation}`;
  return [`generation ${config.generation} is on trial; ${outcome} within ${TRIAL_LIMIT_MS / 1000} s of lvsctl's end`];
}

export function formatRecentUndo({ at, undoneTrial }: AgentState): string[] {
  if (undoneTrial === undefined || at - undoneTrial.at >= MENTION_MS) return [];
  return [`at ${new Date(undoneTrial.at).toISOString().slice(11, 19)} UTC, ${formatUndoneTrial(undoneTrial)}`];
}
