/** Formats the priority arithmetic of a simulated election for error messages. */
import { clampPriority, OWNER_PRIORITY } from '../vrrp-priority.ts';
import type { Election } from './election-simulation.ts';
import type { Tracker } from './tracker-rules.ts';

/**
 * The maximum number of tracker weights that a message lists individually. With more trackers, the message shows only
 * the sum of their weights.
 */
const MAX_LISTED_TERMS = 4;

export class PriorityFormatter {
  readonly #election: Election;
  readonly #bonus: number;
  readonly #instanceSuffix: string;

  /**
   * Creates a formatter for one simulated election.
   * @param member - the sync group member that the message is about; null for an instance that is not in a sync group
   */
  constructor(election: Election, bonus: number, member: string | null) {
    this.#election = election;
    this.#bonus = bonus;
    this.#instanceSuffix = member === null ? '' : ` in instance ${member}`;
  }

  /** Formats the director that would take over and its priority, such as `lb2's priority of 100`. */
  get challenger(): string {
    const { challenger, member } = this.#election;
    return `${challenger.director}'s priority of ${clampPriority((challenger.priorities[member] ?? 0) + this.#bonus)}${this.#instanceSuffix}`;
  }

  /** Formats the effect of failed trackers: `when script x fails on lb1, its priority is 110 − 20 = 90`. */
  formatFailure(trackers: readonly Tracker[]): string {
    const { master, member } = this.#election;
    const base = master.priorities[member] ?? 0;
    const events =
      trackers.length > MAX_LISTED_TERMS
        ? 'every tracker fails'
        : trackers.map(({ label, failureVerb }) => `${label} ${failureVerb}`).join(' and ');
    const losses = trackers.map(({ weight }) => Math.abs(weight));
    const loss = losses.reduce((sum, amount) => sum + amount, 0);
    const terms = losses.length > MAX_LISTED_TERMS ? ` − ${loss}` : losses.map((amount) => ` − ${amount}`).join('');
    const result = base === OWNER_PRIORITY ? String(base) : formatClamped(base + this.#bonus - loss);
    return `when ${events} on ${master.director}, its priority is ${this.#formatHealthyPriority(base)}${terms} = ${result}`;
  }

  /** Formats a text that explains that both directors have the same priority, because priorities are limited to 254. */
  get tie(): string {
    const { master, challenger, member } = this.#election;
    const [masterText, challengerText] = [master, challenger].map(({ director, priorities }) => {
      const base = priorities[member] ?? 0;
      return `${director} has priority ${base} + ${this.#bonus} = ${formatClamped(base + this.#bonus)}`;
    });
    return `while all trackers are up, ${masterText} and ${challengerText}${this.#instanceSuffix}, so neither is preferred`;
  }

  /** Formats the priority that a director has while all its trackers are up. */
  #formatHealthyPriority(base: number): string {
    const sum = base + this.#bonus;
    return base === OWNER_PRIORITY || sum === clampPriority(sum)
      ? String(Math.min(sum, OWNER_PRIORITY))
      : `${base} + ${this.#bonus}`;
  }
}

function formatClamped(sum: number): string {
  const effective = clampPriority(sum);
  const limit = sum < effective ? ` (raised to ${effective})` : ` (limited to ${effective})`;
  return sum === effective ? String(sum) : `${sum}`.replace('-', '−') + limit;
}
