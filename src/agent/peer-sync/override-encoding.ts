/**
 * Converts overrides and tombstones (markers for removed overrides) to and from the entries of peer sync datagrams.
 * Does no I/O.
 */
import type { Override } from '../../model/table/weight-override.ts';
import { type OverrideSet, toSyncedOverride } from '../overrides/weight-override-set.ts';
import type { PeerOverrideEntry } from '../wire/peer-message.ts';

/**
 * The size limit for the entries in one datagram. It keeps the datagram within one packet on any network. An entry
 * above the limit is sent alone and gets fragmented.
 */
const MAX_ENTRIES_BYTES = 1_000;

export function toEntries({ overrides, removals }: OverrideSet): PeerOverrideEntry[] {
  const tombstoneFields = { weight: null, owner: '', reason: null, until: null };
  return [...overrides.map(toSyncedOverride), ...removals.map((tombstone) => ({ ...tombstone, ...tombstoneFields }))];
}

export function toOverrideSet(entries: readonly PeerOverrideEntry[]): OverrideSet {
  const isOverride = (entry: PeerOverrideEntry): entry is PeerOverrideEntry & Override => entry.weight !== null;
  return {
    overrides: entries.filter(isOverride),
    removals: entries
      .filter((entry) => !isOverride(entry))
      .map(({ realserver, service, since }) => ({ realserver, service, since })),
  };
}

/** Splits the entries into batches that each fit in one datagram, preserving their order. */
export function batchEntries<Entry>(entries: readonly Entry[], countBytes: (entry: Entry) => number): Entry[][] {
  const batches: Entry[][] = [];
  let freeBytes = 0;
  for (const entry of entries) {
    const bytes = countBytes(entry);
    if (bytes > freeBytes) {
      batches.push([]);
      freeBytes = MAX_ENTRIES_BYTES;
    }
    batches.at(-1)?.push(entry);
    freeBytes -= bytes;
  }
  return batches;
}
