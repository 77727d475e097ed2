/** A playbook from its first play to its last: which hosts, how many at a time, and when it stops. */
import { type Groups, indexHostsByGroup, matchHosts } from '../../inventory/host-pattern.ts';
import type { ModuleExitCode } from '../definition/module.ts';
import type { Play, Playbook, Variables } from '../definition/playbook.ts';
import { toText } from '../jinja/python-values.ts';
import { evaluateFlag, expandTemplates } from '../jinja/template.ts';
import { gatherFacts, referencesFacts } from './gather-facts.ts';
import { flushHandlers } from './handlers.ts';
import { createHostState, type HostState, hasFailed, isActive, type PlayHost } from './host-state.ts';
import type { RecapCounts } from './play-events.ts';
import type { PlayBatch, PlaybookRun, PlayOptions } from './run-context.ts';
import { runItems } from './run-items.ts';
import { disconnect } from './send-steps.ts';
import { resolveBatchSizes, splitIntoBatches } from './serial.ts';
import { createScope } from './variable-scope.ts';

export interface HostOutcome {
  readonly host: string;
  readonly counts: RecapCounts;
  /** refused: host key or login. */
  readonly outcome: 'done' | 'failed' | 'unreachable' | 'refused';
  readonly failure: string | null;
  /** Where it has failed by something that has an exit code of its own. */
  readonly code?: ModuleExitCode;
}

export interface PlaybookOutcome {
  /**
   * stopped: by ^C; policy: more hosts failed than the play allows; deserted: a play has lost all its hosts, or one by an error that
   * is fatal for all, and those behind it were not begun.
   */
  readonly ended: 'done' | 'stopped' | 'policy' | 'deserted';
  readonly hosts: readonly HostOutcome[];
  /** Hosts of the play that was ended early whose turn had not come. */
  readonly notBegun: readonly string[];
}

export interface PlaybookHosts {
  /** All hosts that there are. */
  readonly hosts: readonly PlayHost[];
  /** Names of those that --limit leaves; null: all. */
  readonly limit: readonly string[] | null;
  /** This machine, where it is spoken of and is none of the hosts: in no group, and so not meant by `all`. */
  readonly here?: PlayHost | null;
}

/** What patterns may name. */
export function getPatternGroups({ hosts, here }: Pick<PlaybookHosts, 'hosts' | 'here'>): Groups {
  const groups = indexHostsByGroup(hosts);
  return here ? new Map([...groups, [here.name, [here.name]]]) : groups;
}

/** Runs a playbook on hosts; connections are made as they are needed, and ended. Never throws for a host. */
export async function runPlaybook(
  playbook: Playbook,
  { limit, ...known }: PlaybookHosts,
  options: PlayOptions,
): Promise<PlaybookOutcome> {
  const hosts = known.here ? [...known.hosts, known.here] : known.hosts;
  const states = new Map(hosts.map((host) => [host.name, createHostState(host)]));
  const groups = Object.fromEntries([...getPatternGroups(known)].map(([name, members]) => [name, [...members]]));
  const run: PlaybookRun = { options, playbook, hosts: states, groups, needsFacts: referencesFacts(playbook, hosts) };
  let ended: PlaybookOutcome['ended'] = 'done';
  let targets: readonly HostState[] = [];
  try {
    for (const [index, play] of playbook.plays.entries()) {
      targets = resolveTargets(run, play, limit);
      ended = await runPlay(run, play, targets);
      if (ended === 'deserted' && index === playbook.plays.length - 1) ended = 'done';
      if (ended !== 'done') break;
    }
  } finally {
    await Promise.all([...states.values()].map(disconnect));
  }
  const left = ended === 'done' ? [] : targets.filter((state) => !tookPart(state));
  return {
    ended,
    notBegun: left.map(({ host }) => host.name),
    hosts: [...states.values()].filter(tookPart).map(toHostOutcome),
  };
}

function tookPart({ counts }: HostState): boolean {
  return Object.values(counts).some((count: number) => count > 0);
}

function toHostOutcome({ host, counts, status, failure }: HostState): HostOutcome {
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
    failure: failure === null ? null : `${failure.task}: ${formatFailure(failure)}`,
  };
}

function formatFailure({ result, isSecret }: NonNullable<HostState['failure']>): string {
  return isSecret ? 'failed (hidden: no_log)' : toText(result.msg ?? 'failed');
}

/** The hosts that a play is for; patterns were checked before. */
function resolveTargets(run: PlaybookRun, play: Play, limit: readonly string[] | null): HostState[] {
  const found = matchHosts(
    resolveHostPattern(play, run.options.extraVars),
    new Map(Object.entries(run.groups) as [string, string[]][]),
  );
  const names = 'hosts' in found ? found.hosts : [];
  return names.flatMap((name) => (limit === null || limit.includes(name) ? (run.hosts.get(name) ?? []) : []));
}

/** With what -e and the play itself say: hosts have no variables before they are known. */
export function resolveHostPattern({ hosts, vars }: Play, extraVars: Variables): string {
  const all: Variables = { ...vars, ...extraVars };
  const value = expandTemplates(hosts, (name) => (Object.hasOwn(all, name) ? all[name] : undefined));
  return Array.isArray(value) ? value.map(toText).join(',') : toText(value);
}

/**
 * Where hosts take turns, those whose turn it is are out of something meanwhile: they come to the end of the play also when it is to
 * stop.
 */
function deferStopToBatchEnd(run: PlaybookRun, { serial }: Play): PlaybookRun {
  const { options } = run;
  if (serial.length === 0) return run;
  return { ...run, options: { ...options, stopping: () => options.signal.aborted } };
}

async function runPlay(
  outerRun: PlaybookRun,
  play: Play,
  targets: readonly HostState[],
): Promise<PlaybookOutcome['ended']> {
  const { options } = outerRun;
  if (options.stopping()) return 'stopped';
  const run = deferStopToBatchEnd(outerRun, play);
  options.emit({ type: 'play', name: play.name ?? play.hosts, hosts: targets.map(({ host }) => host.name) });
  const answers = await promptForVariables(play, options);
  for (const state of targets) if (state.status === 'ended') Object.assign(state, { status: 'ok', isHalted: false });
  const exceedsFailLimit = () => hasTooManyFailed(play, targets);
  const activeAtStart = targets.filter(isActive);
  for (const batch of splitIntoBatches(resolveBatchSizes(play, options.extraVars), activeAtStart)) {
    if (options.stopping()) return 'stopped';
    const stage: PlayBatch = { run, play, targets, batch, vars: [answers, play.vars], files: new Map() };
    await runSections(stage, batch, exceedsFailLimit);
    if (run.options.stopping()) return 'stopped';
    if (exceedsFailLimit() || (hasLostAllHosts(batch) && batch.length < targets.length)) return 'policy';
  }
  return hasLostAllHosts(activeAtStart) ? 'deserted' : 'done';
}

/** Somebody has failed, and nobody is left. */
function hasLostAllHosts(hosts: readonly HostState[]): boolean {
  return hosts.some(hasFailed) && !hosts.some(isActive);
}

/** Failed and unreachable hosts over all hosts that the play is for. */
function hasTooManyFailed({ maxFailPercentage }: Play, targets: readonly HostState[]): boolean {
  const out = targets.filter(hasFailed).length;
  return maxFailPercentage !== null && (out / targets.length) * 100 > maxFailPercentage;
}

async function runSections(stage: PlayBatch, batch: readonly HostState[], shouldStop: () => boolean): Promise<void> {
  const { play, run } = stage;
  const first = batch.find(isActive);
  if (first !== undefined && run.needsFacts && evaluateFlag(play.gatherFacts, createScope(stage, first)))
    await gatherFacts(stage, batch);
  for (const section of play.sections) {
    if (section.length === 0) continue;
    await runItems(stage, batch, section, shouldStop);
    if (play.forceHandlers) await forceHandlers(stage, batch);
    else if (!shouldStop()) await flushHandlers(stage, batch);
  }
}

async function forceHandlers(stage: PlayBatch, batch: readonly HostState[]): Promise<void> {
  const out = batch.filter(({ status }) => status === 'failed');
  for (const state of out) state.status = 'ok';
  await flushHandlers(stage, batch);
  for (const state of out) if (state.status === 'ok') state.status = 'failed';
}

async function promptForVariables({ prompts }: Play, { ask, extraVars }: PlayOptions): Promise<Variables> {
  const answers: Record<string, unknown> = {};
  for (const { name, question, isPrivate, defaultAnswer } of prompts) {
    if (!Object.hasOwn(extraVars, name)) answers[name] = (await ask(question, isPrivate)) ?? defaultAnswer ?? '';
  }
  return answers;
}
