/**
 * Runs the probes of a path verification (`POST /v1/probe`). They use the mechanism of `via: vip` checks, but their IPVS
 * services and sysctls exist only while they run. After a crash, the next agent process removes both. The results change
 * no weight and no health state.
 */

import { selectProbeSource } from '../../model/config/via-vip-probes.ts';
import { getDestinationLabel } from '../../model/destination-label.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { PathProbeResult } from '../../model/status/path-probe-report.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { TemporarySysctls } from '../host/temporary-sysctls.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Sysctls } from '../kernel/sysctls.ts';
import { pause } from '../runtime/pause.ts';
import {
  listDirectProbes,
  type PathSelection,
  type PlannedPathProbe,
  planDirectConnect,
  planPathProbes,
} from './health/path-probe-plan.ts';
import type { ProbeSpec } from './health/probes-from-config.ts';
import type { HealthChecks } from './health-checks.ts';
import type { Probe } from './probes/probe-factory.ts';
import { createViaVipProbe, type PathReservations } from './probes/via-vip-probe.ts';

export interface PathProberOptions {
  readonly clock: Clock;
  readonly sysctls: Pick<Sysctls, 'read'>;
  readonly temporarySysctls: Pick<TemporarySysctls, 'runWith'>;
  readonly createProbe: (spec: ProbeSpec) => Probe;
  /** Keeps the IPVS services for the probes in the kernel while `work` runs. */
  readonly withProbePaths: <T>(
    specs: readonly ProbeSpec[],
    work: (paths: PathReservations) => Promise<T>,
  ) => Promise<T>;
  readonly getFailures: HealthChecks['getFailures'];
}

type Verdict = Pick<PathProbeResult, 'outcome' | 'detail'>;

/** The state of one call of {@link PathProber.run}. */
interface Run {
  readonly stored: StoredConfig;
  readonly paths: PathReservations;
  /** Aborted at the time limit. */
  readonly signal: AbortSignal;
}

/** The number of failed probes after which a path fails. One lost packet must not fail a working path. */
const ATTEMPTS = 3;
const RETRY_DELAY_MS = 200;
const MAX_PARALLEL_PROBES = 128;
const TIME_LIMIT_MS = 20_000;
const TOO_LATE = `the probes took longer than ${TIME_LIMIT_MS / 1_000} s in total`;
/** The time limit for the probes that are repeated on their own. */
const REPEAT_LIMIT_MS = 20_000;
const NOT_REPEATED = 'the probe timed out among many others, and no time was left to repeat it on its own';
const ACCEPT_LOCAL = 'net.ipv4.conf.all.accept_local';

export class PathProber {
  readonly #options: PathProberOptions;
  /** Requests take turns, because a change of the IPVS services for probes invalidates every running probe. */
  readonly #mutex = createSemaphore(1);

  constructor(options: PathProberOptions) {
    this.#options = options;
  }

  async run(stored: StoredConfig, selection: PathSelection): Promise<PathProbeResult[]> {
    const { clock, temporarySysctls, withProbePaths } = this.#options;
    const planned = planPathProbes(stored.config, stored.self, selection);
    const down = new Set(planned.filter((probe) => this.#getFailures(probe).isDown));
    const specs = planned.flatMap((probe) => (down.has(probe) || 'skipReason' in probe.spec ? [] : [probe.spec]));
    const timeLimit = new AbortController();
    const slots = createSemaphore(MAX_PARALLEL_PROBES);
    const runAll = async (paths: PathReservations): Promise<PathProbeResult[]> => {
      const run = { stored, paths, signal: timeLimit.signal };
      const verdicts = new Map<PlannedPathProbe, Verdict>();
      for (const probe of down) verdicts.set(probe, { outcome: 'unhealthy', detail: 'it is marked as down' });
      const sent = planned.filter((probe) => !down.has(probe));
      await Promise.all(sent.map((probe) => slots.run(async () => verdicts.set(probe, await this.#judge(probe, run)))));
      await this.#repeatTimeouts(verdicts, run);
      return planned.map((probe) => toResult(probe, verdicts.get(probe) ?? skip(TOO_LATE)));
    };
    const cancelTimer = clock.setTimer(clock.now() + TIME_LIMIT_MS, () => timeLimit.abort());
    try {
      return await this.#mutex.run(() =>
        withProbePaths(specs, (paths) =>
          temporarySysctls.runWith(this.#listSysctls(stored, specs), () => runAll(paths)),
        ),
      );
    } finally {
      cancelTimer();
    }
  }

  /**
   * With DR and TUN, the answer comes from the VIP. The MASTER drops it without `accept_local`, and a strict `rp_filter`
   * drops it if the VIP belongs to another interface (net/ipv4/fib_frontend.c, fib_validate_source).
   */
  #listSysctls({ config, self }: StoredConfig, specs: readonly ProbeSpec[]): Record<string, string> {
    const director = config.directors.find(({ name }) => name === self);
    const paths = new Map(specs.filter(isAnsweredFromIpv4Vip).map(({ path }) => [path?.address, path]));
    const interfaces = [...paths.values()].flatMap((path) =>
      director === undefined || path === undefined ? [] : (selectProbeSource(director, path)?.interface ?? []),
    );
    const toFilterKey = (name: string): string => `net.ipv4.conf.${name.replaceAll('.', '/')}.rp_filter`;
    const readFilter = (name: string): number => Number(this.#options.sysctls.read(toFilterKey(name)) ?? 0);
    const strict = [...new Set(interfaces)].filter((name) => Math.max(readFilter('all'), readFilter(name)) === 1);
    return {
      ...(paths.size === 0 ? {} : { [ACCEPT_LOCAL]: '1' }),
      ...Object.fromEntries(strict.map((name) => [toFilterKey(name), '2'])),
    };
  }

  async #judge(probe: PlannedPathProbe, run: Run): Promise<Verdict> {
    const { spec, mayStaySilent } = probe;
    if ('skipReason' in spec) return skip(spec.skipReason);
    let verdict = await this.#attempt(spec, run);
    let directError: Promise<string | undefined> | undefined;
    const isSilent = (): boolean => mayStaySilent && verdict.outcome === 'timeout';
    // After timeouts, the last attempt is made on its own.
    const countAttempts = (): number => (verdict.outcome === 'timeout' ? ATTEMPTS - 1 : ATTEMPTS);
    for (let attempt = 2; attempt <= countAttempts() && verdict.outcome !== 'passed' && !isSilent(); attempt++) {
      if (run.signal.aborted) return skip(TOO_LATE);
      await pause(this.#options.clock, RETRY_DELAY_MS);
      if (attempt === ATTEMPTS && verdict.outcome !== 'skipped') directError = this.#findDirectError(probe, run);
      verdict = await this.#attempt(spec, run);
    }
    if (isSilent()) return skip('the UDP check has no `expect`, and the realserver did not answer it');
    if (verdict.outcome === 'passed' || verdict.outcome === 'skipped') return verdict;
    const error = await (directError ?? this.#findDirectError(probe, run));
    if (error === undefined && (await this.#isPassive(probe, run)))
      return skip('it does not have the role, and accepts no connections on its own address either');
    return this.#classifyFailure(spec, verdict, error);
  }

  #getFailures({ service, destination }: PlannedPathProbe): ReturnType<PathProberOptions['getFailures']> {
    return this.#options.getFailures(service.name, getDestinationLabel(service, destination));
  }

  /** In an active-passive pair, the program runs only on the realserver that has the role. */
  async #isPassive(probe: PlannedPathProbe, { signal }: Run): Promise<boolean> {
    const spec = this.#getFailures(probe).lacksRole ? planDirectConnect(probe) : undefined;
    return spec !== undefined && !(await this.#options.createProbe(spec)(signal)).ok;
  }

  /**
   * Decides the outcome of a failed probe. The path is reported as broken only if the application passes its ordinary
   * checks and the director was able to receive the answer.
   */
  #classifyFailure(spec: ProbeSpec, verdict: Verdict, directError: string | undefined): Verdict {
    if (directError !== undefined) return { outcome: 'unhealthy', detail: directError };
    if (isAnsweredFromIpv4Vip(spec) && this.#options.sysctls.read(ACCEPT_LOCAL) !== '1')
      return skip(`the agent cannot set ${ACCEPT_LOCAL}, which it needs to receive the answer`);
    return verdict;
  }

  /**
   * Repeats the probes that timed out, one at a time, because many probes at once can overload a working path. For a
   * realserver that has answered no probe for a VIP, one more timeout stands for all its paths on that VIP.
   */
  async #repeatTimeouts(verdicts: Map<PlannedPathProbe, Verdict>, run: Run): Promise<void> {
    const { clock } = this.#options;
    const timeLimit = new AbortController();
    const cancelTimer = clock.setTimer(clock.now() + REPEAT_LIMIT_MS, () => timeLimit.abort());
    const byTarget = Map.groupBy(
      verdicts.keys(),
      ({ destination, listener }) => `${destination.address} ${listener.address}`,
    );
    for (const probes of byTarget.values()) {
      const hasAnswered = (): boolean => probes.some((probe) => verdicts.get(probe)?.outcome === 'passed');
      for (const probe of probes) {
        if (verdicts.get(probe)?.outcome !== 'timeout' || 'skipReason' in probe.spec) continue;
        const verdict = await this.#attempt(probe.spec, { ...run, signal: timeLimit.signal });
        if (verdict.outcome !== 'passed' && !hasAnswered()) break;
        verdicts.set(probe, verdict.outcome === 'skipped' ? skip(NOT_REPEATED) : verdict);
      }
    }
    cancelTimer();
  }

  async #attempt(spec: ProbeSpec, { paths, signal }: Run): Promise<Verdict> {
    if (signal.aborted) return skip(TOO_LATE);
    const result = await createViaVipProbe(spec, paths, this.#options.createProbe)(signal);
    if ('skipReason' in result) return skip(result.skipReason);
    if (result.ok) return { outcome: 'passed', detail: null };
    if (signal.aborted) return skip(TOO_LATE);
    return { outcome: result.isTimeout ? 'timeout' : 'failed', detail: result.error };
  }

  /** Runs the ordinary checks now, because their last result can be several seconds old. */
  async #findDirectError(probe: PlannedPathProbe, { stored, signal }: Run): Promise<string | undefined> {
    const specs = listDirectProbes(stored.config, stored.self, probe);
    const results = await Promise.all(specs.map((spec) => this.#options.createProbe(spec)(signal)));
    return signal.aborted ? undefined : results.flatMap((result) => (result.ok ? [] : [result.error]))[0];
  }
}

function isAnsweredFromIpv4Vip({ path }: ProbeSpec): boolean {
  return path?.family === 4 && path.mode !== 'nat';
}

function skip(detail: string): Verdict {
  return { outcome: 'skipped', detail };
}

function toResult(
  { service, destination, listener, realserverPort }: PlannedPathProbe,
  verdict: Verdict,
): PathProbeResult {
  const { protocol, address: vip, port } = listener;
  const subject = { service: service.name, realserver: destination.name, rip: destination.address };
  return { ...subject, protocol, vip, port, realserverPort, ...verdict };
}
