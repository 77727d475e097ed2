/**
 * Stores the state of `lvsctl top` and schedules repaints of the screen. A key press causes an immediate repaint, but
 * several updates from directors are combined into one repaint.
 */

import type { DirectorView } from '../../../model/status/director-view.ts';
import {
  type ClusterUpdate,
  getStaleFlags,
  type LiveCluster,
  type Problem,
  recordTraffic,
  toDirectorViews,
  updateCluster,
} from '../data/live-cluster-state.ts';
import { handleKey, refusePastedLines } from './key-bindings.ts';
import { type Effect, isEffect, type Key } from './key-result.ts';
import type { Model } from './screen-model.ts';
import { type Action, reduce } from './ui-state.ts';

/**
 * The delay before updates are drawn on the screen. It is `share` times the time that drawing takes, which limits
 * drawing to about 1/20 of a CPU. `least` and `most` are the bounds of the delay, in milliseconds.
 */
const REPAINT_DELAY = { least: 100, most: 1_000, share: 20 } as const;

/**
 * The interval at which elapsed times on the screen, such as the age of a state, are refreshed. These times are shown
 * in whole seconds.
 */
const AGE_REFRESH_MS = 1_000;

/**
 * The pause between two verifications is this many times the duration of the last one, but at most `most` milliseconds.
 * A small cluster is therefore verified after every update, and a large one takes about 1 % of a CPU.
 */
const VERIFICATION_PAUSE = { share: 100, most: 5_000 } as const;

export type Verifier = (views: readonly DirectorView[]) => readonly Problem[];

export class Store {
  #model: Model;
  readonly #now: () => number;
  readonly #verify: Verifier;
  #verified = { nextMs: Number.NEGATIVE_INFINITY, staleFlags: '' };
  readonly #listeners = new Set<() => void>();
  #hiders = 0;
  #timer: NodeJS.Timeout | undefined;
  #pauseMs: number = REPAINT_DELAY.least;

  constructor(model: Model, now: () => number, verify: Verifier) {
    this.#verify = verify;
    this.#model = model;
    this.#now = now;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly model = (): Model => this.#model;

  /**
   * Applies key presses to the UI state and repaints the screen.
   * @returns the requests that the caller must execute, such as quitting or starting a drain
   */
  press(keys: readonly Key[], pageRows: number, maxScroll?: number): Effect[] {
    const effects: Effect[] = [];
    for (const [index, key] of keys.entries()) {
      const refusal = refusePastedLines(this.#model, keys.slice(index));
      for (const action of refusal) this.#model = { ...this.#model, ui: reduce(this.#model.ui, action) };
      if (refusal.length > 0) break;
      for (const step of handleKey(this.#model, key, pageRows, maxScroll)) {
        if (isEffect(step)) effects.push(step);
        else this.#model = { ...this.#model, ui: reduce(this.#model.ui, step) };
      }
    }
    this.#paint();
    return effects;
  }

  dispatch(action: Action): void {
    this.#model = { ...this.#model, ui: reduce(this.#model.ui, action) };
    this.#paint();
  }

  applyUpdate(update: ClusterUpdate): void {
    this.set({ cluster: updateCluster(this.#model.cluster, update, this.#now()) });
  }

  /** Updates the model and schedules a delayed repaint, so that several updates share one repaint. */
  set(change: Partial<Omit<Model, 'ui'>>): void {
    this.#model = { ...this.#model, ...change };
    this.#timer ??= setTimeout(() => this.#paintUpdates(), this.#pauseMs);
  }

  /**
   * Schedules a repaint if the elapsed times on the screen need a refresh, or if a director's data has become stale.
   * The caller must call this method frequently.
   */
  tick(): void {
    const { cluster, nowMs, ui } = this.#model;
    const now = this.#now();
    const hasChanged = getStaleFlags(cluster, now, ui.everyMs) !== this.#verified.staleFlags;
    if (now - nowMs >= AGE_REFRESH_MS || hasChanged) this.set({});
  }

  /** Whether another program or a prompt has the terminal, so that nothing may be drawn. */
  get isHidden(): boolean {
    return this.#hiders > 0;
  }

  async hideDuring(work: () => Promise<void>): Promise<void> {
    this.#hiders += 1;
    this.#paint();
    try {
      await work();
    } finally {
      this.#hiders -= 1;
      this.#paint();
    }
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#listeners.clear();
  }

  /** A key press does not wait for this work, and does not cancel it. */
  #paintUpdates(): void {
    this.#timer = undefined;
    const { cluster, ui } = this.#model;
    this.#model = { ...this.#model, cluster: recordTraffic(this.#verifyIfDue(cluster), this.#now(), ui.everyMs) };
    this.#paint();
  }

  #verifyIfDue(cluster: LiveCluster): LiveCluster {
    const { everyMs } = this.#model.ui;
    const startMs = this.#now();
    const staleFlags = getStaleFlags(cluster, startMs, everyMs);
    if (startMs < this.#verified.nextMs && staleFlags === this.#verified.staleFlags) return cluster;
    const findings = this.#verify(toDirectorViews(cluster, startMs, everyMs));
    const pauseMs = Math.min(VERIFICATION_PAUSE.most, (this.#now() - startMs) * VERIFICATION_PAUSE.share);
    this.#verified = { nextMs: startMs + pauseMs, staleFlags };
    return { ...cluster, findings };
  }

  #paint(): void {
    const startMs = this.#now();
    this.#model = { ...this.#model, nowMs: startMs };
    for (const listener of this.#listeners) listener();
    const tookMs = this.#now() - startMs;
    this.#pauseMs = Math.min(REPAINT_DELAY.most, Math.max(REPAINT_DELAY.least, tookMs * REPAINT_DELAY.share));
  }
}
