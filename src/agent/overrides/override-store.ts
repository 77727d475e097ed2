/**
 * Stores drains and manual weights on disk, so that they survive a restart of the agent or the machine. A change
 * takes effect even if the disk is full.
 */

import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import {
  buildNameTable,
  findRenames,
  type NamedServices,
  NO_RENAMES,
  type Renames,
  updateNameTable,
} from '../../model/config/renames.ts';
import { getShiftedGroup } from '../../model/table/shares.ts';
import {
  hasExpired,
  isSameOverrideTarget,
  type Override,
  type OverrideTarget,
  withOverrides,
  withoutOverrides,
} from '../../model/table/weight-override.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { addNaming, type Naming, renameEntry, renameOverrides } from './name-history.ts';
import { nameOverride } from './override-report.ts';
import { namesSchema, overridesSchema, removalsSchema, type StoredNames } from './override-schema.ts';
import {
  createTombstones,
  mergeOverrides,
  type OverrideSet,
  stampOverrides,
  type Tombstone,
  toStoredOverrides,
} from './weight-override-set.ts';

export interface OverrideStoreOptions extends Runtime {
  /** Folder of the files. Tombstones have their own file, so that release 0.1.0 can still read overrides.json. */
  readonly folder: string;
}

export interface MergeResult {
  readonly added: readonly Override[];
  readonly removed: readonly Override[];
  /** True if the stored data has changed, even if only by a tombstone for an override that this director never had. */
  readonly hasChanged: boolean;
}

export class OverrideStore {
  readonly #options: OverrideStoreOptions;
  readonly #overridesFile: StateFile<readonly Override[]>;
  readonly #removalsFile: StateFile<readonly Tombstone[]>;
  readonly #namesFile: StateFile<StoredNames>;
  #overrideSet: OverrideSet;
  #names: StoredNames;
  /** The renames between the current names and those of other configurations, computed when first needed. */
  readonly #renames = new Map<Naming, { readonly outgoing: Renames; readonly incoming: Renames }>();
  #named: NamedServices | null = null;

  constructor(options: OverrideStoreOptions) {
    this.#options = options;
    const { folder } = options;
    const shared = { entryDepth: 1, readFailedCode: 'override.read_failed' } as const;
    this.#overridesFile = new StateFile(options, {
      ...shared,
      path: `${folder}/overrides.json`,
      name: 'overrides',
      schema: overridesSchema,
      consequence: 'saved drains and manual weights are missing unless another director has them',
    });
    this.#removalsFile = new StateFile(options, {
      ...shared,
      path: `${folder}/removals.json`,
      name: 'removals',
      schema: removalsSchema,
      consequence: 'drains that were already removed may be synced back from another director',
    });
    this.#namesFile = new StateFile(options, {
      ...shared,
      path: `${folder}/names.json`,
      name: 'names',
      schema: namesSchema,
      entryDepth: 2,
      consequence: 'drains may not follow a realserver or service that was just renamed',
    });
    const saved = { overrides: this.#overridesFile.read() ?? [], removals: this.#removalsFile.read() ?? [] };
    this.#names = this.#namesFile.read() ?? { history: [] };
    // Reconcile the two files when loading them. After a crash between writing one file and the other, they can contain
    // both an override and the marker of its removal (its tombstone).
    this.#overrideSet = mergeOverrides(this.#names.pending ?? saved, EMPTY_SET, options.clock.wall());
    if (this.#names.pending !== undefined) this.#save(this.#overrideSet);
  }

  get all(): readonly Override[] {
    return this.#overrideSet.overrides;
  }

  /** Why the last change is only in memory, or null if it is on disk. */
  get writeProblem(): string | null {
    return this.#overridesFile.writeProblem ?? this.#removalsFile.writeProblem;
  }

  get overrideSet(): OverrideSet {
    return this.#overrideSet;
  }

  /**
   * Switches to the names of a configuration. The overrides of a renamed realserver or service get the new name. Call
   * this in the same tick in which the IPVS table switches to the configuration, so that no drain is ever missing.
   * @returns the renames since the previous configuration
   */
  configure({ hash, config }: Pick<StoredConfig, 'hash' | 'config'>): Renames {
    const [previous] = this.#names.history;
    this.#named = updateNameTable(this.#named, config.services);
    const { table } = this.#named;
    const history = addNaming(this.#names.history, hash, table);
    if (history === this.#names.history) return NO_RENAMES;
    const renames = findRenames(previous ?? table, table);
    const returning = this.#names.displaced?.hashes.includes(hash) ? this.#names.displaced.overrides : [];
    const overrides = this.all.filter((override) => renameEntry(override, renames) === null);
    const displaced = overrides.length === 0 ? undefined : { hashes: previous?.hashes ?? [], overrides };
    const kept = renameOverrides(this.#overrideSet, renames);
    const renamed =
      returning.length === 0
        ? kept
        : mergeOverrides(kept, { overrides: returning, removals: [] }, this.#options.clock.wall());
    this.#logRenames(renames);
    this.#renames.clear();
    if (renamed === this.#overrideSet) this.#saveNames({ ...this.#names, history, displaced });
    else {
      this.#names = { ...this.#names, history, displaced, pending: renamed };
      this.#save(renamed);
    }
    return renames;
  }

  /**
   * Adds a configuration to the name history, and declares that the stored overrides use its names. Does nothing if the
   * history already has the configuration. It is missing if it was run by a release that does not write names.json.
   */
  adoptNames({ hash, config }: Pick<StoredConfig, 'hash' | 'config'>): void {
    if (this.knownConfigs.includes(hash)) return;
    this.#renames.clear();
    this.#saveNames({ ...this.#names, history: addNaming(this.#names.history, hash, buildNameTable(config.services)) });
  }

  /** The hashes of the configurations to and from whose names the store can translate overrides. */
  get knownConfigs(): string[] {
    return this.#names.history.flatMap(({ hashes }) => hashes);
  }

  /** Returns the override set with the names of a configuration, or with the current names if it is unknown. */
  getOverrideSetFor(configHash: string): OverrideSet {
    const renames = this.#getRenames(configHash);
    return renames === undefined ? this.#overrideSet : renameOverrides(this.#overrideSet, renames.outgoing);
  }

  add(added: readonly Override[]): void {
    const overrides = withOverrides(this.all, stampOverrides(added, this.#overrideSet));
    this.#save(mergeOverrides(this.#overrideSet, { overrides, removals: [] }, this.#options.clock.wall()));
  }

  /**
   * Removes drains and manual weights. Saves a tombstone for each, so that the peers remove it too.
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
    const wallMs = this.#options.clock.wall();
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

  /**
   * Merges the override set of a peer.
   * @param configHash - the configuration whose names `remote` uses; by default the current one
   */
  merge(remote: OverrideSet, configHash = ''): MergeResult {
    const before = this.all;
    const renames = this.#getRenames(configHash);
    const renamed = renames === undefined ? remote : renameOverrides(remote, renames.incoming);
    const overrideSet = mergeOverrides(this.#overrideSet, renamed, this.#options.clock.wall());
    const added = findMissing(before, overrideSet.overrides);
    const removed = findMissing(overrideSet.overrides, before);
    const hasChanged =
      added.length > 0 ||
      removed.length > 0 ||
      findMissing(this.#overrideSet.removals, overrideSet.removals).length > 0;
    if (hasChanged) this.#save(overrideSet);
    return { added, removed, hasChanged };
  }

  #getRenames(configHash: string): { readonly outgoing: Renames; readonly incoming: Renames } | undefined {
    const [current] = this.#names.history;
    const other = this.#names.history.find(({ hashes }) => hashes.includes(configHash));
    if (current === undefined || other === undefined || other === current) return undefined;
    const renames = this.#renames.get(other) ?? {
      outgoing: findRenames(current, other),
      incoming: findRenames(other, current),
    };
    this.#renames.set(other, renames);
    return renames;
  }

  #logRenames(renames: Renames): void {
    const describe = (own: Override): string =>
      `${getShiftedGroup(own) ?? own.realserver}${own.service === null ? '' : ` in ${own.service}`}`;
    for (const override of this.all) {
      const renamed = renameEntry(override, renames);
      if (renamed === override) continue;
      const subject = nameOverride(override);
      const fields = { realserver: (renamed ?? override).realserver };
      const [code, outcome] =
        renamed === null
          ? (['override.removed', 'was removed, because that name now has another address'] as const)
          : (['override.renamed', `now applies to ${describe(renamed)}, which has the same address`] as const);
      this.#options.journal.log('notice', code, `${subject} ${outcome}`, fields);
    }
  }

  #save(overrideSet: OverrideSet): void {
    const isRenaming = this.#names.pending !== undefined;
    const stored = toStoredOverrides(overrideSet);
    if (isRenaming) this.#saveNames({ ...this.#names, pending: stored });
    if (isRenaming || overrideSet.removals.length > 0 || this.#overrideSet.removals.length > 0)
      this.#removalsFile.write(stored.removals);
    this.#overridesFile.write(stored.overrides);
    this.#overrideSet = overrideSet;
    if (isRenaming && this.writeProblem === null) this.#saveNames({ ...this.#names, pending: undefined });
  }

  #saveNames(names: StoredNames): void {
    this.#names = names;
    this.#namesFile.write(names);
  }
}

const EMPTY_SET: OverrideSet = { overrides: [], removals: [] };

/** Returns the items of `list` that have no identical item in `known`. */
function findMissing<T>(known: readonly T[], list: readonly T[]): T[] {
  const texts = new Set(known.map((item) => toCanonicalJson(item)));
  return list.filter((item) => !texts.has(toCanonicalJson(item)));
}
