/**
 * Stores the state of `lvsctl top` and schedules repaints of the screen. A key press causes an immediate repaint, but
 * several updates from directors are combined into one repaint.
 */
import { type ClusterUpdate, getStaleAge, updateCluster } from '../data/live-cluster-state.ts';
import { type Effect, handleKey, type Key } from './key-bindings.ts';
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

export class Store {
  #model: Model;
  readonly #now: () => number;
  readonly #listeners = new Set<() => void>();
  #timer: NodeJS.Timeout | undefined;
  #pauseMs: number = REPAINT_DELAY.least;

  constructor(model: Model, now: () => number) {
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
    for (const key of keys) {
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
    this.#timer ??= setTimeout(() => this.#paint(), this.#pauseMs);
  }

  /**
   * Schedules a repaint if the elapsed times on the screen need a refresh, or if a director's data has become stale.
   * The caller must call this method frequently.
   */
  tick(): void {
    const { cluster, nowMs, ui } = this.#model;
    const now = this.#now();
    const getStaleFlags = (at: number) =>
      cluster.directors.map((director) => getStaleAge(director, at, ui.everyMs) !== null).join();
    if (now - nowMs >= AGE_REFRESH_MS || getStaleFlags(now) !== getStaleFlags(nowMs)) this.set({});
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#listeners.clear();
  }

  #paint(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const startMs = this.#now();
    this.#model = { ...this.#model, nowMs: startMs };
    for (const listener of this.#listeners) listener();
    const tookMs = this.#now() - startMs;
    this.#pauseMs = Math.min(REPAINT_DELAY.most, Math.max(REPAINT_DELAY.least, tookMs * REPAINT_DELAY.share));
  }
}

function isEffect(step: Action | Effect): step is Effect {
  return ['quit', 'interrupt', 'suspend', 'refresh', 'execute'].includes(step.type);
}
