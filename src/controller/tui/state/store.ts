/** Holds the model between what comes from outside and what is painted. Keys are painted at once, news when there is time. */
import { ageOf, clusterAfter, type News } from '../data/live-cluster.ts';
import { type Key, stepsFor, type Wish } from './key-bindings.ts';
import type { Model } from './model.ts';
import { type Action, reduce } from './ui-state.ts';

/** A big cluster is painted less often, so that painting news never takes more than a twentieth of a processor. */
const NEWS_PAUSE = { least: 100, most: 1_000, share: 20 } as const;

/** Ages are shown in seconds. */
const AGEING_MS = 1_000;

export class Store {
  #model: Model;
  readonly #now: () => number;
  readonly #listeners = new Set<() => void>();
  #timer: NodeJS.Timeout | undefined;
  #pauseMs: number = NEWS_PAUSE.least;

  constructor(model: Model, now: () => number) {
    this.#model = model;
    this.#now = now;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly model = (): Model => this.#model;

  /** @returns what is left to the outside */
  press(keys: readonly Key[], pageRows: number, mostScrolled?: number): Wish[] {
    const wishes: Wish[] = [];
    for (const key of keys) {
      for (const step of stepsFor(this.#model, key, pageRows, mostScrolled)) {
        if (isWish(step)) wishes.push(step);
        else this.#model = { ...this.#model, ui: reduce(this.#model.ui, step) };
      }
    }
    this.#paint();
    return wishes;
  }

  act(action: Action): void {
    this.#model = { ...this.#model, ui: reduce(this.#model.ui, action) };
    this.#paint();
  }

  hear(news: News): void {
    this.set({ cluster: clusterAfter(this.#model.cluster, news, this.#now()) });
  }

  /** Painted soon, with whatever else has come by then. */
  set(change: Partial<Omit<Model, 'ui'>>): void {
    this.#model = { ...this.#model, ...change };
    this.#timer ??= setTimeout(() => this.#paint(), this.#pauseMs);
  }

  /** To be called often: ages grow also when nothing is heard, and who has fallen silent is seen at once. */
  tick(): void {
    const { cluster, nowMs, ui } = this.#model;
    const now = this.#now();
    const isLate = (at: number) => cluster.directors.map((one) => ageOf(one, at, ui.everyMs) !== null).join();
    if (now - nowMs >= AGEING_MS || isLate(now) !== isLate(nowMs)) this.set({});
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#listeners.clear();
  }

  #paint(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const begun = this.#now();
    this.#model = { ...this.#model, nowMs: begun };
    for (const listener of this.#listeners) listener();
    const tookMs = this.#now() - begun;
    this.#pauseMs = Math.min(NEWS_PAUSE.most, Math.max(NEWS_PAUSE.least, tookMs * NEWS_PAUSE.share));
  }
}

function isWish(step: Action | Wish): step is Wish {
  return ['quit', 'interrupt', 'suspend', 'refresh', 'carry-out'].includes(step.type);
}
