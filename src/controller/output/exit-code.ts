/** The exit codes of all commands, and their precedence when hosts have different outcomes. */

export const EXIT = {
  success: 0,
  unexpected: 1,
  /** A host failed during `lvsctl apply` or `lvsctl play`, or `lvsctl plan` found differences. */
  failed: 2,
  /** A safety check stopped the command. */
  policy: 3,
  /** Some hosts were unreachable, but none failed. */
  unreachable: 4,
  /** Invalid input or usage. */
  badInput: 5,
  /** Another lvsctl process holds the cluster lock. */
  lockHeld: 6,
  /** lvsctl rejected a host key, or a host rejected the login. */
  accessDenied: 7,
  interrupted: 130,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

/**
 * The result of a command, or of its work on one host. It is more specific than the exit code: `failed` and
 * `differences` both give exit code 2, but rank differently when several results are combined.
 */
export type Outcome =
  | 'done'
  | 'differences'
  | 'unreachable'
  | 'failed'
  | 'policy'
  | 'input'
  | 'locked'
  | 'refused'
  | 'unexpected'
  | 'interrupted';

/** The outcomes and their exit codes, from lowest to highest precedence. */
const RANKS: readonly (readonly [Outcome, ExitCode])[] = [
  ['done', EXIT.success],
  ['differences', EXIT.failed],
  ['unreachable', EXIT.unreachable],
  ['failed', EXIT.failed],
  ['policy', EXIT.policy],
  ['input', EXIT.badInput],
  ['locked', EXIT.lockHeld],
  ['refused', EXIT.accessDenied],
  ['unexpected', EXIT.unexpected],
  ['interrupted', EXIT.interrupted],
];

const CODES: ReadonlyMap<Outcome, ExitCode> = new Map(RANKS);
const RANK: ReadonlyMap<Outcome, number> = new Map(RANKS.map(([outcome], rank) => [outcome, rank]));

/**
 * Returns the exit code for the most serious of the given outcomes. From most to least serious: interrupted (130),
 * unexpected error (1), access denied (7), cluster locked (6), invalid input (5), stopped by a safety check (3), failed
 * (2), unreachable (4), differences found (2), success (0).
 */
export function toExitCode(outcomes: Iterable<Outcome>): ExitCode {
  let worst: Outcome = 'done';
  for (const outcome of outcomes) {
    if (compareOutcomes(outcome, worst) > 0) worst = outcome;
  }
  return CODES.get(worst) ?? EXIT.unexpected;
}

/** Sorts from the least serious outcome to the most serious one. */
export function compareOutcomes(a: Outcome, b: Outcome): number {
  return (RANK.get(a) ?? 0) - (RANK.get(b) ?? 0);
}

export function exitCodeToOutcome(code: ExitCode): Outcome {
  if (code === EXIT.failed) return 'failed';
  return RANKS.find(([, other]) => other === code)?.[0] ?? 'unexpected';
}

/** Converts the final status of `lvsctl apply`, `lvsctl destroy` or a migration to an outcome. */
export function getRunOutcome(ended: 'done' | 'failed' | 'stopped'): Outcome {
  return ended === 'stopped' ? 'interrupted' : ended;
}
