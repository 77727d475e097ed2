/** Runs the probes of a configuration, each at its pace, and keeps their standings. One timer for all of them. */

import type { Clock } from '../kernel/clock.ts';
import {
  type CheckState,
  combineStatuses,
  createCheckState,
  type HealthStatus,
  type ProbeResult,
  type SkippedProbe,
  updateCheckState,
} from './health/check-state.ts';
import { COALESCING, canCoalesce } from './health/probe-coalescing.ts';
import { NO_PROBES, type ProbePlan, type ProbeSpec } from './health/probe-plan.ts';
import { ProbeSchedule } from './health/probe-schedule.ts';
import { createCachedClock } from './probes/cached-clock.ts';
import type { InPathProbe } from './probes/in-path.ts';

/**
 * Probes under way at once: more would run into the limit of file descriptors. Those for which silence is the answer wait for seconds
 * whatever they find, so they have places of their own: others do not wait for them.
 */
const MAX_CONCURRENT = { prompt: 1_000, silent: 2_000 } as const;
type ProbePool = keyof typeof MAX_CONCURRENT;
/** What could not be asked is tried again so soon, or after its interval where that is shorter. */
const SKIPPED_RETRY_MS = 1_000;

export interface ProberOptions {
  readonly clock: Clock;
  /** 0 ≤ n < 1. */
  readonly random: () => number;
  readonly createProbe: (spec: ProbeSpec) => InPathProbe;
  /** Whether there is something better than a realserver that flaps: then it has to prove itself for longer. */
  readonly shouldDamp: (spec: ProbeSpec) => boolean;
  /** Whether its realserver is drained: that it goes down then is somebody's work, and no flapping. @default never */
  readonly isDrained?: (spec: ProbeSpec) => boolean;
  readonly onHealthChange: (spec: ProbeSpec, standing: CheckState, before: HealthStatus) => void;
  /** A probe wants another weight than before, and its verdict is what it was. */
  readonly onWeightChange: (spec: ProbeSpec, standing: CheckState) => void;
}

/** What a probe without a history starts from. */
export interface InitialProbeState extends Pick<CheckState, 'verdict' | 'weight'> {
  /** For how long it has been so, as far as is known. */
  readonly forMs: number;
}
const UNKNOWN_STATE: InitialProbeState = { verdict: 'unknown', weight: null, forMs: 0 };

interface ActiveProbe {
  readonly spec: ProbeSpec;
  readonly probe: InPathProbe;
  standing: CheckState;
  /** Ends the try that is under way. */
  aborter: AbortController | null;
}

export class Prober {
  readonly #options: ProberOptions;
  readonly #schedule = new ProbeSchedule();
  readonly #probes = new Map<string, ActiveProbe>();
  /** Dear to make, so used again: a probe that has ended listens to its signal no more. */
  readonly #spareAborters: AbortController[] = [];
  readonly #getLoopTime = createCachedClock(() => this.#options.clock.now());
  readonly #pools = {
    prompt: { running: 0, waiting: new Set<string>() },
    silent: { running: 0, waiting: new Set<string>() },
  };
  #plan: ProbePlan = NO_PROBES;
  #cancelTimer: () => void = () => {};
  /** What the timer is set for; null: it is not. */
  #timerAtMs: number | null = null;

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /** Takes another plan; probes that it shares with the old one go on as if nothing had happened. */
  configure(plan: ProbePlan, initial: (spec: ProbeSpec) => InitialProbeState = () => UNKNOWN_STATE): void {
    const { clock, random, createProbe } = this.#options;
    this.#plan = plan;
    const nowMs = clock.now();
    for (const key of this.#probes.keys()) if (!plan.probes.has(key)) this.#remove(key);
    for (const [key, spec] of plan.probes) {
      if (this.#probes.has(key)) continue;
      const { verdict, weight, forMs } = initial(spec);
      const standing = { ...createCheckState(verdict, spec.timing, nowMs, random()), weight, sinceMs: nowMs - forMs };
      this.#probes.set(key, { spec, probe: createProbe(spec), standing, aborter: null });
      this.#schedule.set(key, standing.nextMs);
    }
    this.#setTimer();
  }

  get plan(): ProbePlan {
    return this.#plan;
  }

  standing(key: string): CheckState | undefined {
    return this.#probes.get(key)?.standing;
  }

  /** Over all checks of a destination. `sinceMs` is when its verdict came to be what it is; of several weights the lowest counts. */
  getCombinedHealth(probes: readonly string[]): Pick<CheckState, 'verdict' | 'sinceMs' | 'weight'> {
    const states = probes.flatMap((key) => this.standing(key) ?? []);
    const verdict = combineStatuses(states.map((standing) => standing.verdict));
    const times = states.filter((standing) => standing.verdict === verdict).map(({ sinceMs }) => sinceMs);
    // Down since the first that failed, up since the last that recovered.
    const sinceMs = times.length === 0 ? 0 : verdict === 'down' ? Math.min(...times) : Math.max(...times);
    const weights = states.flatMap(({ weight }) => weight ?? []);
    return { verdict, sinceMs, weight: weights.length === 0 ? null : Math.min(...weights) };
  }

  get awaitsFirstResults(): boolean {
    return [...this.#probes.values()].some(({ standing }) => standing.verdict === 'unknown');
  }

  stop(): void {
    this.#cancelTimer();
    this.#timerAtMs = null;
    for (const key of [...this.#probes.keys()]) this.#remove(key);
  }

  #remove(key: string): void {
    this.#probes.get(key)?.aborter?.abort();
    this.#probes.delete(key);
    this.#schedule.delete(key);
    for (const { waiting } of Object.values(this.#pools)) waiting.delete(key);
  }

  #setTimer(): void {
    const nextMs = this.#schedule.nextMs ?? null;
    if (nextMs === this.#timerAtMs) return;
    this.#cancelTimer();
    this.#timerAtMs = nextMs;
    if (nextMs !== null) this.#cancelTimer = this.#options.clock.setTimer(nextMs, () => this.#runDue());
  }

  #runDue(): void {
    this.#timerAtMs = null;
    const nowMs = this.#options.clock.now();
    for (const active of this.#takeDue(nowMs)) {
      const pool = getPool(active.spec);
      if (this.#pools[pool].running >= MAX_CONCURRENT[pool]) this.#pools[pool].waiting.add(active.spec.key);
      else void this.#run(active, pool, nowMs);
    }
    this.#setTimer();
  }

  /** Those that are due, and those that go along with them. */
  #takeDue(nowMs: number): ActiveProbe[] {
    // A timer may come up to 1 ms early; what is due within that is due.
    const due = this.#take(nowMs + 1, Number.POSITIVE_INFINITY);
    for (const candidate of this.#take(nowMs + COALESCING.aheadMs, COALESCING.size - due.length)) {
      if (canCoalesce(candidate.spec, candidate.standing, nowMs)) due.push(candidate);
      else this.#schedule.set(candidate.spec.key, candidate.standing.nextMs);
    }
    return due;
  }

  #take(untilMs: number, limit: number): ActiveProbe[] {
    const taken: ActiveProbe[] = [];
    while (taken.length < limit) {
      const key = this.#schedule.take(untilMs);
      if (key === undefined) break;
      const active = this.#probes.get(key);
      if (active !== undefined) taken.push(active);
    }
    return taken;
  }

  /** Whoever has waited longest. */
  #runWaiting(pool: ProbePool): void {
    const { waiting } = this.#pools[pool];
    const [key] = waiting;
    if (key === undefined) return;
    waiting.delete(key);
    const active = this.#probes.get(key);
    if (active !== undefined) void this.#run(active, pool, this.#getLoopTime());
  }

  async #run(active: ActiveProbe, pool: ProbePool, startedMs: number): Promise<void> {
    const { key } = active.spec;
    this.#pools[pool].running += 1;
    const aborter = this.#spareAborters.pop() ?? new AbortController();
    active.aborter = aborter;
    const result = await active.probe(aborter.signal);
    active.aborter = null;
    if (!aborter.signal.aborted) this.#spareAborters.push(aborter);
    this.#pools[pool].running -= 1;
    // A new probe of the same key may have begun if this one was forgotten meanwhile.
    if (this.#probes.get(key) === active) this.#finish(key, active, result, startedMs);
    this.#runWaiting(pool);
    this.#setTimer();
  }

  #finish(key: string, active: ActiveProbe, result: ProbeResult | SkippedProbe, startedMs: number): void {
    if ('unasked' in result) {
      const pauseMs = Math.min(SKIPPED_RETRY_MS, active.spec.timing.intervalMs);
      active.standing = { ...active.standing, nextMs: this.#options.clock.now() + pauseMs };
      this.#schedule.set(key, active.standing.nextMs);
      return;
    }
    const { verdict: before, weight, falls } = active.standing;
    const { spec } = active;
    const shouldDamp = falls > 1 && this.#options.shouldDamp(spec);
    const after = updateCheckState(active.standing, spec.timing, result, startedMs, this.#getLoopTime(), shouldDamp);
    active.standing = after.falls > falls && this.#options.isDrained?.(spec) ? { ...after, falls } : after;
    this.#schedule.set(key, active.standing.nextMs);
    if (active.standing.verdict !== before) this.#options.onHealthChange(spec, active.standing, before);
    else if (active.standing.weight !== weight) this.#options.onWeightChange(spec, active.standing);
  }
}

function getPool({ check }: ProbeSpec): ProbePool {
  return check.kind === 'udp' && check.expectHex === null ? 'silent' : 'prompt';
}
