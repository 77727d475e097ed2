/**
 * What a maintenance run says when it drains: by it the next run, `status` and `undrain` know what one that died has left
 * drained. Two runs never work at the same time, since each holds the cluster's lock. Pure.
 */
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';

const MARK = 'lvsctl maintain: ';
/** The agents take 200. */
const LONGEST = 200;

export function markedReason(what: string): string {
  const [line = ''] = what.trim().split('\n');
  const whole = `${MARK}${line}`;
  return whole.length > LONGEST ? `${whole.slice(0, LONGEST - 1)}…` : whole;
}

function isMarked({ reason, weight }: OverrideState): boolean {
  return weight === 0 && (reason?.startsWith(MARK) ?? false);
}

export interface Drains {
  /** null: all services; else their names. Empty: none. */
  readonly ours: readonly string[] | null;
  /** What somebody else has drained it for. */
  readonly others: readonly OverrideState[];
}

/** What holds for one realserver, of all that any director knows. */
export function drainsOf(states: readonly AgentState[], realserver: string): Drains {
  const told = states.flatMap(({ overrides }) => overrides.filter((one) => one.realserver === realserver));
  const services = told.filter(isMarked).map(({ service }) => service);
  const ours = services.includes(null) ? null : [...new Set(services.filter((one) => one !== null))];
  return { ours, others: told.filter((one) => !isMarked(one)) };
}

/** Realservers that a maintenance has drained, and what it says; each once. */
export function markedDrains(states: readonly AgentState[]): OverrideState[] {
  const marked = states.flatMap(({ overrides }) => overrides.filter(isMarked));
  return [...new Map(marked.map((one) => [one.realserver, one])).values()];
}
