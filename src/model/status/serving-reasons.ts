/** Says in one sentence why each director serves its VIPs or does not, and what would change that. */
import { listFirst } from '../repeated-lines.ts';
import type { AgentState } from './agent-state.ts';

/** Returns undefined for an agent before release 0.31.0. */
export function explainServing({ director, decisions }: AgentState, name: string): string | undefined {
  const decision = decisions?.find(({ names }) => names.includes(name));
  return decision && `${director} ${decision.reason}`;
}

/** Puts the cause and what would change it on separate lines, so that a narrow terminal shows both. */
export function splitReason(sentence: string): string[] {
  return sentence.replace('; ', ';\n  ').split('\n');
}

/** A large cluster has the same reason for hundreds of instances. */
const MAX_NAMES = 3;

export function listServingReasons(states: readonly AgentState[]): string[] {
  return states.flatMap(({ director, decisions = [] }) =>
    decisions.map(({ names, reason }) => `${listFirst(names, MAX_NAMES)}: ${director} ${reason}`),
  );
}
