/** Decides when to copy the connection table of one peer, and keeps the result. */
import type { ResyncState } from '../../model/status/agent-state.ts';
import { formatResync, RESYNC_LIMIT_MS, type ResyncProgress } from '../../model/status/resync.ts';
import type { Clock } from '../kernel/clock.ts';
import { CONTACT_TIMEOUT_MS, isInContact, type Peer } from '../peer-sync/peer-state.ts';
import type { Journal } from '../runtime/journal.ts';

const NO_PROGRESS: ResyncProgress = { passes: 0, listed: 0, size: 0, copied: 0, unknown: 0 };
/** One failure is no alarm, because the peer's agent may be restarting. */
const FAILURES_FOR_ALARM = 2;
const RETRY_MS = { first: 500, max: 30_000 } as const;

export interface Attempt {
  /** Set until the first resync of this agent has ended. */
  readonly hasStarted: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: ResyncProgress) => void;
}

export interface PeerResyncOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  /** Whether this director is ready for the entries. A due resync is pending as soon as it is. */
  readonly canLoad: () => boolean;
  /** @throws Error */
  readonly copy: (peer: Peer, attempt: Attempt) => Promise<void>;
  readonly onEnd: () => void;
}

export class PeerResync {
  readonly #options: PeerResyncOptions;
  readonly #createdMs: number;
  #peer: Peer;
  #isDue = true;
  #running: AbortController | null = null;
  #outcome: 'complete' | 'incomplete' | null = null;
  #failures = 0;
  #problem: string | null = null;
  /** A retry waits for a peer sync message from this time or later, which shows that the peer's agent runs. */
  #retryAtMs = 0;
  /** Whether the running attempt has reached the peer and the sync daemon. */
  #isConnected = false;
  #last: Pick<ResyncState, 'startedAt' | 'durationMs'> & ResyncProgress = {
    ...NO_PROGRESS,
    startedAt: null,
    durationMs: 0,
  };

  constructor(peer: Peer, options: PeerResyncOptions) {
    this.#peer = peer;
    this.#options = options;
    this.#createdMs = options.clock.now();
  }

  get state(): ResyncState {
    return { director: this.#peer.director, ...this.#classify(), ...this.#last };
  }

  /** Asks for another resync. One that is running ends first, or it might never reach the end of a large table. */
  request(): void {
    this.#isDue = true;
    this.#retryAtMs = 0;
  }

  /** Ends a running resync. It starts again at the next update. */
  interrupt(): void {
    this.#running?.abort('interrupted');
  }

  update(peer: Peer): void {
    const [before, after] = [this.#peer.lastMessage, peer.lastMessage];
    if (before !== null && after !== null && after.atMs - before.atMs >= CONTACT_TIMEOUT_MS) this.request();
    this.#peer = peer;
    const isTime = this.#isDue && this.#running === null && (after?.atMs ?? 0) >= this.#retryAtMs;
    if (isTime && this.#findObstacle() === null) void this.#run();
  }

  #classify(): Pick<ResyncState, 'state' | 'problem'> {
    const hasFailed = this.#failures >= FAILURES_FOR_ALARM;
    if (this.#running !== null && (this.#isConnected || !hasFailed)) return { state: 'running', problem: null };
    if (this.#running === null && !this.#isDue && this.#outcome !== null)
      return { state: this.#outcome, problem: null };
    const obstacle = this.#findObstacle();
    if (obstacle === null)
      return hasFailed ? { state: 'failed', problem: this.#problem } : { state: 'pending', problem: null };
    const isStarting = this.#peer.lastMessage === null || !this.#options.canLoad();
    return isStarting && this.#options.clock.now() - this.#createdMs < CONTACT_TIMEOUT_MS
      ? { state: 'pending', problem: null }
      : { state: 'unavailable', problem: obstacle };
  }

  #findObstacle(): string | null {
    if (!isInContact(this.#peer, this.#options.clock.now())) return 'no peer sync messages arrive from its agent';
    if (!this.#peer.lastMessage?.offersResync) return 'its agent is older than 0.14.0, or cannot open its TCP port';
    return this.#options.canLoad() ? null : 'the sync daemon or the VRRP process of this director is not running';
  }

  async #run(): Promise<void> {
    const { clock, copy, onEnd } = this.#options;
    const [controller, startMs, startedAt] = [new AbortController(), clock.now(), clock.wall()];
    const { signal } = controller;
    const cancelLimit = clock.setTimer(startMs + RESYNC_LIMIT_MS, () => controller.abort('time limit'));
    const onProgress = (progress: ResyncProgress): void => {
      this.#isConnected = progress !== NO_PROGRESS;
      this.#last = { ...progress, startedAt, durationMs: Math.round(clock.now() - startMs) };
    };
    this.#running = controller;
    this.#isDue = false;
    onProgress(NO_PROGRESS);
    try {
      await copy(this.#peer, { hasStarted: this.#outcome === null, signal, onProgress });
      this.#finish('complete');
    } catch (error) {
      if (signal.reason === 'time limit') this.#finish('incomplete');
      else if (signal.aborted) this.request();
      else this.#fail((error as Error).message);
    }
    cancelLimit();
    this.#running = null;
    onEnd();
  }

  #finish(outcome: 'complete' | 'incomplete'): void {
    const { director } = this.#peer;
    const isNews = outcome === 'incomplete' || this.#last.copied > 0 || this.#failures >= FAILURES_FOR_ALARM;
    this.#outcome = outcome;
    this.#failures = 0;
    if (!isNews) return;
    const message = formatResync({ director, state: outcome, problem: null, ...this.#last });
    if (outcome === 'complete') this.#options.journal.log('info', 'ipvs.resync_completed', message, { director });
    else this.#options.journal.log('warning', 'ipvs.resync_failed', message, { director });
  }

  #fail(problem: string): void {
    const { clock, journal } = this.#options;
    const { director } = this.#peer;
    this.#isDue = true;
    this.#problem = problem;
    this.#retryAtMs = clock.now() + Math.min(RETRY_MS.max, RETRY_MS.first * 2 ** this.#failures);
    if (++this.#failures === FAILURES_FOR_ALARM)
      journal.log('warning', 'ipvs.resync_failed', formatFailure(director, problem), { director });
  }
}

export function formatFailure(director: string, problem: string | null): string {
  return `cannot copy the connection table of ${director}, so a failover can lose idle connections: ${problem}`;
}
