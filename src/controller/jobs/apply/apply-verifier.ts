/**
 * Verifies an apply. Each updated director is a canary for the next one, and has the configuration on trial until it has
 * passed. If the change has made things worse there, the updated directors get their previous configuration back. After
 * the last stage, the whole cluster is verified.
 */

import { findPreviousService } from '../../../model/config/find-service.ts';
import { createFinding, type Finding, hasCode, type VerificationReport } from '../../../model/finding.ts';
import { formatCount } from '../../../model/input-limits.ts';
import type { UndoneTrial } from '../../../model/status/agent-state.ts';
import { findReadState, isRead, isUnread } from '../../../model/status/director-view.ts';
import { formatUndoneTrial } from '../../../model/status/trial.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { type PathSample, SAMPLE_PATHS, samplePaths } from '../../judge/verify/path-sample.ts';
import { findLostRoles, findRegressions } from '../../judge/verify/regressions.ts';
import type { Verification } from '../../judge/verify/state-verification.ts';
import { findUnprovenChecks } from '../../judge/verify/unproven-checks.ts';
import { type ChangeHistory, isWorthWaitingFor, judgeVerification, toReport } from '../../judge/verify/verdict.ts';
import {
  type ClusterAccess,
  readDirectors,
  verifyCluster,
  verifyClusterPaths,
} from '../../judge/verify/verify-cluster.ts';
import { createHostFailure, HostError, toHostFailure } from '../../reach/host-failure.ts';
import { failHost, type HostRun, isDirector, type Run, reportActivity } from '../../steps/run/run.ts';
import { listJoiningInstances } from '../../steps/update-directors/join-instances.ts';
import { confirmTrial, findUndoneTrial, setAgentState } from '../../steps/update-directors/trials.ts';
import { type ApplyBaseline, describeChangedHosts, takeBaseline } from './baseline.ts';
import { undoChange } from './undo-change.ts';
import { dependsOnUnprepared, findUnpreparedHosts } from './unprepared-hosts.ts';

export interface ApplyVerification extends VerificationReport {
  /** The directors that got their previous configuration back. */
  readonly restored: readonly string[];
}

/** Says why a change with these findings is undone. */
export function describeRefusal(findings: readonly Finding[]): string {
  const isUnproven = findings.some((finding) => hasCode(finding, 'state.check_unproven'));
  return isUnproven ? 'the change could not be verified' : 'the change made things worse';
}

export class ApplyVerifier {
  readonly access: ClusterAccess;
  readonly #isForced: boolean;
  #baseline: ApplyBaseline | null = null;
  #sample: PathSample | undefined;
  #history: ChangeHistory = {};
  #factsBefore = new Map<HostRun, HostFacts>();
  /** An entry is valid until `conditions`, which describes the cluster at the time of the test, changes. */
  readonly #pathResults = new Map<string, { readonly conditions: string; readonly findings: Finding[] }>();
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
      const isFirstApply = views.every(isUnread);
      const previous = this.#baseline?.config ?? (isFirstApply ? { services: [] } : this.access.config);
      const added = this.access.config.services.filter(
        (service) => findPreviousService(previous, service) === undefined,
      );
      this.#history = { viewsBefore: views, newServices: new Set(added.map(({ name }) => name)) };
      return true;
    });
  }

  /** Whether each updated director is verified, so that it can have the configuration on trial until then. */
  get verifiesCanaries(): boolean {
    return this.#baseline !== null && !this.#isForced;
  }

  /** Verifies a director after its update, and confirms its trial. Returns false if the apply must stop. */
  async verifyCanary(run: Run, host: HostRun): Promise<boolean> {
    const baseline = this.#baseline;
    const director = host.target.wanted.host;
    if (baseline === null || this.#isForced || (host.changed === 0 && baseline.directors.includes(director)))
      return true;
    return this.#reportErrors(run, host, async () => {
      reportActivity(run, host, 'verifying the director');
      const access = { ...this.access, awaited: [director] };
      const verdict = await this.#findRegressions(run, host, access, baseline);
      if (verdict.findings.length > 0) return this.#refuse(run, host, verdict);
      if (findReadState(verdict.views, director)?.config.hash !== run.shared.configHash)
        return this.#stopUnverified(run, host, verdict.views);
      try {
        await confirmTrial(run, host);
        return true;
      } catch (error) {
        const views = await readDirectors(access);
        if (findUndoneTrial(findReadState(views, director), run.shared.configHash) === undefined) throw error;
        return this.#stopUnverified(run, host, views);
      }
    });
  }

  /** A canary that cannot be read, or that no longer runs the new configuration, has not passed. */
  async #stopUnverified(run: Run, host: HostRun, views: Verification['views']): Promise<false> {
    const name = host.target.wanted.host;
    const state = findReadState(views, name);
    const undone = findUndoneTrial(state, run.shared.configHash);
    if (state) setAgentState(host, state);
    if (undone !== undefined) return this.#stopAfterUndo(run, host, undone, views);
    const cause =
      views.filter(isUnread).find(({ director }) => director === name)?.silence ??
      'it no longer runs the new configuration';
    const hint = 'apply again when lvsctl status can read this director';
    return failHost(
      run,
      host,
      createHostFailure(name, `cannot verify the change, so it goes no further: ${cause}`, [hint]),
    );
  }

  /**
   * Verifies the whole cluster. Returns false if clients are not served.
   * @param isPartOfApply - whether later runs of a playbook complete the apply
   */
  async verifyResult(run: Run, hosts: readonly HostRun[], isPartOfApply: boolean): Promise<boolean> {
    const { config } = this.access;
    const [firstHost] = hosts.toSorted((a, b) => Number(isDirector(b)) - Number(isDirector(a)));
    const unprepared = isPartOfApply ? findUnpreparedHosts(run) : new Set<string>();
    const required = hosts.flatMap(({ target, facts }) => (facts.agent?.state ? target.wanted.host : []));
    const isRelevant = (finding: Finding): boolean => !dependsOnUnprepared(config, finding, unprepared);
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
        this.access,
        views,
        views.filter(isRead).map(({ director }) => director),
      );
      const report = judgeVerification(
        config,
        { findings: [...findings, ...paths].filter(isRelevant), views },
        { ...this.#history, required },
      );
      this.#result = { ...report, restored: [] };
      const failure = report.findings.find(({ severity }) => severity === 'failure');
      const blamed = hosts.find(({ target }) => target.wanted.host === failure?.director) ?? firstHost;
      if (failure === undefined || blamed === undefined) return report.passed;
      const message = `the cluster fails its verification: ${failure.message}`;
      return failHost(run, blamed, createHostFailure(blamed.target.wanted.host, message));
    });
  }

  /** Finds none on a director that cannot be read or has gone back. */
  async #findRegressions(
    run: Run,
    host: HostRun,
    access: ClusterAccess,
    baseline: ApplyBaseline,
  ): Promise<Verification> {
    const { config } = access;
    const director = host.target.wanted.host;
    const unprepared = findUnpreparedHosts(run);
    const heldInstances = [
      ...run.shared.pins.map(({ instance }) => instance),
      ...listJoiningInstances(host.facts.agent?.state),
    ];
    const isUpdated = (views: Verification['views']) =>
      findReadState(views, director)?.config.hash === run.shared.configHash;
    const describeUpdate = (views: Verification['views']) => {
      const unchanged = views.flatMap((view) =>
        isRead(view) && view.state.config.hash === run.shared.configHash ? [] : [view.director],
      );
      return { director, config, unchanged, views, heldInstances };
    };
    const judge = ({ findings, views }: Verification): Finding[] => {
      if (!isUpdated(views)) return [];
      const relevant = findings.filter((finding) => !dependsOnUnprepared(config, finding, unprepared));
      return findRegressions(baseline, describeUpdate(views), relevant);
    };
    const state = await verifyCluster(access, {
      paths: false,
      awaitsChecksOn: director,
      isAwaited: (finding, { views }) =>
        finding.severity === 'not-verified'
          ? finding.director === director && isUpdated(views)
          : judge({ findings: [finding], views }).length > 0,
      onWait: ({ message }) => reportActivity(run, host, `verifying the director: ${message}`),
    });
    if (!isUpdated(state.views)) return { ...state, findings: [] };
    const regressions = [...judge(state), ...findLostRoles(baseline, describeUpdate(state.views))];
    if (regressions.length === 0) regressions.push(...findUnprovenChecks(baseline, describeUpdate(state.views)));
    if (regressions.length > 0) return { ...state, findings: regressions };
    const paths = await this.#verifyPaths(run, access, state.views, [director]);
    const isUnprobed = (finding: Finding): boolean =>
      finding.code === 'path.probe_unsupported' && finding.director === director;
    const unanswered = baseline.findings.some(isUnprobed) ? undefined : paths.find(isUnprobed);
    if (unanswered !== undefined)
      throw new HostError(director, `cannot verify the change, so it goes no further: ${unanswered.message}`);
    return { ...state, findings: judge({ ...state, findings: paths }) };
  }

  /** A result is reused until the apply changes the director or a realserver, or a role or health changes. */
  async #verifyPaths(
    run: Run,
    access: ClusterAccess,
    views: Verification['views'],
    directors: readonly string[],
  ): Promise<Finding[]> {
    if (this.access.config.services.length === 0) return [];
    const describeConditions = (director: string): string => {
      const state = findReadState(views, director);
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
    const findings = await verifyClusterPaths(access, { directors: untested, views }, this.#sample);
    for (const name of untested) {
      const own = findings.filter(({ director }) => director === name);
      this.#pathResults.set(name, { conditions: describeConditions(name), findings: own });
    }
    return directors.flatMap((name) => this.#pathResults.get(name)?.findings ?? []);
  }

  /** Handles a canary whose agent has gone back by itself. */
  async #stopAfterUndo(run: Run, host: HostRun, undone: UndoneTrial, views: Verification['views']): Promise<false> {
    const { cause, reason } = undone;
    const director = host.target.wanted.host;
    if (cause === 'worse' || cause === 'fault') {
      const finding = createFinding('state.trial_undone', { director }, `${director}: ${reason}`);
      return this.#refuse(run, host, { findings: [finding], views }, cause === 'fault');
    }
    host.trial = undefined;
    const hint = 'lvsctl status shows the cluster; apply again when it is healthy';
    return failHost(run, host, createHostFailure(director, formatUndoneTrial(undone), [hint]));
  }

  async #refuse(run: Run, canary: HostRun, regressions: Verification, isFault = false): Promise<false> {
    const findings = regressions.findings.map((finding): Finding => ({ ...finding, severity: 'failure' }));
    const reason = `${describeRefusal(findings)}: ${findings[0]?.message}`;
    const hasConflict = isFault || findings.some((finding) => hasCode(finding, 'state.address_conflict'));
    const change = { canary, factsBefore: this.#factsBefore, views: regressions.views, reason, hasConflict };
    this.#result = { ...toReport(findings), restored: [] };
    if (this.#baseline === null) return false;
    const { restored, left } = await undoChange(run, this.access, { ...change, baseline: this.#baseline });
    this.#result = { ...toReport(findings), restored };
    const outcome = left.length === 0 ? 'was restored' : `could NOT be restored on ${left.join(' and ')}`;
    const failure = createHostFailure(
      canary.target.wanted.host,
      `the previous configuration ${outcome} after ${reason}`,
    );
    return failHost(run, canary, { ...failure, kind: left.length === 0 ? 'policy' : 'failed' });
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
