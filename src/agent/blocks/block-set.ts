/** The set of blocks that directors replicate to each other. Does no I/O. */
import { MAX_BLOCKS } from '../../model/config/block-policy.ts';
import { mergeNewest } from '../../model/newest-wins.ts';
import type { BlockRecord } from '../wire/block.ts';

/** The value of `until` for a removed block. It is in the past on every director, however their clocks differ. */
export const REMOVED = 0;

const MAX_ENDED_RECORDS = 2 * MAX_BLOCKS;

export function isActive({ until }: BlockRecord, wallMs: number): boolean {
  return until === null || until > wallMs;
}

/** Returns the newest record of each network, newest first. Records that ended long ago are left out. */
export function mergeBlocks(records: readonly BlockRecord[], wallMs: number): BlockRecord[] {
  const winsTie = (record: BlockRecord, other: BlockRecord): boolean => compareNewestFirst(record, other) < 0;
  const all = mergeNewest(records, wallMs, ({ network }) => network, winsTie).sort(compareNewestFirst);
  // A removal is kept in preference to an expired block, because the block also expires on a director that is offline.
  const ended = all
    .filter((record) => !isActive(record, wallMs))
    .toSorted((a, b) => Number(b.until === REMOVED) - Number(a.until === REMOVED));
  const kept = new Set(ended.slice(0, MAX_ENDED_RECORDS));
  return all.filter((record) => isActive(record, wallMs) || kept.has(record));
}

/** Serializes the fields that peer sync transmits. Directors that are in sync produce the same text. */
export function serializeBlock({ network, owner, reason, since, until }: BlockRecord): string {
  return JSON.stringify({ network, owner, reason, since, until });
}

/** Between records of the same age, a removal wins, and otherwise every director chooses the same one. */
function compareNewestFirst(a: BlockRecord, b: BlockRecord): number {
  return (
    b.since - a.since ||
    Number(b.until === REMOVED) - Number(a.until === REMOVED) ||
    (serializeBlock(a) < serializeBlock(b) ? -1 : 1)
  );
}
