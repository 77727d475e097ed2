/** Implements the playbook module `undrain`, which returns a realserver to service only if its paths work. */

import { summarizeFailures, verifyDrainedRealserver } from '../../../jobs/maintain/maintenance-verifier.ts';
import type { ResultsByHost, UndrainTaskOptions } from '../../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../../playbook/definition/module-result.ts';
import { releaseDrains } from '../../../steps/drain/undrain.ts';
import { type DrainRelease, hasChanges, planDrainRelease } from '../../../steps/drain/work-drains.ts';
import { type DirectorSession, withDirectors } from '../../context/director-session.ts';
import { createFailedResult, filterServingHosts, mapAllTo, type TrafficContext } from './drain-and-health-modules.ts';

export async function undrainHosts(
  { options, signal, config, drainedHosts }: TrafficContext,
  hosts: readonly string[],
  { services, reason, force, check }: UndrainTaskOptions,
): Promise<ResultsByHost> {
  const names = filterServingHosts(config, hosts, services);
  const others = mapAllTo(hosts, { changed: false });
  if (names.length === 0) return others;
  const work = async (session: DirectorSession): Promise<ResultsByHost> => {
    const claim = reason === null ? null : (text: string) => text === reason;
    const releases = session.subjects.map((subject) => planDrainRelease(session.states, subject, claim));
    const broken = check || force ? new Map<string, ModuleResult>() : await findBrokenPaths(session, releases);
    const allowed = releases.filter(({ target }) => !broken.has(target.realserver));
    const { failures, warnings } = await releaseDrains(check ? [] : allowed, session.agents);
    const [failure] = [...session.absent, ...failures];
    if (failure !== undefined) return mapAllTo(names, createFailedResult(failure.message));
    for (const { target, isRefused } of allowed) if (!check && !isRefused) drainedHosts.delete(target.realserver);
    const results = allowed.map((release) => [release.target.realserver, toResult(release, warnings)] as const);
    return new Map([...results, ...broken]);
  };
  return new Map([...others, ...(await withDirectors(options, { verb: 'undrain', names, services }, work, signal))]);
}

/** Returns a failed result for each realserver that would get traffic that it cannot serve. */
async function findBrokenPaths(
  { withAccess, absent }: DirectorSession,
  releases: readonly DrainRelease[],
): Promise<Map<string, ModuleResult>> {
  const broken = new Map<string, ModuleResult>();
  for (const { target } of releases.filter(hasChanges)) {
    const all = await withAccess([target.realserver], (access) => verifyDrainedRealserver(access, target));
    // The task fails because of an absent director, but the others need not keep a working realserver out.
    const findings = all.filter(({ director }) => !absent.some(({ host }) => host === director));
    // Where a realserver fails its health checks, the checks keep traffic away from it.
    const unhealthy = findings.filter(({ code }) => code === 'path.realserver_unhealthy').map(({ service }) => service);
    const problem = summarizeFailures(findings.filter(({ service }) => !unhealthy.includes(service)));
    if (problem === null) continue;
    const message = `it stays drained: ${problem.why}; to undrain it anyway, set \`force: true\``;
    broken.set(target.realserver, createFailedResult(message));
  }
  return broken;
}

function toResult(release: DrainRelease, warnings: readonly string[]): ModuleResult {
  const { isRefused, remaining } = release;
  if (isRefused)
    return createFailedResult('cannot undrain only some services: the realserver is drained in all services');
  const drains = remaining ? [`still drained by ${remaining.owner}: ${remaining.reason ?? 'no reason given'}`] : [];
  const notes = [...drains, ...warnings];
  return { changed: hasChanges(release), ...(notes.length === 0 ? {} : { shown: notes.join('; ') }) };
}
