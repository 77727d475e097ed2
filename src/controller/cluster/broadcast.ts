/** Directors that are told the same at once, and asked for their states until it has come true; whoever fails is left behind. */
import type { AgentState } from '../../model/status/agent-state.ts';
import type { DirectorAgent } from './director-agent.ts';
import type { PollClock } from './failover/failover.ts';
import { HostError, type HostFailure, toHostFailure } from './failure.ts';

/** An agent that restarts is back long before. */
const AGENT_TIMEOUT_MS = 30_000;

/** A director that did not do as told, or could not be asked to the end. */
export interface DirectorFailure extends HostFailure {
  /** It has been told, and keeps that. */
  readonly knows: boolean;
}

/** Those that take part, and what each said last. */
export class DirectorBroadcast {
  readonly failures: DirectorFailure[] = [];
  readonly #agents: Map<string, DirectorAgent>;
  readonly #time: PollClock;
  readonly #states = new Map<string, AgentState>();
  readonly #unresponsiveSince = new Map<string, number>();

  constructor(directors: ReadonlyMap<string, DirectorAgent>, time: PollClock) {
    this.#agents = new Map(directors);
    this.#time = time;
  }

  /** Of those that answered at the last look, in the order of the topology, whoever was first. */
  states(): AgentState[] {
    return [...this.#agents.keys()].flatMap((director) => this.#states.get(director) ?? []);
  }

  get unresponsive(): string[] {
    return [...this.#unresponsiveSince.keys()];
  }

  /** Every director that takes part has answered. */
  get isComplete(): boolean {
    return this.#unresponsiveSince.size === 0;
  }

  /** None takes part any more. */
  get isEmpty(): boolean {
    return this.#agents.size === 0;
  }

  /** All at once. Whoever refuses takes part no longer. */
  async send(path: string, bodies: readonly object[]): Promise<void> {
    await Promise.all(
      [...this.#agents].map(async ([director, agent]) => {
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
          this.#states.set(director, await agent.state());
          this.#unresponsiveSince.delete(director);
        } catch (error) {
          this.#states.delete(director);
          this.#handlePollError(director, error);
        }
      }),
    );
  }

  /** What fails again is one failure, with all that there is to say of it. */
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
    this.#unresponsiveSince.delete(director);
    this.fail(director, error, knows);
  }

  /** An agent may restart; a connection that broke stays broken. */
  #handlePollError(director: string, error: unknown): void {
    const nowMs = this.#time.now();
    const since = this.#unresponsiveSince.get(director) ?? nowMs;
    this.#unresponsiveSince.set(director, since);
    if (!(error instanceof HostError) || nowMs - since >= AGENT_TIMEOUT_MS) this.#drop(director, error, true);
  }
}
