/** The sums of a duel as an error shows them. */
import { clampPriority, OWNER_PRIORITY } from '../vrrp-priority.ts';
import type { Election } from './election-simulation.ts';
import type { Tracker } from './tracker-rules.ts';

/** Terms that are written out. */
const MAX_LISTED_TERMS = 4;

export class PriorityFormatter {
  readonly #election: Election;
  readonly #bonus: number;
  readonly #instanceSuffix: string;

  /** @param member - the instance that is spoken of; null where there is only one */
  constructor(election: Election, bonus: number, member: string | null) {
    this.#election = election;
    this.#bonus = bonus;
    this.#instanceSuffix = member === null ? '' : ` in ${member}`;
  }

  /** `lb2 with 100` */
  get challenger(): string {
    const { rival, member } = this.#election;
    return `${rival.director} with ${clampPriority((rival.bases[member] ?? 0) + this.#bonus)}${this.#instanceSuffix}`;
  }

  /** `when script nginx fails on lb1: 110 − 20 = 90` */
  formatFailure(trackers: readonly Tracker[]): string {
    const { keeper, member } = this.#election;
    const base = keeper.bases[member] ?? 0;
    const events =
      trackers.length > MAX_LISTED_TERMS
        ? 'all that is tracked fails'
        : trackers.map(({ what, fails }) => `${what} ${fails}`).join(' and ');
    const losses = trackers.map(({ weight }) => Math.abs(weight));
    const loss = losses.reduce((sum, item) => sum + item, 0);
    const terms = losses.length > MAX_LISTED_TERMS ? ` − ${loss}` : losses.map((item) => ` − ${item}`).join('');
    const result = base === OWNER_PRIORITY ? String(base) : formatClamped(base + this.#bonus - loss);
    return `when ${events} on ${keeper.director}: ${this.#formatHealthyPriority(base)}${terms} = ${result}`;
  }

  /** `with all well lb1 has 200 + 100 = 300, at most 254, and lb2 …` */
  get tie(): string {
    const { keeper, rival, member } = this.#election;
    const [one, other] = [keeper, rival].map(({ director, bases }) => {
      const base = bases[member] ?? 0;
      return `${director} has ${base} + ${this.#bonus} = ${formatClamped(base + this.#bonus)}`;
    });
    return `with all well ${one}, and ${other}${this.#instanceSuffix}: neither is preferred`;
  }

  /** With all well. */
  #formatHealthyPriority(base: number): string {
    const sum = base + this.#bonus;
    return base === OWNER_PRIORITY || sum === clampPriority(sum)
      ? String(Math.min(sum, OWNER_PRIORITY))
      : `${base} + ${this.#bonus}`;
  }
}

function formatClamped(sum: number): string {
  const effective = clampPriority(sum);
  const limit = sum < effective ? `, at least ${effective}` : `, at most ${effective}`;
  return sum === effective ? String(sum) : `${sum}`.replace('-', '−') + limit;
}
