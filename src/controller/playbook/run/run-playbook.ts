/** A playbook from its first play to its last: which hosts, how many at a time, and when it stops. */
import { type Groups, groupsOf, matchHosts } from '../../inventory/host-pattern.ts';
import type { OwnCode } from '../definition/module.ts';
import type { Play, Playbook, Variables } from '../definition/playbook.ts';
import { textOf } from '../jinja/python-values.ts';
import { flagOf, templated } from '../jinja/template.ts';
import { gatherFacts, speaksOfFacts } from './gather-facts.ts';
import { flushHandlers } from './handlers.ts';
import { type HostState, hostState, isIn, isOut, type PlayHost } from './host-state.ts';
import type { Counts } from './play-events.ts';
import type { PlayOptions, Run, Stage } from './run-context.ts';
import { runItems } from './run-items.ts';
import { hangUp } from './send-steps.ts';
import { batchesOf, sizesOf } from './serial.ts';
import { scopeFor } from './variable-scope.ts';

export interface HostEnd {
  readonly host: string;
  readonly counts: Counts;
  /** refused: host key or login. */
  readonly outcome: 'done' | 'failed' | 'unreachable' | 'refused';
  readonly failure: string | null;
  /** Where it has failed by something that has an exit code of its own. */
  readonly code?: OwnCode;
}

export interface PlayEnd {
  /**
   * stopped: by ^C; policy: more hosts failed than the play allows; deserted: a play has lost all its hosts, or one by an error that
   * is fatal for all, and those behind it were not begun.
   */
  readonly ended: 'done' | 'stopped' | 'policy' | 'deserted';
  readonly hosts: readonly HostEnd[];
  /** Hosts of the play that was ended early whose turn had not come. */
  readonly notBegun: readonly string[];
}

export interface Inventoried {
  /** All hosts that there are. */
  readonly hosts: readonly PlayHost[];
  /** Names of those that --limit leaves; null: all. */
  readonly limit: readonly string[] | null;
  /** This machine, where it is spoken of and is none of the hosts: in no group, and so not meant by `all`. */
  readonly here?: PlayHost | null;
}

/** What patterns may name. */
export function groupsIn({ hosts, here }: Pick<Inventoried, 'hosts' | 'here'>): Groups {
  const groups = groupsOf(hosts);
  return here ? new Map([...groups, [here.name, [here.name]]]) : groups;
}

/** Runs a playbook on hosts; connections are made as they are needed, and ended. Never throws for a host. */
export async function runPlaybook(
  playbook: Playbook,
  { limit, ...known }: Inventoried,
  options: PlayOptions,
): Promise<PlayEnd> {
  const hosts = known.here ? [...known.hosts, known.here] : known.hosts;
  const states = new Map(hosts.map((host) => [host.name, hostState(host)]));
  const groups = Object.fromEntries([...groupsIn(known)].map(([name, members]) => [name, [...members]]));
  const run: Run = { options, playbook, hosts: states, groups, needsFacts: speaksOfFacts(playbook, hosts) };
  let ended: PlayEnd['ended'] = 'done';
  let targets: readonly HostState[] = [];
  try {
    for (const [index, play] of playbook.plays.entries()) {
      targets = targetsOf(run, play, limit);
      ended = await runPlay(run, play, targets);
      if (ended === 'deserted' && index === playbook.plays.length - 1) ended = 'done';
      if (ended !== 'done') break;
    }
  } finally {
    await Promise.all([...states.values()].map(hangUp));
  }
  const left = ended === 'done' ? [] : targets.filter((state) => !wasPart(state));
  return {
    ended,
    notBegun: left.map(({ host }) => host.name),
    hosts: [...states.values()].filter(wasPart).map(endOf),
  };
}

function wasPart({ counts }: HostState): boolean {
  return Object.values(counts).some((count: number) => count > 0);
}

function endOf({ host, counts, status, failure }: HostState): HostEnd {
  const cause = failure?.cause?.kind;
  const outcome =
    status === 'unreachable'
      ? cause === 'refused'
        ? 'refused'
        : 'unreachable'
      : status === 'failed'
        ? 'failed'
        : 'done';
  return {
    host: host.name,
    counts,
    outcome,
    ...(status === 'failed' && failure?.result.exit_code ? { code: failure.result.exit_code } : {}),
    failure: failure === null ? null : `${failure.task}: ${wordsOf(failure)}`,
  };
}

function wordsOf({ result, isSecret }: NonNullable<HostState['failure']>): string {
  return isSecret ? 'failed (hidden: no_log)' : textOf(result.msg ?? 'failed');
}

/** The hosts that a play is for; patterns were checked before. */
function targetsOf(run: Run, play: Play, limit: readonly string[] | null): HostState[] {
  const found = matchHosts(
    patternOf(play, run.options.extraVars),
    new Map(Object.entries(run.groups) as [string, string[]][]),
  );
  const names = 'hosts' in found ? found.hosts : [];
  return names.flatMap((name) => (limit === null || limit.includes(name) ? (run.hosts.get(name) ?? []) : []));
}

/** With what -e and the play itself say: hosts have no variables before they are known. */
export function patternOf({ hosts, vars }: Play, extraVars: Variables): string {
  const all: Variables = { ...vars, ...extraVars };
  const value = templated(hosts, (name) => (Object.hasOwn(all, name) ? all[name] : undefined));
  return Array.isArray(value) ? value.map(textOf).join(',') : textOf(value);
}

/**
 * Where hosts take turns, those whose turn it is are out of something meanwhile: they come to the end of the play also when it is to
 * stop.
 */
function letFinish(run: Run, { serial }: Play): Run {
  const { options } = run;
  if (serial.length === 0) return run;
  return { ...run, options: { ...options, stopping: () => options.signal.aborted } };
}

async function runPlay(whole: Run, play: Play, targets: readonly HostState[]): Promise<PlayEnd['ended']> {
  const { options } = whole;
  if (options.stopping()) return 'stopped';
  const run = letFinish(whole, play);
  options.emit({ type: 'play', name: play.name ?? play.hosts, hosts: targets.map(({ host }) => host.name) });
  const answers = await answersOf(play, options);
  for (const state of targets) if (state.status === 'ended') Object.assign(state, { status: 'ok', isHalted: false });
  const isTooMuch = () => hasTooManyFailed(play, targets);
  const beginning = targets.filter(isIn);
  for (const batch of batchesOf(sizesOf(play, options.extraVars), beginning)) {
    if (options.stopping()) return 'stopped';
    const stage: Stage = { run, play, targets, batch, vars: [answers, play.vars], files: new Map() };
    await runSections(stage, batch, isTooMuch);
    if (run.options.stopping()) return 'stopped';
    if (isTooMuch() || (isDeserted(batch) && batch.length < targets.length)) return 'policy';
  }
  return isDeserted(beginning) ? 'deserted' : 'done';
}

/** Somebody has failed, and nobody is left. */
function isDeserted(hosts: readonly HostState[]): boolean {
  return hosts.some(isOut) && !hosts.some(isIn);
}

/** Failed and unreachable hosts over all hosts that the play is for. */
function hasTooManyFailed({ maxFailPercentage }: Play, targets: readonly HostState[]): boolean {
  const out = targets.filter(isOut).length;
  return maxFailPercentage !== null && (out / targets.length) * 100 > maxFailPercentage;
}

async function runSections(stage: Stage, batch: readonly HostState[], isOver: () => boolean): Promise<void> {
  const { play, run } = stage;
  const first = batch.find(isIn);
  if (first !== undefined && run.needsFacts && flagOf(play.gatherFacts, scopeFor(stage, first)))
    await gatherFacts(stage, batch);
  for (const section of play.sections) {
    if (section.length === 0) continue;
    await runItems(stage, batch, section, isOver);
    if (play.forceHandlers) await flushForced(stage, batch);
    else if (!isOver()) await flushHandlers(stage, batch);
  }
}

async function flushForced(stage: Stage, batch: readonly HostState[]): Promise<void> {
  const out = batch.filter(({ status }) => status === 'failed');
  for (const state of out) state.status = 'ok';
  await flushHandlers(stage, batch);
  for (const state of out) if (state.status === 'ok') state.status = 'failed';
}

async function answersOf({ prompts }: Play, { ask, extraVars }: PlayOptions): Promise<Variables> {
  const answers: Record<string, unknown> = {};
  for (const { name, question, isPrivate, otherwise } of prompts) {
    if (!Object.hasOwn(extraVars, name)) answers[name] = (await ask(question, isPrivate)) ?? otherwise ?? '';
  }
  return answers;
}
