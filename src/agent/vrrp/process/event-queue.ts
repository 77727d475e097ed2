/** Collects the events for the VRRP state machine, so that those that arrive together are handled as one batch. */
import type { RouterEvent } from '../protocol/router-state.ts';

export interface EventQueueOptions {
  /** Runs the callback after all pending kernel input has been read. */
  readonly afterInput: (fn: () => void) => void;
  /** If this raises new events, they wait until it has returned. */
  readonly onEvents: (events: readonly RouterEvent[]) => void;
  /** Called after the last batch, even if `onEvents` has thrown. */
  readonly onEmpty: () => void;
}

export class EventQueue {
  readonly #options: EventQueueOptions;
  #events: RouterEvent[] = [];
  #isFlushing = false;
  #isStopped = false;

  constructor(options: EventQueueOptions) {
    this.#options = options;
  }

  /** Handles the event now, after the queued ones. */
  dispatch(event: RouterEvent): void {
    this.#events.push(event);
    this.flush();
  }

  /** Handles the event together with the others that have already arrived. */
  dispatchAfterInput(event: RouterEvent): void {
    if (this.#events.push(event) === 1) this.#options.afterInput(() => this.flush());
  }

  flush(): void {
    if (this.#isStopped || this.#isFlushing || this.#events.length === 0) return;
    this.#isFlushing = true;
    try {
      while (this.#events.length > 0) this.#options.onEvents(this.#events.splice(0));
    } finally {
      this.#isFlushing = false;
      this.#events = [];
      this.#options.onEmpty();
    }
  }

  /** Ignores all further events. */
  stop(): void {
    this.#isStopped = true;
  }
}
