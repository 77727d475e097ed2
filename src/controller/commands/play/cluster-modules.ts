/** What playbooks do to the cluster: parts of an apply, drains and hand-overs, each as the command of that name does it. */

import type { Ended } from '../../cluster/apply/apply.ts';
import { absentDirectors, isStuck } from '../../cluster/apply/partial.ts';
import { applyPart, changesOf, whyNotAlone } from '../../cluster/apply/phases.ts';
import type { HostRun, Run } from '../../cluster/apply/run.ts';
import { destroyHosts, undoing } from '../../cluster/destroy/destroy.ts';
import { needsOf } from '../../cluster/destroy/in-use.ts';
import { closeAll, type Reading } from '../../cluster/hosts.ts';
import { type HostPlan, planHosts } from '../../cluster/plan/plan.ts';
import { statesIn, type View } from '../../cluster/plan/snapshot.ts';
import type { Change } from '../../host/operations/operation.ts';
import type { Output } from '../../output/output.ts';
import type { Part, Cluster as PlaybookCluster, Results } from '../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../playbook/definition/module.ts';
import { type ClusterOptions, openCluster, type ReadCluster, readCluster } from '../context/cluster.ts';
import type { Interrupt } from '../context/interrupt.ts';
import { type Locked, underLock } from '../context/locked-run.ts';
import { refuseNeeded, refuseRemovals } from '../context/removal-guards.ts';
import { type Circumstances, drainHosts, failoverFrom, undrainHosts, untilHealthy } from './traffic-modules.ts';

export interface Around extends Pick<Circumstances, 'config' | 'doing' | 'taken'> {
  readonly interrupt: Interrupt;
}

export function clusterOf(given: ClusterOptions, output: Output, { interrupt, ...around }: Around): PlaybookCluster {
  // The playbook's own hosts say whom a task is for; everybody else is looked at.
  const options = { ...given, limit: undefined };
  const { signal } = interrupt;
  // What has begun comes to its end, as every task does.
  const circumstances: Circumstances = { ...around, options, signal, stopping: () => signal.aborted };
  return {
    apply: (part, hosts, check, removals = 0) => applied(options, output, part, { hosts, check, interrupt, removals }),
    undo: (hosts, check) => undone(options, output, { hosts, check, interrupt }),
    drain: (realservers, wish) => drainHosts(circumstances, realservers, wish),
    undrain: (realservers, wish) => undrainHosts(circumstances, realservers, wish),
    failover: (director, wish) => failoverFrom(circumstances, director, wish),
    untilHealthy: (hosts, timeoutMs) => untilHealthy(circumstances, hosts, timeoutMs),
  };
}

type Present = Extract<Reading, { readonly facts: unknown }>;

interface Asked {
  readonly hosts: readonly string[];
  readonly check: boolean;
  readonly interrupt: Interrupt;
}

async function applied(
  options: ClusterOptions,
  output: Output,
  part: Part,
  { hosts, check, interrupt, removals }: Asked & { readonly removals: number },
): Promise<Results> {
  const cluster = await openCluster(options);
  const read = await readCluster(cluster);
  try {
    const plans = planHosts(read.readings, read.shared);
    const recheck = (view: View): void => {
      if (part === 'directors') refuseRemovals(view, String(removals), 'allow_removals=');
    };
    if (!check && plans.some(({ changes }) => changes.length > 0)) recheck(read);
    const foreseen = new Map(hosts.map((host) => [host, foresee(read, plans, part, host)] as const));
    const isWork = [...foreseen.values()].some(({ changed }) => changed);
    if (check || !isWork) return foreseen;
    const directors = cluster.config.directors.map(({ name }) => name);
    const missing = directors.filter((name) => !hosts.includes(name));
    const objection = isStuck(plans, false) ? obstaclesIn(plans) : whyNotAlone(read.shared, part, missing);
    if (objection !== null) return new Map(hosts.map((host) => [host, failed(objection)]));
    const about = {
      ...read,
      why: `playbook on ${cluster.config.cluster}`,
      absent: [],
      recheck,
      interrupt,
      connect: cluster.connect,
    };
    return await performed(about, output, foreseen, (run) => applyPart(run, part, hosts));
  } finally {
    await closeAll(read.readings);
  }
}

/** As `lvsctl destroy --limit`. */
async function undone(options: ClusterOptions, output: Output, { hosts, check, interrupt }: Asked): Promise<Results> {
  const cluster = await openCluster(options);
  const read = await readCluster(cluster);
  try {
    const { config } = cluster;
    const foreseen = new Map(hosts.map((host) => [host, changing(read, host, (one) => undoing(one, read.shared))]));
    const needs = needsOf(config, statesIn(read.readings), hosts);
    const silent = read.readings.flatMap((one) =>
      'failure' in one && one.target.wanted.director !== null ? [one.failure.message] : [],
    );
    const objections = [...silent, ...needs.map(({ why }) => why)];
    if (objections.length > 0) return new Map(hosts.map((host) => [host, failed(objections.join('; '))]));
    if (check || ![...foreseen.values()].some(({ changed }) => changed)) return foreseen;
    const about = { ...read, why: `removal of ${hosts.join(', ')}`, absent: [], interrupt, connect: cluster.connect };
    const recheck = (now: View) => refuseNeeded(now, hosts);
    return await performed({ ...about, recheck }, output, foreseen, (run) => destroyHosts(run, config, hosts));
  } finally {
    await closeAll(read.readings);
  }
}

/** @param foreseen - by host, what would change there */
async function performed(
  about: Locked & Required<Pick<Locked, 'connect'>>,
  output: Output,
  foreseen: Results,
  work: (run: Run) => Promise<Ended>,
): Promise<Results> {
  const { hosts, ended } = await underLock(about, output, async (run) => ({
    hosts: run.hosts,
    ended: await work(run),
  }));
  return new Map([...foreseen].map(([host, wish]) => [host, resultOf(hosts, host, wish, ended)]));
}

function failed(msg: string): ModuleResult {
  return { changed: false, failed: true, msg };
}

function obstaclesIn(plans: readonly HostPlan[]): string {
  const problems = plans.flatMap(({ host, problems: all, failure }) => [
    ...all.map((problem) => `${host}: ${problem}`),
    ...(failure === null ? [] : [failure.message]),
  ]);
  const absent = absentDirectors(plans).map(({ host }) => `${host} is not there`);
  return [...new Set([...problems, ...absent])].join('; ') || 'something stands in the way: see lvsctl plan';
}

/** What would change on a host. */
function foresee(read: ReadCluster, plans: readonly HostPlan[], part: Part, host: string): ModuleResult {
  const problems = plans.find((plan) => plan.host === host)?.problems ?? [];
  if (problems.length > 0) return failed(problems.join('; '));
  return changing(read, host, ({ target, facts }) => changesOf(target, facts, read.shared, part));
}

function changing(read: ReadCluster, host: string, changesIn: (reading: Present) => readonly Change[]): ModuleResult {
  const reading = read.readings.find(({ target }) => target.wanted.host === host);
  if (reading === undefined) return failed(`${host} is not in the topology`);
  if ('failure' in reading) return failed(reading.failure.message);
  const changes = changesIn(reading);
  const shown = changes.map(({ sign, what, why }) => `${sign} ${what} (${why})`);
  return { changed: changes.length > 0, changes: shown, ...(shown.length > 0 ? { shown } : {}) };
}

function resultOf(hosts: readonly HostRun[], host: string, foreseen: ModuleResult, ended: Ended): ModuleResult {
  const run = hosts.find(({ target }) => target.wanted.host === host);
  if (run?.failure) return failed([run.failure.message, ...run.failure.hints].join('. '));
  const other = hosts.find(({ failure }) => failure !== null);
  const isDone = ended === 'done' || (run?.changed ?? 0) > 0 || foreseen.changed === false;
  const why = other?.failure?.message ?? 'the run was stopped before';
  return isDone && foreseen ? foreseen : failed(`not reached, because ${why}`);
}
