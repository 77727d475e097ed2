/** Drains, hand-overs and health for playbooks: the directors are asked and told as by the commands of these names. */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { Config } from '../../../model/config/config.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import type { DirectorFailure } from '../../cluster/broadcast.ts';
import { directorAgent } from '../../cluster/director-agent.ts';
import { type Drained, drain } from '../../cluster/drain/drain.ts';
import { objectionsAt, ordersFor, persistentIn, timeoutOf } from '../../cluster/drain/drain-plan.ts';
import { leftText } from '../../cluster/drain/progress.ts';
import { undrain } from '../../cluster/drain/undrain.ts';
import { connections, handOver } from '../../cluster/failover/failover.ts';
import { type Move, planFailover } from '../../cluster/failover/failover-plan.ts';
import { HostError } from '../../cluster/failure.ts';
import { takeLock } from '../../cluster/lock.ts';
import { closeDirectors, openDirectors, type Watched, watch } from '../../cluster/poll-directors.ts';
import type { DrainWish, FailoverWish, Results, UndrainWish } from '../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../playbook/definition/module.ts';
import { besideOthers, type TakingBack, takingBack } from '../../playbook/drain-ownership.ts';
import { whyUnwell } from '../../playbook/host-health.ts';
import { type ClusterOptions, openCluster } from '../context/cluster.ts';
import { type DirectorsAsked, known, operator, withDirectors } from '../context/director-session.ts';
import { lockFailure } from '../context/lock-failure.ts';

export interface Circumstances {
  readonly config: Config;
  readonly options: ClusterOptions;
  readonly doing: (host: string, what: string) => void;
  /** Realservers that this run has drained and not given back. */
  readonly taken: Set<string>;
  readonly stopping: () => boolean;
  readonly signal: AbortSignal;
}

export async function drainHosts(around: Circumstances, hosts: readonly string[], wish: DrainWish): Promise<Results> {
  const names = servingIn(around.config, hosts, wish.services);
  const others = all(hosts, { changed: false });
  if (names.length === 0) return others;
  const request = { verb: 'drain', names, services: wish.services } as const;
  const work = (asked: DirectorsAsked) => drained(around, asked, names, wish);
  return new Map([...others, ...(await withDirectors(around.options, request, work, around.signal))]);
}

/** Those that any of these services has. @throws Failure 5 for a service that is not there */
function servingIn(config: Config, hosts: readonly string[], wanted: readonly string[] | null): string[] {
  known(config, { names: [], services: wanted });
  const meant = config.services.filter(({ name }) => wanted === null || wanted.includes(name));
  return hosts.filter((host) => meant.some(({ realservers }) => realservers.some(({ name }) => name === host)));
}

async function drained(
  { doing, stopping, taken }: Circumstances,
  { config, subjects, states, agents, absent }: DirectorsAsked,
  names: readonly string[],
  { check, wait, timeoutMs, reason, force }: DrainWish,
): Promise<Results> {
  const why = force ? [] : [...absent.map(({ message }) => message), ...objectionsAt(config, states, subjects)];
  if (why.length > 0) return all(names, failed(`nothing is drained: ${why.join('; ')}`));
  const own = subjects.flatMap((subject) => besideOthers(states, subject, reason));
  const orders = ordersFor(states, own, { reason: null, forMs: null }).map((order) => ({ ...order, reason }));
  const isNew = (name: string) => orders.some(({ realservers }) => realservers.includes(name));
  if (check) return new Map(names.map((name) => [name, { changed: isNew(name) }]));
  for (const name of names.filter(isNew)) taken.add(name);
  const { realservers, failures } = await drain({
    subjects,
    orders,
    directors: agents,
    owner: operator(),
    persistent: persistentIn(config),
    doing,
    stopping,
    waitMs: wait ? (timeoutMs ?? timeoutOf(config, subjects)) : null,
  });
  const [failure] = [...absent, ...failures];
  if (failure !== undefined) return all(names, failed(failure.message));
  return new Map(realservers.map((one) => [one.realserver, drainResult(one, isNew(one.realserver))]));
}

function drainResult({ outcome, seconds, left }: Drained, changed: boolean): ModuleResult {
  if (outcome === 'drained' || outcome === 'empty') return { changed, seconds };
  const why = {
    timeout: 'not empty in time',
    interrupted: 'interrupted',
    ended: 'somebody has taken it back',
    unknown: 'no director can be asked',
  };
  return { ...failed(`${why[outcome]}, and it stays drained: ${leftText(left)}`), seconds };
}

export async function undrainHosts(
  { options, signal, config, taken }: Circumstances,
  hosts: readonly string[],
  { services, reason, check }: UndrainWish,
): Promise<Results> {
  const names = servingIn(config, hosts, services);
  const others = all(hosts, { changed: false });
  if (names.length === 0) return others;
  const work = async ({ subjects, states, agents, absent }: DirectorsAsked): Promise<Results> => {
    const backs = subjects.map((subject) => takingBack(states, subject, reason));
    const [failure] = [...absent, ...(check ? [] : await takeBack(backs, agents))];
    if (failure !== undefined) return all(names, failed(failure.message));
    for (const { subject, isRefused } of backs) if (!check && !isRefused) taken.delete(subject.realserver);
    return new Map(backs.map((back) => [back.subject.realserver, undrainResult(back)]));
  };
  return new Map([...others, ...(await withDirectors(options, { verb: 'undrain', names, services }, work, signal))]);
}

/** @returns the directors that have failed */
async function takeBack(backs: readonly TakingBack[], directors: DirectorsAsked['agents']): Promise<DirectorFailure[]> {
  const failures: DirectorFailure[] = [];
  for (const alike of Map.groupBy(backs, ({ services }) => JSON.stringify(services)).values()) {
    const services = alike[0]?.services ?? null;
    if (services?.length === 0) continue;
    failures.push(...(await undrain({ subjects: alike.map(({ subject }) => subject), services, directors })).failures);
  }
  return failures;
}

function undrainResult({ services, isRefused, stays }: TakingBack): ModuleResult {
  if (isRefused) return failed('it is drained in every service, which cannot be taken back for some of them');
  return { changed: services?.length !== 0, ...(stays === null ? {} : { shown: stays }) };
}

function all(names: readonly string[], result: ModuleResult): Results {
  return new Map(names.map((name) => [name, result]));
}

function failed(msg: string): ModuleResult {
  return { changed: false, failed: true, msg };
}

async function watching<Result>(
  { options }: Circumstances,
  work: (config: Config, watched: readonly Watched[]) => Promise<Result>,
): Promise<Result> {
  const { config, targets, connect } = await openCluster(options);
  const watched = await openDirectors(
    targets.filter(({ wanted }) => wanted.director !== null),
    connect,
  );
  try {
    return await work(config, watched);
  } finally {
    await closeDirectors(watched);
  }
}

/** Every role that it has, or the one that is named; with `back` whatever is not where the topology prefers it. */
export function failoverFrom(around: Circumstances, director: string, wish: FailoverWish): Promise<ModuleResult> {
  return watching(around, async (config, watched) => {
    const missing = watched.find(({ failure }) => failure !== null)?.failure;
    if (missing) return failed(`a failover needs every director: ${missing.message}`);
    const agents = watched.flatMap(({ connection }) => connection ?? []);
    const lock = wish.check
      ? null
      : await takeLock(agents, holder(`failover of ${config.cluster}`), { signal: around.signal }).catch(
          (error: unknown) => {
            throw lockFailure(error, around.signal);
          },
        );
    try {
      return await handAll(around, config, watched, director, wish);
    } finally {
      await lock?.release();
    }
  });
}

async function handAll(
  around: Circumstances,
  config: Config,
  watched: readonly Watched[],
  director: string,
  wish: FailoverWish,
): Promise<ModuleResult> {
  const done: string[] = [];
  for (let views = await watch(watched); !around.stopping(); views = await watch(watched)) {
    const role = wish.back ? wish.instance : nextRole(views, director, wish.instance);
    const { instance, to, back } = { ...wish, instance: role ?? null };
    const [move] = role === undefined ? [] : planFailover(config, views, { instance, to, back }).moves;
    if (move === undefined) break;
    done.push(`${move.instances.join(' and ')}: ${move.from} → ${move.to}`);
    if (wish.check) break;
    const problem = await moveRole(around, config, watched, move, wish.waitMs);
    if (problem !== null) return failed(problem);
  }
  return { changed: done.length > 0, moved: done };
}

/** @returns null: it is done */
async function moveRole(
  { doing, stopping }: Circumstances,
  config: Config,
  watched: readonly Watched[],
  move: Move,
  waitMs: number,
): Promise<string | null> {
  const agents = watched.flatMap(({ target: { wanted }, connection }) =>
    connection === null ? [] : [[wanted.host, directorAgent(wanted.host, connection)] as const],
  );
  const oldAddresses = config.directors.find(({ name }) => name === move.from)?.dips ?? [];
  const result = await handOver({
    move,
    directors: new Map(agents),
    waitMs,
    doing,
    stopping,
    mayLose: async () => false,
    oldAddresses: oldAddresses.map(({ address }) => address),
  });
  if (result.outcome === 'failed') return result.message;
  if (result.outcome === 'refused') return `${connections(result.lost)} would be lost (NAT)`;
  return (result.left ?? 0) > 0 ? `${move.to} does not know ${connections(result.left ?? 0)} yet` : null;
}

function holder(why: string) {
  return { token: randomUUID(), who: operator(), since: new Date().toISOString(), why };
}

/** A role that this director has and that is to go; undefined: there is none. */
function nextRole(views: readonly DirectorView[], director: string, wanted: string | null): string | undefined {
  const instances = views.find((view) => view.director === director)?.state?.vrrp.instances ?? [];
  return instances.find(({ name, state }) => state === 'MASTER' && (wanted === null || name === wanted))?.name;
}

const POLL_MS = 2_000;

export async function untilHealthy(
  around: Circumstances,
  hosts: readonly string[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, string>> {
  const until = performance.now() + timeoutMs;
  const fromMs = new Map<string, number>();
  for (;;) {
    const unwell = await watching(around, async (config, watched) => {
      const views = await watch(watched);
      for (const { director, state } of views)
        if (state !== null) fromMs.set(director, fromMs.get(director) ?? state.at);
      return new Map(hosts.flatMap((host) => toEntry(host, whyUnwell(config, views, host, fromMs))));
    });
    if (unwell.size === 0 || performance.now() > until) return unwell;
    if (around.stopping()) throw new HostError(hosts.join(', '), 'not waited for any longer');
    for (const [host, why] of unwell) around.doing(host, why);
    await pause(POLL_MS, undefined, { signal: around.signal });
  }
}

function toEntry(host: string, why: string | null): [string, string][] {
  return why === null ? [] : [[host, why]];
}
