/**
 * Stores drains and weight overrides on disk, so that they survive a restart of the agent or the machine. A change
 * takes effect even if the disk is full.
 */

import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import {
  hasExpired,
  isSameOverrideTarget,
  type Override,
  type OverrideTarget,
  withOverrides,
  withoutOverrides,
} from '../ipvs/table/weight-override.ts';
import {
  createTombstones,
  mergeOverrides,
  type OverrideSet,
  stampOverrides,
  type Tombstone,
} from '../ipvs/table/weight-override-set.ts';
import type { Journal } from '../runtime/journal.ts';
import { StateFile } from '../runtime/state-file.ts';
import { overridesSchema, removalsSchema } from './override-schema.ts';

export interface OverrideStoreOptions {
  /**
   * Folder of overrides.json and removals.json. Tombstones (markers for removed overrides) are stored separately in
   * removals.json, so that older releases can still read overrides.json.
   */
  readonly folder: string;
  readonly journal: Journal;
  /** Returns the current wall-clock time in epoch ms. */
  readonly wall: () => number;
}

export interface MergeResult {
  readonly added: readonly Override[];
  readonly removed: readonly Override[];
  /**
   * True if the merge changed the stored data. It is also true if the merge only added a tombstone (a marker for a
   * removed override) for an override that this director never had.
   */
  readonly hasChanged: boolean;
}

export class OverrideStore {
  readonly #options: OverrideStoreOptions;
  readonly #overridesFile: StateFile<readonly Override[]>;
  readonly #removalsFile: StateFile<readonly Tombstone[]>;
  #overrideSet: OverrideSet;

  constructor(options: OverrideStoreOptions) {
    this.#options = options;
    const { folder, journal } = options;
    const shared = { journal, entryDepth: 1, readFailedCode: 'override.read_failed' } as const;
    this.#overridesFile = new StateFile({
      ...shared,
      path: `${folder}/overrides.json`,
      name: 'overrides',
      schema: overridesSchema,
      consequence: 'saved drains and weight overrides are missing unless another director has them',
    });
    this.#removalsFile = new StateFile({
      ...shared,
      path: `${folder}/removals.json`,
      name: 'removals',
      schema: removalsSchema,
      consequence: 'drains that were already removed may be synced back from another director',
    });
    const overrides = this.#overridesFile.read() ?? [];
    const removals = this.#removalsFile.read() ?? [];
    // Reconcile the two files when loading them. After a crash between writing one file and the other, they can contain
    // both an override and the marker of its removal (its tombstone).
    this.#overrideSet = mergeOverrides({ overrides, removals }, EMPTY_SET, options.wall());
  }

  get all(): readonly Override[] {
    return this.#overrideSet.overrides;
  }

  /** Why the last change is only in memory, or null if it is on disk. */
  get writeProblem(): string | null {
    return this.#overridesFile.writeProblem ?? this.#removalsFile.writeProblem;
  }

  /** The current overrides, together with the markers of removed overrides (tombstones). */
  get overrideSet(): OverrideSet {
    return this.#overrideSet;
  }

  /** Adds overrides and saves them to disk. */
  add(added: readonly Override[]): void {
    const overrides = withOverrides(this.all, stampOverrides(added, this.#overrideSet));
    this.#save(mergeOverrides(this.#overrideSet, { overrides, removals: [] }, this.#options.wall()));
  }

  /**
   * Removes drains and weight overrides. Saves a removal marker (a tombstone) for each, so that the peers remove it
   * too.
   * @param remoteTargets - further realserver and service pairs that get a marker. A peer may have overrides for them
   * that this director has not received.
   * @returns the removed overrides
   */
  remove(
    realservers: readonly string[],
    services: readonly (string | null)[] | null,
    remoteTargets: readonly OverrideTarget[] = [],
  ): readonly Override[] {
    const kept = withoutOverrides(this.all, realservers, services);
    const removed = this.all.filter((override) => !kept.includes(override));
    const wallMs = this.#options.wall();
    const others = remoteTargets.filter((target) => !removed.some((known) => isSameOverrideTarget(known, target)));
    const removals = createTombstones([...removed, ...others.map((target) => ({ ...target, since: 0 }))], wallMs);
    if (removals.length > 0) this.#save(mergeOverrides(this.#overrideSet, { overrides: [], removals }, wallMs));
    return removed;
  }

  /**
   * Removes expired overrides.
   * @returns the removed overrides
   */
  expire(wallMs: number): readonly Override[] {
    const removed = this.all.filter((override) => hasExpired(override, wallMs));
    if (removed.length > 0) this.#save(mergeOverrides(this.#overrideSet, EMPTY_SET, wallMs));
    return removed;
  }

  /** Merges the override set of a peer. */
  merge(remote: OverrideSet): MergeResult {
    const before = this.all;
    const overrideSet = mergeOverrides(this.#overrideSet, remote, this.#options.wall());
    const added = findMissing(before, overrideSet.overrides);
    const removed = findMissing(overrideSet.overrides, before);
    const hasChanged =
      added.length > 0 ||
      removed.length > 0 ||
      findMissing(this.#overrideSet.removals, overrideSet.removals).length > 0;
    if (hasChanged) this.#save(overrideSet);
    return { added, removed, hasChanged };
  }

  #save(overrideSet: OverrideSet): void {
    if (overrideSet.removals.length > 0 || this.#overrideSet.removals.length > 0)
      this.#removalsFile.write(overrideSet.removals);
    this.#overridesFile.write(overrideSet.overrides);
    this.#overrideSet = overrideSet;
  }
}

const EMPTY_SET: OverrideSet = { overrides: [], removals: [] };

/** Returns the items of `list` that have no identical item in `known`. */
function findMissing<T>(known: readonly T[], list: readonly T[]): T[] {
  const texts = new Set(known.map(toCanonicalJson));
  return list.filter((item) => !texts.has(toCanonicalJson(item)));
}
