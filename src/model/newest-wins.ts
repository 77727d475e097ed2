/**
 * The merge rule for everything that directors replicate: drains, weights and blocks. For each key the newest record
 * wins, so the order and number of exchanges do not matter. A record that has ended stays in the set for a while, so
 * that a director that was offline cannot restore an older one. Does no I/O.
 */

/** How long a record is kept after its end: 30 days. A director that was offline for longer is probably reinstalled. */
export const TOMBSTONE_TTL_MS = 2_592_000_000;

export interface Replicated {
  /** When the record was made, in epoch ms. */
  readonly since: number;
  /** When it ends, in epoch ms; null for never. A removal has none, or a time in the past. */
  readonly until?: number | null;
}

/**
 * Returns the newest record of each key, in the order in which the keys first occur.
 * @param winsTie - chooses between records of the same age; every release must choose the same one
 */
export function mergeNewest<Entry extends Replicated>(
  records: readonly Entry[],
  wallMs: number,
  getKey: (record: Entry) => string,
  winsTie: (record: Entry, other: Entry) => boolean,
): Entry[] {
  const newest = new Map<string, Entry>();
  for (const record of records) {
    const known = newest.get(getKey(record));
    if (known === undefined || record.since > known.since || (record.since === known.since && winsTie(record, known)))
      newest.set(getKey(record), record);
  }
  return [...newest.values()].filter(
    ({ since, until = since }) => until === null || Math.max(since, until) > wallMs - TOMBSTONE_TTL_MS,
  );
}
