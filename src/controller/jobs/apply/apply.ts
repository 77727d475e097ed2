/**
 * Retires the directors that have left the topology, and then applies a plan in stages:
 * 1. Realservers get their new settings, while the agent release is uploaded to all directors.
 * 2. Directors are updated one at a time, each on trial until it is verified (trials.ts).
 * 3. Realservers get their routes for NAT replies, once a director has the gateway address.
 * 4. Old settings are removed from realservers, when no director sends traffic that needs them. Realservers that
 * have left the topology are cleaned up.
 *
 * A change that makes things worse on a director is undone (see apply-verifier.ts). Any other failure stops the run
 * without a rollback. The next run finds and applies the remaining changes.
 */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { isRead } from '../../../model/status/director-view.ts';
import { narrowsReturnRoute } from '../../host/desired/combine-networks.ts';
import type { RealserverNetwork } from '../../host/desired/desired-host.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import { buildReturnRouteState, keepDirectorSettingsInUse } from '../../host/operations/realserver-update-phases.ts';
import { removesTunnel } from '../../host/operations/tunnels.ts';
import { buildHostContext } from '../../judge/plan/plan.ts';
import { type ClusterAccess, readDirectors } from '../../judge/verify/verify-cluster.ts';
import { createHostFailure } from '../../reach/host-failure.ts';
import { type PollClock, SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { convergeHost, failHost, type HostRun, type Run, type RunOutcome } from '../../steps/run/run.ts';
import { waitForAgents } from '../../steps/run/wait-for-agents.ts';
import { withExchangeKey } from '../../steps/update-directors/distribute-peer-sync-key.ts';
import {
  awaitJoin,
  guardAnnouncements,
  isJoining,
  sortJoinersLast,
} from '../../steps/update-directors/guard-announcements.ts';
import { prepareJoins } from '../../steps/update-directors/join-instances.ts';
import { pinBackups, unpinBackups } from '../../steps/update-directors/pin-backups.ts';
import { canGoBack, findUndoneTrial, withTrial } from '../../steps/update-directors/trials.ts';
import {
  applyDirector,
  hasDirectorChanges,
  sortDirectorsForApply,
} from '../../steps/update-directors/update-directors.ts';
import { stageReleases } from '../../steps/update-directors/upload-agent-release.ts';
import type { ApplyVerifier } from './apply-verifier.ts';
import { switchDefaultRoute } from './default-route.ts';
import { findNewInstances, moveToPreferredDirectors } from './move-to-preferred-master.ts';
import { prepareRealserver } from './prepare-realservers.ts';
import { cleanUpRemovedRealservers } from './removed-hosts/clean-up-realservers.ts';
import { retireRemovedDirectors } from './removed-hosts/retire-directors.ts';

/** How long to wait for the connections of removed realservers to end: the default `drain.timeout`, and a margin. */
const REMOVAL_DRAIN_TIMEOUT_MS = 630_000;
const POLL_MS = 1_000;

export type ApplyStage =
  | 'removed directors'
  | 'baseline'
  | 'realservers'
  | 'holds'
  | 'directors'
  | 'release of holds'
  | 'return routes'
  | 'default routes'
  | 'hand-over'
  | 'clean-up'
  | 'removed realservers'
  | 'verification';

/** Limits an apply to some stages and hosts. The state of the other hosts is still taken into account. */
export interface ApplyScope {
  readonly stages: readonly ApplyStage[];
  readonly hosts: readonly string[];
}

/**
 * Applies the planned changes to the hosts, one stage after another.
 * @param scope - the stages and hosts to include; if absent, all stages run on all hosts
 */
export async function applyHosts(initialRun: Run, verifier: ApplyVerifier, scope?: ApplyScope): Promise<RunOutcome> {
  const directors = initialRun.hosts.filter(({ target }) => target.wanted.director !== null);
  const selected = initialRun.hosts.filter(({ target }) => scope?.hosts.includes(target.wanted.host) ?? true);
  const changing = selected.filter((host) => directors.includes(host));
  const others = selected.filter((host) => !directors.includes(host));
  const run = await withExchangeKey(initialRun, directors);
  if (run === null) return 'failed';
  // Find the newly created VRRP instances. At the end of the apply, each of them is moved to its preferred director.
  // Exclude the instances with an incompatible VRRP change: they look new but were already running, so they keep their
  // current MASTER.
  const createdInstances = findNewInstances(directors).filter(
    (name) => !run.shared.pins.some(({ instance }) => instance === name),
  );
  const stages: (readonly [name: ApplyStage, work: () => Promise<boolean>])[] = [
    ['removed directors', () => retireRemovedDirectors(run, directors, verifier.access)],
    [
      'baseline',
      () =>
        verifier.takeBaseline(
          run,
          selected.filter((host) => hasPendingChanges(run, host)),
        ),
    ],
    ['realservers', () => prepareHosts(run, changing, others)],
    ['holds', () => pinBackups(run, directors)],
    ['directors', () => updateDirectors(run, changing, verifier)],
    ['release of holds', () => unpinBackups(run, directors)],
    [
      'return routes',
      () =>
        runInParallel(others, (host) =>
          convergeHost(run, host, buildReturnRouteState(host.target.wanted, host.facts), {
            doing: 'routing the replies through the directors',
            done: 'routed the replies through the directors',
          }),
        ),
    ],
    ['default routes', () => runInParallel(others, (host) => switchDefaultRoute(run, host))],
    ['hand-over', () => moveToPreferredDirectors(run, directors, createdInstances)],
    ['clean-up', () => cleanUp(run, directors, others, verifier.access)],
    ['removed realservers', () => cleanUpRemovedRealservers(run, directors)],
    ['verification', () => verifier.verifyResult(run, selected, scope !== undefined)],
  ];
  for (const [name, work] of stages) {
    if (scope !== undefined && !scope.stages.includes(name)) continue;
    if (run.stopping()) return 'stopped';
    run.emit({ type: 'stage', name });
    if (!(await work())) return run.stopping() ? 'stopped' : 'failed';
  }
  return 'done';
}

function hasPendingChanges({ shared }: Run, { target, facts }: HostRun): boolean {
  const { changes, steps } = planHostChanges(target.wanted, facts, buildHostContext(facts, shared));
  return changes.length + steps.length > 0;
}

function updateDirectors(run: Run, hosts: readonly HostRun[], verifier: ApplyVerifier): Promise<boolean> {
  const ordered = sortJoinersLast(verifier.access.config, sortDirectorsForApply(hosts), run.hosts);
  return runInSequence(run, ordered, (host) => updateDirector(run, host, verifier));
}

async function updateDirector(run: Run, host: HostRun, verifier: ApplyVerifier): Promise<boolean> {
  const joins = isJoining(verifier.access.config, host);
  if (!(await guardAnnouncements(run, host, verifier.access))) return false;
  if (!(await prepareJoins(run, host, verifier.access))) return false;
  const isTrial = verifier.verifiesCanaries && canGoBack(run, host);
  const update = (own: Run): Promise<boolean> => applyAndVerify(own, host, verifier);
  if (!(await (isTrial ? withTrial(run, host, update) : update(run)))) return false;
  // The director has kept the settings that it would have needed for going back.
  if (isTrial && hasDirectorChanges(run, host) && !(await update(run))) return false;
  return !joins || (await awaitJoin(run, host, verifier.access));
}

async function applyAndVerify(run: Run, host: HostRun, verifier: ApplyVerifier): Promise<boolean> {
  const { isTrial: _, ...shared } = run.shared;
  const findUndoneAt = () => findUndoneTrial(host.facts.agent?.state, shared.configHash)?.at;
  const earlierAt = findUndoneAt();
  const isReady = await applyDirector(run, host);
  // The new configuration may be the reason why the director is not ready. It must then be undone.
  const hasArrived = host.facts.agent?.state?.config.hash === shared.configHash || findUndoneAt() !== earlierAt;
  if (!isReady && !(host.failure?.kind === 'failed' && hasArrived)) return false;
  return (await verifier.verifyCanary({ ...run, shared }, host)) && isReady;
}

/** Prepares the realservers and, in parallel, uploads the release without activating it. */
async function prepareHosts(run: Run, directors: readonly HostRun[], others: readonly HostRun[]): Promise<boolean> {
  const [staged, prepared] = await Promise.all([
    stageReleases(run, directors),
    runInParallel(others, (host) => prepareRealserver(run, host)),
  ]);
  return staged && prepared;
}

/** Runs `work` on all hosts in parallel. A failure on one host does not cancel the others. */
async function runInParallel(hosts: readonly HostRun[], work: (host: HostRun) => Promise<boolean>): Promise<boolean> {
  const results = await Promise.all(hosts.map(work));
  return results.every((done) => done);
}

async function runInSequence(
  run: Run,
  hosts: readonly HostRun[],
  work: (host: HostRun) => Promise<boolean>,
): Promise<boolean> {
  for (const host of hosts) {
    if (run.stopping() || !(await work(host))) return false;
  }
  return true;
}

/** Only if all directors have confirmed the change, because any other may still send traffic the old way. */
async function cleanUp(
  run: Run,
  directors: readonly HostRun[],
  others: readonly HostRun[],
  access: ClusterAccess,
): Promise<boolean> {
  if (run.absent.length > 0) return true;
  const hostsWithRemovals = others.filter(({ target, facts }) =>
    removesActiveResource(target.wanted.placed, facts.placed),
  );
  const directorsWithRemovals = directors.filter(
    ({ target: { wanted }, facts }) => keepDirectorSettingsInUse(wanted, facts) !== wanted,
  );
  const pending = [...others.filter((host) => hasPendingChanges(run, host)), ...directorsWithRemovals];
  if (pending.length === 0) return true;
  const behind = (await readDirectors(access)).flatMap((view) =>
    isRead(view) && view.state.config.hash === run.shared.configHash && view.state.trial === undefined
      ? []
      : view.director,
  );
  if (behind.length > 0) {
    const names = pending.map(({ target }) => target.wanted.host).join(', ');
    const message = `the old settings stay on ${names}, because ${behind.join(', ')} may still need them. Run lvsctl apply for all directors.`;
    run.emit({ type: 'warning', message });
    return true;
  }
  if (
    hostsWithRemovals.length + directorsWithRemovals.length > 0 &&
    !(await waitForRemovedRealservers(run, directors, access.time ?? SYSTEM_POLL_CLOCK))
  )
    return false;
  return runInParallel(pending, (host) =>
    convergeHost(run, host, host.target.wanted, { doing: 'removing old settings', done: 'removed old settings' }),
  );
}

/** Whether the change removes a VIP, tunnel or return route that existing connections may still need. */
function removesActiveResource(wanted: RealserverNetwork, placed: RealserverNetwork): boolean {
  const losesVip = placed.vips.some(({ address }) => !wanted.vips.some((vip) => vip.address === address));
  return losesVip || removesTunnel(wanted, placed) || narrowsReturnRoute(wanted.returnRoute, placed.returnRoute);
}

/** The directors forward their connections until these have ended. */
async function waitForRemovedRealservers(run: Run, directors: readonly HostRun[], time: PollClock): Promise<boolean> {
  const findObstacle = ({ ipvs: { leaving } }: AgentState): string | null =>
    leaving.length === 0 ? null : `removed realservers still have connections: ${leaving.join(', ')}`;
  const wait = { intervalMs: POLL_MS, timeoutMs: REMOVAL_DRAIN_TIMEOUT_MS, isStale: true, canStop: true, time };
  const end = await waitForAgents(run, directors, { ...wait, findObstacle });
  if (typeof end === 'boolean') return end;
  const message = `${end.why}; the old settings of the realservers were kept`;
  const hint = 'run lvsctl apply again when lvsctl status no longer shows them as draining';
  return failHost(run, end.host, createHostFailure(end.host.target.wanted.host, message, [hint]));
}
