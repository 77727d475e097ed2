/** Decides when the load is read and the history grows, and passes each new sample on to `GET /v1/history`. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { compactState } from '../../../model/status/compact-state.ts';
import { SAMPLE_INTERVAL_MS, sumDrops } from '../../../model/status/director-load.ts';
import type { HistorySample } from '../../../model/status/load-state.ts';
import type { StoredConfig } from '../../config/config-schema.ts';
import type { AgentView } from '../../decisions/agent-view.ts';
import { isSilent } from '../../peer-sync/peer-state.ts';
import type { Components } from '../components.ts';
import { isHidden } from '../report/ipvs-table-report.ts';
import type { SupervisorSystem } from '../system.ts';
import { HistoryStore } from './history-store.ts';

/** A snapshot follows an event after this time, so that it shows the consequences too. */
const AFTER_EVENT_MS = 1_000;
/** Events can make the snapshots at most this many times more frequent. */
const MAX_SPEED_UP = 4;

export class HistoryRecorder {
  readonly store: HistoryStore;
  readonly #system: SupervisorSystem;
  readonly #components: Components;
  readonly #readState: () => AgentState;
  readonly #subscribers = new Set<(sample: HistorySample) => void>();
  #sampleDueMs = 0;
  #snapshotAt: number;
  #eventDueMs: number | undefined;

  constructor(system: SupervisorSystem, components: Components, readState: () => AgentState) {
    this.#system = system;
    this.#components = components;
    this.#readState = readState;
    this.#snapshotAt = system.clock.wall();
    this.store = new HistoryStore(system, `${system.stateFolder}/last-hour.json`);
  }

  start(): void {
    const { journal, clock } = this.#system;
    this.store.load();
    journal.subscribe(({ level }) => {
      if (level !== 'info') this.#eventDueMs ??= clock.now() + AFTER_EVENT_MS;
    });
  }

  stop(): void {
    try {
      this.store.save();
    } catch (error) {
      const message = `cannot save the last hour for top: ${(error as Error).message}`;
      this.#system.journal.log('warning', 'agent.history_lost', message);
    }
  }

  /** @returns a function that ends the subscription */
  subscribe(subscriber: (sample: HistorySample) => void): () => void {
    this.#subscribers.add(subscriber);
    return () => this.#subscribers.delete(subscriber);
  }

  /** Call this after each reconciliation. */
  update(): void {
    const { view, activeConfig } = this.#components;
    const { stored, nowMs, wallMs } = view;
    if (stored === null || activeConfig.isChanging) return;
    if (nowMs >= this.#sampleDueMs) {
      this.#sampleDueMs = nowMs + SAMPLE_INTERVAL_MS;
      this.#addSample(stored);
    }
    const isAfterEvent = nowMs >= (this.#eventDueMs ?? Number.POSITIVE_INFINITY);
    const { snapshotIntervalMs } = this.store;
    // The regular snapshots follow the wall clock, so that those of all directors show the same moments.
    const isRegular = Math.floor(wallMs / snapshotIntervalMs) !== Math.floor(this.#snapshotAt / snapshotIntervalMs);
    const isRested = Math.abs(wallMs - this.#snapshotAt) >= snapshotIntervalMs / MAX_SPEED_UP;
    if (!isRegular && !(isAfterEvent && isRested)) return;
    this.#snapshotAt = wallMs;
    if (isAfterEvent) this.#eventDueMs = undefined;
    const state = this.#readState();
    this.store.addSnapshot(state.at, JSON.stringify(compactState(state)));
  }

  #addSample(stored: StoredConfig): void {
    const { view, loadMonitor } = this.#components;
    const { config, self } = stored;
    const { entries, ...traffic } = sumTable(stored, view);
    const dips = config.directors.find(({ name }) => name === self)?.dips ?? [];
    loadMonitor.read([...new Set(dips.map((dip) => dip.interface))], entries);
    const { load } = loadMonitor;
    const { all, startedMs } = view.peers;
    const masters = view.vrrp.instances.filter(({ state }) => state === 'MASTER').length;
    const sample: HistorySample = {
      at: view.wallMs,
      ...traffic,
      cpu: load?.cpu?.busiestCore ?? null,
      drops: load ? sumDrops(load) : null,
      held: config.bgp || masters === 0 ? 0 : masters / config.instances.length,
      silentPeers: all.filter((peer) => isSilent(peer, startedMs ?? view.nowMs, view.nowMs)).length,
    };
    this.store.addSample(sample);
    for (const subscriber of this.#subscribers) subscriber(sample);
  }
}

function sumTable({ config }: StoredConfig, { table }: AgentView): Record<'entries' | 'connections' | 'bytes', number> {
  let [entries, connections, bytes] = [0, 0, 0];
  for (const entry of table.entries) {
    const isShown = !isHidden(config, entry);
    for (const { active, inactive, persistent, rates } of entry.destinations) {
      entries += active + inactive + persistent;
      if (rates === undefined || !isShown) continue;
      connections += rates.connections;
      bytes += rates.inBytes + rates.outBytes;
    }
  }
  return { entries, connections, bytes };
}
