/** Sends one request to all directors and polls their states. A director that fails is recorded and left out. */
import type { AgentState } from '../../model/status/agent-state.ts';
import type { DirectorAgent } from './director-agent.ts';
import { HostError, type HostFailure, toHostFailure } from './host-failure.ts';
import { type PollClock, pollUntil } from './poll-clock.ts';

/** After this silence, a director counts as failed. An agent restarts much faster. */
const AGENT_TIMEOUT_MS = 30_000;

/** The agent updates the kernel before it responds, so its state shows a change or an error within this time. */
const CONFIRMATION_TIMEOUT_MS = 5_000;
const CONFIRMATION_POLL_MS = 250;

/** Returns when a change that lasts `forMs` ends, by the directors' clocks. The controller's clock may be wrong. */
export function computeEndTime(states: readonly AgentState[], forMs: number | null): number | null {
  return forMs === null ? null : Math.round(Math.max(...states.map(({ at }) => at)) + forMs);
}

/** A director that rejected the request or stopped responding later. */
export interface DirectorFailure extends HostFailure {
  /** An acknowledged request stays in effect despite the failure. */
  readonly knows: boolean;
  /** Set if the director's agent is too old for the request, so that repeating the request would not help. */
  readonly isUnsupported?: boolean;
}

/** Tracks the directors that have not failed, and the latest state of each. */
export class DirectorBroadcast {
  readonly failures: DirectorFailure[] = [];
  readonly #agents: Map<string, DirectorAgent>;
  readonly #time: PollClock;
  readonly #states = new Map<string, AgentState>();
  readonly #unresponsive = new Map<string, { readonly sinceMs: number; readonly error: unknown }>();

  constructor(directors: ReadonlyMap<string, DirectorAgent>, time: PollClock) {
    this.#agents = new Map(directors);
    this.#time = time;
  }

  /** Returns the states from the last poll, in topology order. */
  states(): AgentState[] {
    return [...this.#agents.keys()].flatMap((director) => this.#states.get(director) ?? []);
  }

  /** A warning for each director that has applied the request but could not save it. */
  get warnings(): string[] {
    return this.states().flatMap(({ director, overridesWriteError: cause }) =>
      cause === undefined
        ? []
        : `${director} cannot save its drains (${cause}). The change is in effect, but only in memory. Free disk space on ${director} before its agent restarts; the agent then saves the change`,
    );
  }

  /** Describes each director that missed the last poll. */
  get unresponsive(): string[] {
    return [...this.#unresponsive].map(([director, { error }]) => toHostFailure(director, error).message);
  }

  /** Whether every director that has not failed responded to the last poll. */
  get isComplete(): boolean {
    return this.#unresponsive.size === 0;
  }

  get isEmpty(): boolean {
    return this.#agents.size === 0;
  }

  /**
   * Sends the requests to all directors in parallel, then polls their states. A director whose request fails is no
   * longer contacted.
   * @param recipients - the only directors that get the requests
   */
  async send(path: string, bodies: readonly object[], recipients?: readonly string[]): Promise<void> {
    await Promise.all(
      [...this.#agents]
        .filter(([director]) => recipients?.includes(director) ?? true)
        .map(async ([director, agent]) => {
          try {
            for (const body of bodies) await agent.post(path, body);
          } catch (error) {
            this.#drop(director, error, false);
          }
        }),
    );
    await this.poll();
  }

  async poll(): Promise<void> {
    await Promise.all(
      [...this.#agents].map(async ([director, agent]) => {
        try {
          this.#states.set(director, await agent.state('quick'));
          this.#unresponsive.delete(director);
        } catch (error) {
          this.#states.delete(director);
          this.#handlePollError(director, error);
        }
      }),
    );
  }

  /** Reads the directors again until `isDone` or the timeout. */
  async pollUntil(intervalMs: number, timeoutMs: number, isDone: () => boolean): Promise<void> {
    await pollUntil({
      time: this.#time,
      intervalMs,
      timeoutMs,
      isDone,
      read: (isFirst) => (isFirst ? undefined : this.poll()),
    });
  }

  /**
   * Polls until the state of every director shows a change. Records a failure for each director that still has a
   * problem, or does not respond, when the time is up.
   * @param findProblem - returns what is missing from a state, or null
   * @returns the states that show the change
   */
  async confirm(findProblem: (state: AgentState) => string | null): Promise<AgentState[]> {
    await this.pollUntil(
      CONFIRMATION_POLL_MS,
      CONFIRMATION_TIMEOUT_MS,
      () => this.isComplete && this.states().every((state) => findProblem(state) === null),
    );
    for (const director of this.#agents.keys()) {
      const state = this.#states.get(director);
      const problem =
        state === undefined ? 'the agent stopped responding before it acknowledged the change' : findProblem(state);
      if (problem !== null) this.fail(director, new HostError(director, problem));
    }
    return this.states().filter((state) => findProblem(state) === null);
  }

  /** Records a failure for each director that missed the last poll. */
  dropUnresponsive(): void {
    for (const [director, { error }] of this.#unresponsive) this.#drop(director, error, true);
  }

  /** Records that a director has failed. Several failures of one director are merged into one entry. */
  fail(director: string, error: unknown, knows = true): void {
    const failure = toHostFailure(director, error);
    const index = this.failures.findIndex(({ host }) => host === director);
    const before = this.failures[index];
    if (before === undefined) this.failures.push({ ...failure, knows });
    else {
      const hints = [...new Set([...before.hints, ...failure.hints])];
      this.failures[index] = {
        ...failure,
        message: `${before.message}; ${failure.message}`,
        hints,
        knows: before.knows,
      };
    }
  }

  #drop(director: string, error: unknown, knows: boolean): void {
    this.#agents.delete(director);
    this.#states.delete(director);
    this.#unresponsive.delete(director);
    this.fail(director, error, knows);
  }

  /** An agent's error is tolerated for a while, because it may be restarting. A broken connection is not. */
  #handlePollError(director: string, error: unknown): void {
    const nowMs = this.#time.now();
    const sinceMs = this.#unresponsive.get(director)?.sinceMs ?? nowMs;
    this.#unresponsive.set(director, { sinceMs, error });
    if (!(error instanceof HostError) || nowMs - sinceMs >= AGENT_TIMEOUT_MS) this.#drop(director, error, true);
  }
}
