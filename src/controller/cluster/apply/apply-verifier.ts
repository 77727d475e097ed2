/**
 * Verifies an apply. Each updated director is a canary for the next one: if the change has made things worse there, the
 * updated directors get their previous configuration back. After the last stage, the whole cluster is verified.
 */

import { formatCount } from '../../../model/input-limits.ts';
import type { VerificationFinding, VerificationReport } from '../../../model/status/verification.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { createHostFailure, toHostFailure } from '../host-failure.ts';
import { type PathSample, SAMPLE_PATHS, samplePaths } from '../verify/path-sample.ts';
import { findPreviousService, findRegressions } from '../verify/regressions.ts';
import { hasCode } from '../verify/state-finding.ts';
import type { Verification } from '../verify/state-verification.ts';
import { type ChangeHistory, isWorthWaitingFor, judgeVerification, toReport } from '../verify/verdict.ts';
import { type ClusterAccess, readDirectors, verifyCluster, verifyClusterPaths } from '../verify/verify-cluster.ts';
import { type ApplyBaseline, describeChangedHosts, takeBaseline } from './baseline.ts';
import { failHost, type HostRun, type Run, reportActivity } from './execute-host-commands.ts';
import { listJoiningInstances } from './join-instances.ts';
import { removeAddedVips } from './prepare-realservers.ts';
import { releaseRestoredBackups, restoreDirector } from './restore-directors.ts';
import { dependsOnUnprepared, findUnpreparedHosts } from './unprepared-hosts.ts';

export interface ApplyVerification extends VerificationReport {
  /** The directors that got their previous configuration back. */
  readonly restored: readonly string[];
}

export class ApplyVerifier {
  readonly access: ClusterAccess;
  readonly #isForced: boolean;
  #baseline: ApplyBaseline | null = null;
  #sample: PathSample | undefined;
  #history: ChangeHistory = {};
  #factsBefore = new Map<HostRun, HostFacts>();
  /**
   * The cached path findings of each director. `conditions` describes the cluster at the time of the test. An entry is
   * valid until that description changes.
   */
  readonly #pathResults = new Map<string, { readonly conditions: string; readonly findings: VerificationFinding[] }>();
  #result: ApplyVerification | null = null;

  /** @param isForced - whether to skip the verification of each updated director, so that the apply always continues */
  constructor(access: ClusterAccess, isForced: boolean) {
    this.access = access;
    this.#isForced = isForced;
  }

  /** The result, or null if the apply ended before a verification could decide anything. */
  get result(): ApplyVerification | null {
    return this.#result;
  }

  /** Records the state before the change. @param hosts - the hosts that the apply will change */
  async takeBaseline(run: Run, hosts: readonly HostRun[]): Promise<boolean> {
    const changing = hosts.filter(isDirector);
    const changedHosts = describeChangedHosts(hosts, run.shared);
    this.#factsBefore = new Map(run.hosts.map((host) => [host, host.facts]));
    return this.#reportErrors(run, changing[0] ?? run.hosts[0], async () => {
      const views = await readDirectors(this.access);
      this.#baseline = changing.length === 0 ? null : await takeBaseline(this.access, views, run.shared, changedHosts);
      // Without a baseline, a change of a director can affect every path.
      this.#sample =
        this.#baseline?.sample ??
        samplePaths(
          this.access.config.services,
          (_service, { name }) => changing.length > 0 || changedHosts.all.has(name),
        );
      const isFirstApply = views.every(({ state }) => state === null);
      const previous = this.#baseline?.config ?? (isFirstApply ? { services: [] } : this.access.config);
      const added = this.access.config.services.filter(
        (service) => findPreviousService(previous, service) === undefined,
      );
      this.#history = { viewsBefore: views, newServices: new Set(added.map(({ name }) => name)) };
      return true;
    });
  }

  /** Verifies a director after its update. Returns false if the apply must stop. */
  async verifyCanary(run: Run, host: HostRun): Promise<boolean> {
    const baseline = this.#baseline;
    const director = host.target.wanted.host;
    if (baseline === null || this.#isForced || (host.changed === 0 && baseline.directors.includes(director)))
      return true;
    return this.#reportErrors(run, host, async () => {
      reportActivity(run, host, 'verifying the director');
      const regressions = await this.#findRegressions(run, host, baseline);
      if (regressions.length > 0) await this.#undoChange(run, host, baseline, regressions);
      return regressions.length === 0;
    });
  }

  /**
   * Verifies the whole cluster. Returns false if clients are not served.
   * @param isPartOfApply - whether later runs of a playbook complete the apply
   */
  async verifyResult(run: Run, hosts: readonly HostRun[], isPartOfApply: boolean): Promise<boolean> {
    const { config } = this.access;
    const [firstHost] = hosts.toSorted((a, b) => Number(isDirector(b)) - Number(isDirector(a)));
    const unprepared = isPartOfApply ? findUnpreparedHosts(run) : new Set<string>();
    const isRelevant = (finding: VerificationFinding): boolean => !dependsOnUnprepared(config, finding, unprepared);
    return this.#reportErrors(run, firstHost, async () => {
      const { findings, views } = await verifyCluster(this.access, {
        paths: false,
        awaitsRecovery: true,
        isAwaited: (finding, state) =>
          isRelevant(finding) && isWorthWaitingFor(config, finding, state.views, this.#history),
        onWait: ({ message }) => firstHost && reportActivity(run, firstHost, `verifying the cluster: ${message}`),
      });
      const paths = await this.#verifyPaths(
        run,
        views,
        views.flatMap(({ director, state }) => (state ? [director] : [])),
      );
      const report = judgeVerification(
        config,
        { findings: [...findings, ...paths].filter(isRelevant), views },
        this.#history,
      );
      this.#result = { ...report, restored: [] };
      const failure = report.findings.find(({ severity }) => severity === 'failure');
      const blamed = hosts.find(({ target }) => target.wanted.host === failure?.director) ?? firstHost;
      if (failure === undefined || blamed === undefined) return report.passed;
      const message = `the cluster fails its verification: ${failure.message}`;
      return failHost(run, blamed, createHostFailure(blamed.target.wanted.host, message));
    });
  }

  async #findRegressions(run: Run, host: HostRun, baseline: ApplyBaseline): Promise<VerificationFinding[]> {
    const { config } = this.access;
    const director = host.target.wanted.host;
    const unprepared = findUnpreparedHosts(run);
    const heldInstances = [
      ...run.shared.pins.map(({ instance }) => instance),
      ...listJoiningInstances(host.facts.agent?.state),
    ];
    const judge = ({ findings, views }: Verification): VerificationFinding[] => {
      const unchanged = views.flatMap((view) =>
        view.state?.config.hash === run.shared.configHash ? [] : [view.director],
      );
      const relevant = findings.filter((finding) => !dependsOnUnprepared(config, finding, unprepared));
      return findRegressions(baseline, { director, config, unchanged, heldInstances }, relevant);
    };
    const state = await verifyCluster(this.access, {
      paths: false,
      awaitsChecksOn: director,
      isAwaited: (finding, { views }) =>
        finding.severity === 'not-verified'
          ? finding.director === director
          : judge({ findings: [finding], views }).length > 0,
      onWait: ({ message }) => reportActivity(run, host, `verifying the director: ${message}`),
    });
    const regressions = judge(state);
    if (regressions.length > 0) return regressions;
    return judge({ ...state, findings: await this.#verifyPaths(run, state.views, [director]) });
  }

  /**
   * Tests the paths through the directors. A cached result is reused unless the apply has changed the director or a
   * realserver since then, or a VRRP state or health status has changed.
   */
  async #verifyPaths(
    run: Run,
    views: Verification['views'],
    directors: readonly string[],
  ): Promise<VerificationFinding[]> {
    if (this.access.config.services.length === 0) return [];
    const describeConditions = (director: string): string => {
      const state = views.find((view) => view.director === director)?.state;
      const hosts = run.hosts.filter(
        ({ target: { wanted } }) =>
          wanted.host === director || wanted.director === null || wanted.placed.vips.length > 0,
      );
      return JSON.stringify([
        hosts.map(({ changed }) => changed),
        state?.vrrp.instances.map((instance) => instance.state),
        state?.checks.map(({ verdict }) => verdict),
      ]);
    };
    const untested = directors.filter((name) => this.#pathResults.get(name)?.conditions !== describeConditions(name));
    const count = this.#sample?.tested ?? 0;
    for (const host of count > SAMPLE_PATHS ? run.hosts : [])
      if (untested.includes(host.target.wanted.host)) reportActivity(run, host, `testing ${formatCount(count)} paths`);
    const findings = await verifyClusterPaths(this.access, { directors: untested, views }, this.#sample);
    for (const name of untested) {
      const own = findings.filter(({ director }) => director === name);
      this.#pathResults.set(name, { conditions: describeConditions(name), findings: own });
    }
    return directors.flatMap((name) => this.#pathResults.get(name)?.findings ?? []);
  }

  async #undoChange(
    run: Run,
    canary: HostRun,
    baseline: ApplyBaseline,
    regressions: readonly VerificationFinding[],
  ): Promise<void> {
    const findings = regressions.map((finding): VerificationFinding => ({ ...finding, severity: 'failure' }));
    const restored: string[] = [];
    this.#result = { ...toReport(findings), restored };
    const { previous } = baseline;
    const directors = run.hosts.filter(isDirector);
    const updated = directors.filter(
      ({ facts, changed }) =>
        facts.agent?.state?.config.hash === run.shared.configHash &&
        (changed > 0 || previous?.hash !== run.shared.configHash),
    );
    // The canary was updated last, so it is the one that may be serving clients.
    for (const host of previous === null ? [] : new Set([canary, ...updated])) {
      const factsBefore = this.#factsBefore.get(host) ?? host.facts;
      if (previous === null || !(await restoreDirector(run, host, this.access.config, previous, factsBefore))) break;
      restored.push(host.target.wanted.host);
    }
    const isUndone = restored.length === new Set([canary, ...updated]).size;
    if (isUndone) await releaseRestoredBackups(run, directors);
    if (isUndone && findings.some((finding) => hasCode(finding, 'state.address_conflict')))
      await this.#removeAddedVips(run);
    if (isUndone) await this.#waitForRecovery(baseline, restored);
    const outcome = isUndone
      ? 'the previous configuration was restored'
      : 'the previous configuration could NOT be restored';
    const failure = createHostFailure(
      canary.target.wanted.host,
      `${outcome} after the change made things worse: ${findings[0]?.message}`,
    );
    failHost(run, canary, { ...failure, kind: isUndone ? 'policy' : 'failed' });
  }

  async #removeAddedVips(run: Run): Promise<void> {
    const realservers = [...this.#factsBefore].filter(([host]) => !isDirector(host) && host.changed > 0);
    await Promise.all(realservers.map(([host, before]) => removeAddedVips(run, host, before)));
  }

  /** Waits until the checks that the change has broken pass again, so that the restored directors can take over. */
  async #waitForRecovery({ config, findings }: ApplyBaseline, restored: readonly string[]): Promise<void> {
    const wasBroken = ({ code, service }: VerificationFinding): boolean =>
      findings.some(
        (before) =>
          before.code === code && before.service === service && hasCode(before, 'state.no_healthy_realserver'),
      );
    await verifyCluster(
      { ...this.access, config },
      {
        paths: false,
        awaitsRecovery: true,
        isAwaited: (finding) => restored.includes(finding.director ?? '') && !wasBroken(finding),
      },
    );
  }

  /** Records a lost connection or an interruption as a failure of the host. */
  async #reportErrors(run: Run, host: HostRun | undefined, work: () => Promise<boolean>): Promise<boolean> {
    try {
      return await work();
    } catch (error) {
      if (host === undefined) throw error;
      const name = host.target.wanted.host;
      const interrupted = {
        ...createHostFailure(name, 'interrupted during the verification'),
        kind: 'interrupted',
      } as const;
      return failHost(run, host, run.signal?.aborted ? interrupted : toHostFailure(name, error));
    }
  }
}

function isDirector({ target }: HostRun): boolean {
  return target.wanted.director !== null;
}
