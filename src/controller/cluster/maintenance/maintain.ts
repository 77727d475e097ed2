/**
 * Rolling maintenance, batch by batch: out of every director's table, until empty; the work; until every director's checks have
 * passed again; back. One rule ends it early: nothing new is begun once more than `maxFail` of all hosts have failed, whatever the
 * reason. A host whose work has failed stays drained; one whose work has not begun never does.
 */
import type { Config } from '../../../model/config/config.ts';
import { markedDrains } from '../drain/ownership.ts';
import type { Time } from '../failover/failover.ts';
import { failureOf, type HostFailure, hostFailure } from '../failure.ts';
import { batchSize, type Size } from './batch-size.ts';
import { inOrder, type MaintainedHost, nextBatch, subjectsIn } from './batches.ts';
import type { Work, WorkEnd } from './command-work.ts';
import { allStates, type Crew } from './director-connections.ts';
import { giveBack, takeOut } from './drain-realservers.ts';
import { handAway, whyAway } from './evacuate-director.ts';
import { whyUnhealthy } from './realserver-health.ts';

export interface Maintenance {
  readonly config: Config;
  readonly hosts: readonly MaintainedHost[];
  readonly crew: Crew;
  readonly work: Work;
  readonly owner: string;
  readonly serial: readonly Size[];
  readonly maxFail: number;
  /** For each wait; null: drain.timeout of the services, 30 minutes for the work, 5 until it is healthy. */
  readonly timeoutMs: number | null;
  readonly tell: Telling;
  /** Nothing new is begun. */
  readonly stopping: () => boolean;
  /** Nothing is waited for any longer. */
  readonly signal: AbortSignal;
  readonly time: Time;
}

/** As src/controller/output's Progress. */
export interface Telling {
  doing(host: string, what: string): void;
  done(host: string, what: string, finish: 'good' | 'changed' | 'bad' | 'attention'): void;
  line(text: string): void;
  said(host: string, line: string): void;
}

export interface Maintained {
  readonly host: string;
  /** left: its command may still run, and nobody waits for it. */
  readonly outcome: 'done' | 'failed' | 'unhealthy' | 'left';
  readonly failure: HostFailure | null;
  readonly seconds: number;
}

/** Why not all was done. */
export interface Stop {
  readonly kind: 'policy' | 'interrupted' | HostFailure['kind'];
  readonly why: string;
  readonly hints: readonly string[];
}

export interface MaintenanceEnd {
  readonly hosts: readonly Maintained[];
  /** Nothing was done to them. */
  readonly notBegun: readonly string[];
  readonly stop: Stop | null;
}

const WORK_MS = 1_800_000;
const HEALTHY_MS = 300_000;
/** For weights that come back, and realservers that are just about to be healthy. */
const FITS_WITHIN_MS = 30_000;
const POLL_MS = 1_000;

/** Never throws for a host or a director. */
export async function maintain(run: Maintenance): Promise<MaintenanceEnd> {
  const done = await doneBefore(run);
  let waiting = without(run.hosts, done);
  let stop: Stop | null = null;
  for (let index = 0; waiting.length > 0 && stop === null; index++) {
    const size = batchSize(run.serial, index, run.hosts.length);
    const ended = await oneBatch(run, waiting, size).catch((error: unknown): Ended => {
      const { kind, message, hints } = failureOf('', error);
      return { hosts: [], stop: { kind, why: message, hints } };
    });
    done.push(...ended.hosts);
    waiting = without(waiting, ended.hosts);
    stop = ended.stop ?? (waiting.length > 0 ? tooMany(run, done) : null);
  }
  if (stop === null && done.every(({ outcome }) => outcome === 'done'))
    await run.work.forget(done.map(({ host }) => host));
  return { hosts: done, notBegun: waiting.map(({ name }) => name), stop };
}

function without(hosts: readonly MaintainedHost[], done: readonly Maintained[]): MaintainedHost[] {
  return hosts.filter(({ name }) => !done.some(({ host }) => host === name));
}

/** Those that a run which did not come to its end has done and given back. */
async function doneBefore({ hosts, work, crew, time, tell }: Maintenance): Promise<Maintained[]> {
  const finished = await work.finished(hosts.map(({ name }) => name));
  if (finished.size === 0) return [];
  const left = new Set(markedDrains(await allStates(crew, time)).map(({ realserver }) => realserver));
  const done = hosts.filter(({ name }) => finished.has(name) && !left.has(name));
  for (const { name } of done) tell.done(name, 'was done by the run that did not come to its end', 'good');
  return done.map(({ name }) => ({ host: name, outcome: 'done', failure: null, seconds: 0 }));
}

interface Ended {
  readonly hosts: readonly Maintained[];
  readonly stop: Stop | null;
}

function tooMany({ maxFail, stopping }: Maintenance, done: readonly Maintained[]): Stop | null {
  if (stopping()) return { kind: 'interrupted', why: 'interrupted', hints: [] };
  const failed = done.filter(({ outcome }) => outcome !== 'done').length;
  if (failed <= maxFail) return null;
  return { kind: 'policy', why: `${failed} failed, and --max-fail is ${maxFail}`, hints: [] };
}

async function oneBatch(run: Maintenance, waiting: readonly MaintainedHost[], size: number): Promise<Ended> {
  const { hosts, objections } = await fitting(run, waiting, size);
  if (run.stopping()) return { hosts: [], stop: { kind: 'interrupted', why: 'interrupted', hints: [] } };
  if (hosts.length === 0) return { hosts: [], stop: policy(`nobody may go out: ${objections.join('; ')}`) };
  const begunMs = run.time.now();
  const stop = await free(run, hosts);
  if (stop !== null) {
    await giveBack(run.crew, run.time, subjectsIn(hosts));
    return { hosts: [], stop };
  }
  const ends = await run.work.perform(
    hosts.map(({ name }) => name),
    {
      timeoutMs: run.timeoutMs ?? WORK_MS,
      signal: run.signal,
      time: run.time,
      doing: run.tell.doing,
      said: run.tell.said,
    },
  );
  const after = await Promise.all(hosts.map((host) => bringBack(run, host, ends.get(host.name))));
  const seconds = Math.round((run.time.now() - begunMs) / 1000);
  return { hosts: after.map((one) => ({ ...one, seconds })), stop: null };
}

function policy(why: string, hints: readonly string[] = []): Stop {
  return { kind: 'policy', why, hints };
}

/** Whoever has just come back may not have its weight yet. */
async function fitting(run: Maintenance, waiting: readonly MaintainedHost[], size: number) {
  const until = run.time.now() + FITS_WITHIN_MS;
  for (;;) {
    const states = await allStates(run.crew, run.time);
    const next = nextBatch(run.config, states, inOrder(waiting, states), size);
    if (next.hosts.length > 0 || run.stopping() || run.time.now() > until) return next;
    run.tell.doing(waiting[0]?.name ?? '', `waits: ${next.objections.join('; ')}`);
    await run.time.pause(POLL_MS);
  }
}

/** Nobody is served by them any more when it returns null. */
async function free(run: Maintenance, hosts: readonly MaintainedHost[]): Promise<Stop | null> {
  const { config, crew, owner, timeoutMs, tell, stopping, time } = run;
  const around = { config, crew, doing: tell.doing, stopping, time };
  const full = await takeOut({ ...around, owner, timeoutMs, what: run.work.what }, subjectsIn(hosts));
  if (stopping()) return { kind: 'interrupted', why: full ?? 'interrupted', hints: [] };
  if (full !== null) return policy(full, ['--timeout waits longer']);
  for (const { name } of hosts.filter(({ isDirector }) => isDirector)) {
    const needed = await handAway({ ...around, director: name });
    if (needed !== null) return policy(needed.why, needed.hints);
  }
  return stopping() ? { kind: 'interrupted', why: 'interrupted', hints: [] } : null;
}

async function bringBack(run: Maintenance, host: MaintainedHost, end: WorkEnd | undefined): Promise<Maintained> {
  const { name } = host;
  const result = (outcome: Maintained['outcome'], failure: HostFailure | null): Maintained => {
    const word = failure === null ? 'done' : failure.message.replace(`${name}: `, '');
    run.tell.done(name, word, outcome === 'done' ? 'changed' : 'bad');
    return { host: name, outcome, failure, seconds: 0 };
  };
  if (end === undefined || end.outcome === 'left')
    return result('left', { ...hostFailure(name, end?.note ?? 'nothing is known of its work'), kind: 'interrupted' });
  if (end.outcome === 'failed') return result('failed', end.failure);
  if (end.note !== null) run.tell.doing(name, end.note);
  try {
    const why = await untilHealthy(run, host);
    if (why !== null) return result('unhealthy', hostFailure(name, `is not healthy after the work: ${why}`));
    for (const note of await giveBack(run.crew, run.time, subjectsIn([host]))) run.tell.line(note);
    return result('done', null);
  } catch (error) {
    return result('failed', failureOf(name, error));
  }
}

/** @returns null: every director sees it well; else why not, when nobody waits any longer */
async function untilHealthy(run: Maintenance, host: MaintainedHost): Promise<string | null> {
  const { config, crew, time } = run;
  const until = time.now() + (run.timeoutMs ?? HEALTHY_MS);
  const backAt = new Map<string, number>();
  for (;;) {
    const views = await crew.views();
    const whys = views.map((view) => {
      const { director, state, silence } = view;
      if (state === null) return `${director} does not answer: ${silence}`;
      backAt.set(director, backAt.get(director) ?? state.at);
      return host.subject && whyUnhealthy(config, state, host.subject, backAt.get(director) ?? state.at);
    });
    const away = host.isDirector ? whyAway(config, views, host.name) : null;
    const why = away ?? whys.find((one) => one !== null) ?? null;
    if (why === null) return null;
    if (time.now() > until || run.signal.aborted) return why;
    run.tell.doing(host.name, `waits until it is healthy: ${why}`);
    await time.pause(POLL_MS);
  }
}
