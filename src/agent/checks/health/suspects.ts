/**
 * Decides which realservers are suspect: they are still up, but get no new connections while the retries of a check
 * decide. A wrong suspicion costs little, so one probe is enough to start or end it. Does no I/O.
 */

/**
 * Why a check casts doubt on a realserver, with the strongest reason first.
 * - `failed`: the latest probe has failed.
 * - `late`: the running probe is far later than usual.
 * - `slow`: the latest probe was late, but has passed. That makes no suspect, but can show an overload.
 */
const DOUBTS = ['failed', 'late', 'slow'] as const;
export type Doubt = (typeof DOUBTS)[number];

/** Longer than one retransmission on a LAN (200 ms on Linux), and shorter than that of a SYN (1 s). */
const MIN_LATE_MS = 400;
const LATE_FACTOR = 4;
/** The share of one probe in the usual duration, as for the round-trip time of TCP (RFC 6298). */
const SMOOTHING = 1 / 8;

export function updateUsualMs(usualMs: number | undefined, tookMs: number): number {
  return usualMs === undefined ? tookMs : usualMs + (tookMs - usualMs) * SMOOTHING;
}

/** Returns the time after which a running probe is late. */
export function getLateMs(usualMs: number): number {
  return Math.max(MIN_LATE_MS, LATE_FACTOR * usualMs);
}

export function combineDoubts(doubts: readonly (Doubt | undefined)[]): Doubt | undefined {
  return DOUBTS.find((doubt) => doubts.includes(doubt));
}

/**
 * Returns the names of at most half of the serving realservers. If more are late or slow, or if all fail, the cause is
 * probably an overload or the director, and moving their connections to the rest would only do harm.
 */
export function chooseSuspects(serving: readonly { readonly name: string; readonly doubt?: Doubt }[]): string[] {
  const limit = Math.floor(serving.length / 2);
  const doubtful = serving.filter(({ doubt }) => doubt !== undefined);
  const failed = doubtful.filter(({ doubt }) => doubt === 'failed');
  if (failed.length === serving.length) return [];
  return (doubtful.length <= limit ? doubtful : failed.slice(0, limit)).flatMap(({ name, doubt }) =>
    doubt === 'slow' ? [] : name,
  );
}
