/** Withdraws a removed director while its connection sync still runs, and waits until its traffic has moved. */

import { listAnnouncedVips } from '../../../../model/config/bgp.ts';
import type { Finding } from '../../../../model/finding.ts';
import { hasCapability } from '../../../../model/status/capabilities.ts';
import { surveyCluster } from '../../../judge/diagnose/examine-directors.ts';
import { type ClusterAccess, readDirectors } from '../../../judge/verify/verify-cluster.ts';
import { createDirectorAgent } from '../../../reach/director-agent.ts';
import { createHostFailure, toHostFailure } from '../../../reach/host-failure.ts';
import { SYSTEM_POLL_CLOCK } from '../../../reach/poll-clock.ts';
import { readRecords } from '../../../reach/records/director-records.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../../../steps/run/run.ts';
import { DEFAULT_WITHDRAWAL_TIMEOUT_MS, withdrawDirector } from '../../../steps/take-out/withdraw-director.ts';
import { findWithdrawalObjections } from '../../../steps/take-out/withdrawal-objections.ts';

/** Returns false, and fails the run, if the remaining directors cannot carry its announcements. */
export async function checkRemovedAnnouncer(run: Run, host: HostRun, access: ClusterAccess): Promise<boolean> {
  const own = host.facts.agent?.state;
  if (own?.bgp === undefined) return true;
  try {
    const views = await readDirectors(access);
    const [objection] = findWithdrawalObjections(access.config, own, views, await verifyRunning(run, host, access));
    return objection === undefined || refuse(run, host, objection, ['add or repair the other directors first']);
  } catch (error) {
    return failHost(run, host, toHostFailure(host.target.wanted.host, error));
  }
}

/** Verifies the configuration that the directors run now, because the new one is not applied yet. */
async function verifyRunning(run: Run, host: HostRun, access: ClusterAccess): Promise<readonly Finding[]> {
  const name = host.target.wanted.host;
  const { running } = await readRecords(name, host.connection, run.shared.digest);
  if (running === null) return [];
  reportActivity(run, host, 'verifying the other directors');
  const connections = new Map([...access.connections, [name, host.connection]]);
  return (await surveyCluster({ ...access, config: running.config, connections }, { isAwaited: () => false })).findings;
}

/** An agent of release 0.15.0 cannot be withdrawn. It removes its routes 3 s before it stops. */
export async function withdrawRemovedDirector(run: Run, host: HostRun, access: ClusterAccess): Promise<boolean> {
  const [name, own] = [host.target.wanted.host, host.facts.agent?.state];
  if (!own?.bgp?.announcements.length || !hasCapability(own, 'withdrawal')) return true;
  const kept = new Set<string>(listAnnouncedVips(access.config));
  try {
    const problem = await withdrawDirector({
      agent: createDirectorAgent(name, host.connection, run.signal),
      readViews: () => readDirectors(access),
      request: own.bgp.withdrawal ? null : { owner: 'lvsctl apply', reason: 'removed from the topology' },
      // The traffic of a VIP that leaves the topology too is expected to end.
      isForced: own.bgp.announcements.some(({ vips }) => !vips.some((vip) => kept.has(vip))),
      timeoutMs: DEFAULT_WITHDRAWAL_TIMEOUT_MS,
      doing: (what) => reportActivity(run, host, what),
      stopping: run.stopping,
      time: access.time ?? SYSTEM_POLL_CLOCK,
    });
    if (problem === null || problem.outcome === 'interrupted') return problem === null;
    const next = problem.outcome === 'timeout' ? [`${name} stays withdrawn; afterwards, run lvsctl apply again`] : [];
    return refuse(run, host, problem.why, [...problem.hints, ...next]);
  } catch (error) {
    return failHost(run, host, toHostFailure(name, error));
  }
}

/** The exit code comes from the hosts of the topology, so one of its directors carries the refusal. */
function refuse(run: Run, removed: HostRun, why: string, hints: readonly string[]): boolean {
  const failure = createHostFailure(removed.target.wanted.host, `cannot remove this director: ${why}`, hints);
  const director = run.hosts.find(({ target }) => target.wanted.director !== null);
  return failHost(run, director ?? removed, { ...failure, kind: 'policy' });
}
