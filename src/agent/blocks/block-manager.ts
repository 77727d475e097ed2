/** Manages the blocked clients: validates, stores, logs and enforces blocks, and ends them when their time is up. */

import { findBlockLimitProblem, findBlockObjections } from '../../model/config/block-policy.ts';
import { type ClientNetwork, formatClientNetwork } from '../../model/config/client-network.ts';
import type { Config } from '../../model/config/config.ts';
import type { BlocksState } from '../../model/status/block-state.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { SyncEndpoint } from '../kernel/local-sync-daemon.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import type { BlockRecord } from '../wire/block.ts';
import { BlockEnforcer, type BlockEnforcerOptions } from './block-enforcer.ts';
import { buildBlockRules } from './block-rules.ts';
import { isActive, REMOVED } from './block-set.ts';
import { BlockStore } from './block-store.ts';
import { ConnectionSweeper, type ConnectionSweeperOptions } from './connection-sweeper.ts';

/** How often old records of ended blocks are dropped. */
const PRUNE_INTERVAL_MS = 60_000;
/** A change of more blocks than this is logged as one event, so that it does not displace all other events. */
const MAX_EVENTS_PER_CHANGE = 10;

export interface BlockManagerOptions extends Runtime, BlockEnforcerOptions, ConnectionSweeperOptions {
  readonly stateFolder: string;
  /** Called when the blocks change, so that they can be sent to the peers. */
  readonly onChange: () => void;
}

export interface BlockRequest extends Pick<BlockRecord, 'owner' | 'reason' | 'until'> {
  readonly networks: readonly ClientNetwork[];
  readonly isForced: boolean;
}

export class BlockManager {
  readonly #options: BlockManagerOptions;
  readonly #store: BlockStore;
  readonly #enforcer: BlockEnforcer;
  readonly #sweeper: ConnectionSweeper;
  #config: Config | null = null;
  #syncEndpoint: SyncEndpoint | undefined;
  /** The blocks that are in effect, by network. */
  #active: ReadonlyMap<string, BlockRecord>;
  #pruneMs = 0;

  constructor(options: BlockManagerOptions) {
    this.#options = options;
    this.#store = new BlockStore(options, options.stateFolder);
    this.#enforcer = new BlockEnforcer(options);
    this.#sweeper = new ConnectionSweeper(options);
    this.#active = this.#findActive();
  }

  get records(): readonly BlockRecord[] {
    return this.#store.records;
  }

  get digest(): string {
    return this.#store.digest;
  }

  /** True while changed rules are being installed. A starting director waits for them before it becomes MASTER. */
  get isPending(): boolean {
    return this.#enforcer.isPending;
  }

  get state(): BlocksState {
    const { error, installed } = this.#enforcer;
    const entries = [...this.#active.values()];
    return { entries, inSync: installed !== null, error, writeError: this.#store.writeProblem };
  }

  get alarms(): string[] {
    const { error } = this.#enforcer;
    return error === null ? [] : [`the firewall rules do not match the blocks: ${error}`];
  }

  /** Adapts the rules to the services of a configuration, and resolves when the attempt has ended. */
  async configure(stored: StoredConfig | null): Promise<void> {
    this.#config = stored?.config ?? null;
    this.#syncEndpoint = stored === null ? undefined : findSyncEndpoint(stored.config, stored.self);
    this.#sweeper.schedule();
    this.#updateRules();
    if (this.isPending) await this.#enforcer.reconcile();
  }

  /**
   * Blocks networks, and resolves when the rules are in the kernel. A block replaces that of the same network, but
   * keeps its reason if the request has none.
   * @throws HttpError
   */
  async add({ networks, owner, reason, until, isForced }: BlockRequest): Promise<void> {
    const objections = findBlockObjections(this.#config, networks).filter(
      ({ isForceable }) => !(isForced && isForceable),
    );
    if (objections.length > 0) {
      const hint = objections.every(({ isForceable }) => isForceable) ? ' (use --force to block anyway)' : '';
      throw new HttpError('unsafe_block', `${objections.map(({ message }) => message).join('; ')}${hint}`);
    }
    if (until !== null && until <= this.#options.clock.wall())
      throw new HttpError('invalid_request', 'the end of the block is already in the past on this director');
    const texts = networks.map(formatClientNetwork);
    const limitProblem = findBlockLimitProblem([...this.#active.keys()], texts);
    if (limitProblem !== null) throw new HttpError('too_many_blocks', limitProblem);
    await this.#change(
      texts.map((network) => ({ network, owner, reason: reason ?? this.#active.get(network)?.reason ?? null, until })),
    );
  }

  /**
   * Removes blocks. A removal is recorded even for an unknown block, because a peer that is offline may have it.
   * @returns the number of blocks that were in effect
   * @throws HttpError
   */
  async remove(networks: readonly ClientNetwork[], owner: string): Promise<number> {
    const texts = [...new Set(networks.map(formatClientNetwork))];
    const { length } = texts.filter((network) => this.#active.has(network));
    await this.#change(texts.map((network) => ({ network, owner, reason: null, until: REMOVED })));
    return length;
  }

  mergeFromPeer(records: readonly BlockRecord[], from: string): void {
    if (!this.#store.merge(records)) return;
    this.#refresh(`, synced from ${from}`);
    this.#options.onChange();
  }

  /** Ends the expired blocks and checks the rules when that is due. Call this about once a second. */
  tick(): void {
    const { clock } = this.#options;
    const wallMs = clock.wall();
    if (this.#active.values().some((record) => !isActive(record, wallMs))) this.#refresh('');
    if (clock.now() >= this.#pruneMs) {
      this.#pruneMs = clock.now() + PRUNE_INTERVAL_MS;
      this.#store.merge([]);
    }
    this.#enforcer.reconcileIfDue();
    const { installed } = this.#enforcer;
    if (installed !== null) void this.#sweeper.sweepIfDue(installed, this.#syncEndpoint);
  }

  /** Restores the rules if another program has deleted them. */
  checkRules(): void {
    this.#enforcer.onDeletion();
  }

  stop(): Promise<void> {
    return this.#enforcer.stop();
  }

  async #change(changes: readonly Omit<BlockRecord, 'since'>[]): Promise<void> {
    this.#store.replace(changes);
    this.#refresh('');
    this.#options.onChange();
    await this.#enforcer.reconcile();
    const { error } = this.#enforcer;
    if (error !== null)
      throw new HttpError('firewall_failed', `${error}; the change is stored, and the agent keeps trying to apply it`);
  }

  #findActive(): ReadonlyMap<string, BlockRecord> {
    const wallMs = this.#options.clock.wall();
    return new Map(this.records.filter((record) => isActive(record, wallMs)).map((record) => [record.network, record]));
  }

  #updateRules(): void {
    this.#enforcer.setRules(buildBlockRules(this.#config, [...this.#active.keys()]));
  }

  /** Brings the active blocks and the rules up to date with the store and the clock, and logs the differences. */
  #refresh(origin: string): void {
    const before = this.#active;
    this.#active = this.#findActive();
    this.#updateRules();
    const added = [...this.#active.values()].filter((record) => !isSameBlock(record, before.get(record.network)));
    const ended = this.records.filter(({ network }) => before.has(network) && !this.#active.has(network));
    const [removed, expired] = [ended.filter(isRemoval), ended.filter((record) => !isRemoval(record))];
    if (added.length > 0) this.#sweeper.schedule();
    this.#log('override.block_set', added, (record) => `is blocked${describeTerms(record)}${origin}`);
    this.#log('override.block_removed', removed, ({ owner }) => `is no longer blocked (${owner})${origin}`);
    this.#log('override.block_expired', expired, () => 'is no longer blocked, because the block has expired');
  }

  #log(code: EventCode, records: readonly BlockRecord[], describe: (record: BlockRecord) => string): void {
    const isSummary = records.length > MAX_EVENTS_PER_CHANGE;
    const others = isSummary ? `; ${records.length - 1} more blocks changed in the same way` : '';
    for (const record of isSummary ? records.slice(0, 1) : records) {
      const { network } = record;
      this.#options.journal.log('notice', code, `${network} ${describe(record)}${others}`, { network });
    }
  }
}

function isRemoval({ until }: BlockRecord): boolean {
  return until === REMOVED;
}

/** `since` is ignored, because each director stamps the same request with its own time. */
function isSameBlock({ owner, reason, until }: BlockRecord, other: BlockRecord | undefined): boolean {
  return other?.owner === owner && other.reason === reason && other.until === until;
}

function describeTerms({ owner, reason, until }: BlockRecord): string {
  const end = until === null ? '' : ` until ${new Date(until).toISOString()}`;
  return `${end} (${owner}${reason === null ? '' : `: ${reason}`})`;
}
