/**
 * Runs each probe at its configured interval and keeps its check state. A probe that hangs or throws has failed. All
 * probes share one timer, whose schedule has the next start of an idle probe and the deadline of a running one.
 */

import { acceptsSilence } from '../../model/config/health-check.ts';
import type { Clock } from '../kernel/clock.ts';
import {
  type CheckState,
  type CombinedHealth,
  combineStates,
  createCheckState,
  type HealthStatus,
  type ProbeResult,
  type SkippedProbe,
  updateCheckState,
} from './health/check-state.ts';
import { COALESCING, canCoalesce } from './health/probe-batching.ts';
import { type Deadline, getFirstDeadline, getNextDeadline, getProbeTimeoutMs } from './health/probe-deadline.ts';
import { ProbeSchedule } from './health/probe-schedule.ts';
import { describeProbe, NO_PROBES, type ProbePlan, type ProbeSpec } from './health/probes-from-config.ts';
import { createCachedClock } from './probes/cached-clock.ts';
import type { ViaVipProbe } from './probes/via-vip-probe.ts';

/**
 * The maximum number of concurrent probes, chosen to stay below the file descriptor limit. UDP probes that expect no
 * reply wait for seconds each. They have a separate limit (`silent`), so that they cannot delay all other probes
 * (`prompt`).
 */
const MAX_CONCURRENT = { prompt: 1_000, silent: 2_000 } as const;
type ProbePool = keyof typeof MAX_CONCURRENT;
/** Retry delay for a probe that could not run. The probe's interval is used if it is shorter. */
const SKIPPED_RETRY_MS = 1_000;
/** The time between two probes that skip their warm-up, so that thousands of them do not start at once. */
const NEW_PROBE_SPACING_MS = 2;
/** Equals the shortest `interval`. */
const MIN_EARLY_SPACING_MS = 100;

export interface ProberOptions {
  readonly clock: Clock;
  /** Returns a random number n, with 0 ≤ n < 1. */
  readonly random: () => number;
  readonly createProbe: (spec: ProbeSpec) => ViaVipProbe;
  /**
   * True if flap damping applies, so that a flapping realserver needs more successes to come up. False if the service
   * urgently needs the realserver.
   */
  readonly shouldDamp: (spec: ProbeSpec) => boolean;
  /**
   * True if the probe's realserver is drained. Failures are then expected because of maintenance, and do not count as
   * flapping. By default, no realserver counts as drained.
   */
  readonly isDrained?: (spec: ProbeSpec) => boolean;
  readonly onHealthChange: (spec: ProbeSpec, state: CheckState, before: HealthStatus) => void;
  /** Called when a probe reports a new weight and its health status is unchanged. */
  readonly onWeightChange: (spec: ProbeSpec, state: CheckState) => void;
  /** Called when a probe has another result than the status of its check says. */
  readonly onContraryResult?: (spec: ProbeSpec) => void;
  /** Called when the `doubt` of a check has changed. */
  readonly onDoubtChange?: () => void;
  /** Called for each probe that gets the `draining_status`. */
  readonly onDraining?: (spec: ProbeSpec) => void;
}

/** Initial state of a probe that has not run yet. */
export interface InitialProbeState
  extends Pick<CheckState, 'verdict' | 'weight' | 'startsUp' | 'wasRemoved' | 'earlierLatencyMs'> {
  /** For how long the probe is known to have had this health status, in ms. */
  readonly forMs: number;
}
const UNKNOWN_STATE: InitialProbeState = { verdict: 'unknown', weight: null, forMs: 0 };

interface ActiveProbe {
  readonly spec: ProbeSpec;
  readonly probe: ViaVipProbe;
  state: CheckState;
  /** null while the probe is not running. */
  run: ProbeRun | null;
}

interface ProbeRun {
  readonly aborter: AbortController;
  readonly startedMs: number;
  deadline: Deadline;
}

export class Prober {
  readonly #options: ProberOptions;
  readonly #schedule = new ProbeSchedule();
  readonly #probes = new Map<string, ActiveProbe>();
  /**
   * AbortControllers that are available for reuse, because creating them is expensive. Reuse is safe because a finished
   * probe no longer listens to its signal.
   */
  readonly #spareAborters: AbortController[] = [];
  readonly #getLoopTime = createCachedClock(() => this.#options.clock.now());
  readonly #pools = {
    prompt: { running: 0, waiting: new Set<string>() },
    silent: { running: 0, waiting: new Set<string>() },
  };
  readonly #counts: Record<HealthStatus, number> = { up: 0, down: 0, unknown: 0 };
  #plan: ProbePlan = NO_PROBES;
  #cancelTimer: () => void = () => {};
  /** When the timer fires; null if it is not set. */
  #timerAtMs: number | null = null;

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /**
   * Switches to a new plan (the list of probes to run). Probes that are in both the old and the new plan keep their
   * state and schedule.
   */
  configure(plan: ProbePlan, initial: (spec: ProbeSpec) => InitialProbeState = () => UNKNOWN_STATE): void {
    const { clock, random, createProbe } = this.#options;
    this.#plan = plan;
    const nowMs = clock.now();
    for (const key of this.#probes.keys()) if (!plan.probes.has(key)) this.#remove(key);
    for (const [key, spec] of plan.probes) {
      if (this.#probes.has(key)) continue;
      const { verdict, forMs, ...known } = initial(spec);
      const state = {
        ...createCheckState(verdict, spec.timing, nowMs, random()),
        ...known,
        ...(spec.check.role && { isRole: spec.check.role }),
        sinceMs: nowMs - forMs,
      };
      this.#probes.set(key, { spec, probe: createProbe(spec), state, run: null });
      this.#counts[state.verdict] += 1;
      this.#schedule.set(key, state.nextMs);
    }
    this.#setTimer();
  }

  /**
   * Ends the warm-up of the probes that have never run.
   * @param areProvisional - whether the first result of each one decides its status
   * @returns the number of these probes
   */
  runNewProbes(areProvisional = false): number {
    const nowMs = this.#options.clock.now();
    const fresh = [...this.#probes.values()].filter(({ state }) => state.ranMs === undefined);
    if (areProvisional) for (const active of fresh) active.state = { ...active.state, isProvisional: true };
    const waiting = fresh.filter(({ state, run }) => run === null && state.nextMs > nowMs);
    for (const [index, active] of waiting.entries()) {
      active.state = { ...active.state, nextMs: Math.min(active.state.nextMs, nowMs + index * NEW_PROBE_SPACING_MS) };
      this.#schedule.set(active.spec.key, active.state.nextMs);
    }
    this.#setTimer();
    return waiting.length;
  }

  /**
   * Runs these probes now, unless they are running or are already confirming a change.
   * @param isRetry - whether each one waits for its `retry_delay` after its last start
   */
  runEarly(keys: readonly string[], isRetry = false): void {
    const nowMs = this.#options.clock.now();
    for (const key of keys) {
      const active = this.#probes.get(key);
      if (active === undefined || active.run !== null || active.state.contraryResults > 0) continue;
      const spacingMs = Math.max(MIN_EARLY_SPACING_MS, isRetry ? active.spec.timing.retryDelayMs : 0);
      const earliestMs = Math.max(nowMs, (active.state.ranMs ?? 0) + spacingMs);
      if (earliestMs >= active.state.nextMs) continue;
      active.state = { ...active.state, nextMs: earliestMs };
      this.#schedule.set(key, earliestMs);
    }
    this.#setTimer();
  }

  get plan(): ProbePlan {
    return this.#plan;
  }

  getState(key: string): CheckState | undefined {
    return this.#probes.get(key)?.state;
  }

  getCombinedHealth(probes: readonly string[]): CombinedHealth {
    return combineStates(probes.flatMap((key) => this.getState(key) ?? []));
  }

  copyResults(): Pick<Prober, 'plan' | 'getState' | 'getCombinedHealth'> {
    const states = new Map([...this.#probes].map(([key, { state }]) => [key, state]));
    return {
      plan: this.#plan,
      getState: (key) => states.get(key),
      getCombinedHealth: (keys) => combineStates(keys.flatMap((key) => states.get(key) ?? [])),
    };
  }

  get awaitsFirstResults(): boolean {
    return this.#counts.unknown > 0;
  }

  /** How long the next start or deadline of a probe is past. */
  get overdueMs(): number {
    return Math.max(0, this.#options.clock.now() - (this.#schedule.nextMs ?? Number.POSITIVE_INFINITY));
  }

  /** True if there are checks, and none of them passes. */
  get failsAll(): boolean {
    return this.#probes.size > 0 && this.#counts.up === 0;
  }

  stop(): void {
    this.#cancelTimer();
    this.#timerAtMs = null;
    for (const key of [...this.#probes.keys()]) this.#remove(key);
  }

  #remove(key: string): void {
    const active = this.#probes.get(key);
    if (active !== undefined) this.#counts[active.state.verdict] -= 1;
    this.#probes.delete(key);
    this.#schedule.delete(key);
    for (const { waiting } of Object.values(this.#pools)) waiting.delete(key);
    if (active?.run == null) return;
    // The slot is freed here, because a removed probe has no deadline and may ignore the signal.
    active.run.aborter.abort();
    active.run = null;
    const pool = getPool(active.spec);
    this.#pools[pool].running -= 1;
    queueMicrotask(() => this.#runWaiting(pool));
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
      if (active.run !== null) this.#handleDeadline(active, active.run, nowMs);
      else if (this.#pools[pool].running >= MAX_CONCURRENT[pool]) this.#pools[pool].waiting.add(active.spec.key);
      else void this.#run(active, pool, nowMs);
    }
    this.#setTimer();
  }

  /**
   * Removes and returns the scheduled probes that are due. Also includes probes that are almost due and may run in the
   * same batch.
   */
  #takeDue(nowMs: number): ActiveProbe[] {
    // A timer can fire up to 1 ms early, so probes due within 1 ms count as due.
    const due = this.#take(nowMs + 1, Number.POSITIVE_INFINITY);
    for (const candidate of this.#take(nowMs + COALESCING.aheadMs, COALESCING.size - due.length)) {
      if (candidate.run === null && canCoalesce(candidate.spec, candidate.state, nowMs)) due.push(candidate);
      else this.#schedule.set(candidate.spec.key, candidate.run?.deadline.atMs ?? candidate.state.nextMs);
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

  #runWaiting(pool: ProbePool): void {
    const { waiting } = this.#pools[pool];
    const [key] = waiting;
    if (key === undefined) return;
    waiting.delete(key);
    const active = this.#probes.get(key);
    if (active !== undefined) void this.#run(active, pool, this.#getLoopTime());
    this.#setTimer();
  }

  async #run(active: ActiveProbe, pool: ProbePool, startedMs: number): Promise<void> {
    this.#pools[pool].running += 1;
    const aborter = this.#spareAborters.pop() ?? new AbortController();
    const run = { aborter, startedMs, deadline: getFirstDeadline(active.spec, active.state, startedMs) };
    active.run = run;
    this.#schedule.set(active.spec.key, run.deadline.atMs);
    let result: ProbeResult | SkippedProbe;
    try {
      result = await active.probe(aborter.signal);
    } catch (error) {
      // The probe may still listen to its signal.
      aborter.abort();
      result = {
        ok: false,
        latencyMs: 0,
        error: `check ${describeProbe(active.spec)} could not run: ${String(error)}`,
      };
    }
    if (!aborter.signal.aborted) this.#spareAborters.push(aborter);
    this.#end(active, run, result);
    this.#setTimer();
  }

  #handleDeadline(active: ActiveProbe, run: ProbeRun, nowMs: number): void {
    const { spec } = active;
    const { kind } = run.deadline;
    if (kind === 'grace') {
      run.aborter.abort();
      const error = `check ${describeProbe(spec)} did not finish within ${getProbeTimeoutMs(spec)} ms`;
      this.#end(active, run, { ok: false, latencyMs: nowMs - run.startedMs, error, isTimeout: true });
      return;
    }
    run.deadline = getNextDeadline(spec, run, nowMs, this.#plan.probes.values());
    this.#schedule.set(spec.key, run.deadline.atMs);
    if (kind !== 'late') return;
    active.state = { ...active.state, doubt: 'late' };
    this.#options.onDoubtChange?.();
  }

  /** Frees the slot of a run and uses its result. Does nothing if the run has already ended. */
  #end(active: ActiveProbe, run: ProbeRun, result: ProbeResult | SkippedProbe): void {
    if (active.run !== run) return;
    const [{ key }, pool] = [active.spec, getPool(active.spec)];
    active.run = null;
    this.#pools[pool].running -= 1;
    const { doubt } = active.state;
    if ('isDraining' in result) this.#options.onDraining?.(active.spec);
    this.#finish(key, active, result, run.startedMs);
    if (active.state.doubt !== doubt) this.#options.onDoubtChange?.();
    this.#runWaiting(pool);
  }

  #finish(key: string, active: ActiveProbe, result: ProbeResult | SkippedProbe, startedMs: number): void {
    if ('skipReason' in result) {
      const pauseMs = Math.min(SKIPPED_RETRY_MS, active.spec.timing.intervalMs);
      // No probe may decide for a long time, so a suspicion must not stay.
      active.state = { ...active.state, doubt: undefined, nextMs: this.#options.clock.now() + pauseMs };
      this.#schedule.set(key, active.state.nextMs);
      return;
    }
    const { verdict: before, weight, falls } = active.state;
    const { spec } = active;
    const shouldDamp = falls > 1 && this.#options.shouldDamp(spec);
    const after = updateCheckState(active.state, spec.timing, result, startedMs, this.#getLoopTime(), shouldDamp);
    active.state = after.falls > falls && this.#options.isDrained?.(spec) ? { ...after, falls } : after;
    this.#counts[before] -= 1;
    this.#counts[after.verdict] += 1;
    this.#schedule.set(key, active.state.nextMs);
    if (active.state.verdict !== before) this.#options.onHealthChange(spec, active.state, before);
    else if (active.state.weight !== weight) this.#options.onWeightChange(spec, active.state);
    if (before === (result.ok ? 'down' : 'up')) this.#options.onContraryResult?.(spec);
  }
}

function getPool({ check }: ProbeSpec): ProbePool {
  return acceptsSilence(check) ? 'silent' : 'prompt';
}
