/**
 * The back-off for a fault that follows the role, such as an overload. A director that has lost the role because of a
 * fault rests: no peer hands over to it. One step-down does not show such a fault, so the first rest is short.
 */

/** The rest after a first step-down, and the pause after one in which no peer has taken over. */
export const SHORT_REST_MS = 10_000;
/** The rest after the second step-down. Each later one is twice as long as the one before. */
const LONG_REST_MS = 300_000;
const MAX_REST_MS = 6 * 3_600_000;
/** During a lasting fault, a director steps down again after its own rest and its peer's, so this must be above 2. */
const FORGET_AFTER_RESTS = 4;
/** A fault that begins this soon after the previous MASTER has stepped down counts as the second one. */
const INHERITED_MS = 60_000;

export interface Rest {
  /** When the director last stepped down or guessed. */
  readonly atMs: number;
  readonly isNew: boolean;
  readonly isGuess: boolean;
  /** The number of earlier rests before which the role has moved. */
  readonly earlier: number;
  /** False until another director has taken over. */
  readonly hasMoved: boolean;
  /** When a peer last asked to be replaced, or this director last had a fault that began soon after that. */
  readonly peerLeftMs: number;
}

const NEVER = Number.NEGATIVE_INFINITY;
const NO_REST: Rest = { atMs: NEVER, isNew: false, isGuess: false, earlier: 0, hasMoved: false, peerLeftMs: NEVER };

/** `hasGuessed`: it has replaced a MASTER that only seemed to be cut off. */
type Events = Readonly<Record<'isLeaving' | 'isFailing' | 'hasLeft' | 'isPeerLeaving' | 'hasGuessed', boolean>>;

export function updateRest(last: Rest = NO_REST, nowMs: number, events: Events): Rest {
  const isInherited = events.isFailing && nowMs - last.peerLeftMs < INHERITED_MS;
  const peerLeftMs = events.isPeerLeaving || isInherited ? nowMs : last.peerLeftMs;
  if (!(events.isLeaving || events.hasGuessed) || nowMs - last.atMs < SHORT_REST_MS)
    return { ...last, isNew: false, hasMoved: last.hasMoved || events.hasLeft, peerLeftMs };
  const isRepeated = nowMs - last.atMs < FORGET_AFTER_RESTS * getLongRestMs(last);
  const earlier = Math.max(isRepeated ? last.earlier + Number(last.hasMoved) : 0, Number(isInherited));
  return { atMs: nowMs, isNew: true, isGuess: !events.isLeaving, earlier, hasMoved: false, peerLeftMs };
}

export function isResting(rest: Rest, nowMs: number): boolean {
  return nowMs - rest.atMs < (rest.hasMoved && rest.earlier > 0 ? getLongRestMs(rest) : SHORT_REST_MS);
}

function getLongRestMs({ earlier }: Rest): number {
  return Math.min(LONG_REST_MS * 2 ** Math.max(0, earlier - 1), MAX_REST_MS);
}
