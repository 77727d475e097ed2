/** Runs the plays of a playbook: selects their hosts, splits them into batches and decides when to stop. */

import { type Groups, indexHostsByGroup, matchHosts } from '../../inventory/host-pattern.ts';
import type { ModuleExitCode } from '../definition/module-result.ts';
import type { Play, Playbook, Variables } from '../definition/playbook.ts';
import { toText } from '../jinja/python-values.ts';
import { expandToData } from '../jinja/template.ts';
import { gatherFacts, referencesFacts } from './gather-facts.ts';
import { flushHandlers } from './handlers.ts';
import { createHostState, type HostState, hasFailed, isActive, type PlayHost } from './host-state.ts';
import type { RecapCounts } from './play-events.ts';
import { createPlayScope } from './play-scope.ts';
import type { PlayBatch, PlaybookRun, PlayOptions } from './playbook-run-state.ts';
import { runItems } from './run-task-list.ts';
import { disconnect } from './send-task-scripts.ts';
import { resolveBatchSizes, splitIntoBatches } from './serial-host-batches.ts';
import { evaluateKeyword } from './task-error.ts';
import { createScope, listGroupNames } from './variable-scope.ts';

export interface HostOutcome {
  readonly host: string;
  readonly counts: RecapCounts;
  /** How the run ended for this host. `refused` means that the host key or the login was rejected. */
  readonly outcome: 'done' | 'failed' | 'unreachable' | 'refused';
  readonly failure: string | null;
  /** The exit code for the host's failure. Set only if the failure has a specific exit code. */
  readonly code?: ModuleExitCode;
}

export interface PlaybookOutcome {
  /**
   * How the playbook ended:
   * - `done`: it ran to the end.
   * - `stopped`: it was interrupted by Ctrl-C.
   * - `policy`: more hosts failed than the play allows.
   * - `deserted`: a play had no hosts left, so the later plays did not start. Either all hosts failed, or one failed
   * while `any_errors_fatal` was set.
   */
  readonly ended: 'done' | 'stopped' | 'policy' | 'deserted';
  readonly hosts: readonly HostOutcome[];
  /** The hosts of the aborted play that have no task result yet, from that play or an earlier one. */
  readonly notBegun: readonly string[];
}

export interface PlaybookHosts {
  readonly hosts: readonly PlayHost[];
  /** The hosts of each group, if the groups have their own order or may be empty. */
  readonly groups?: Groups;
  /** The hosts selected by --limit, or null for all hosts. */
  readonly limit: readonly string[] | null;
  /**
   * The implicit localhost. It is set if the playbook refers to localhost and the inventory does not define that host.
   * The implicit localhost is in no group, so the pattern `all` does not match it.
   */
  readonly here?: PlayHost | null;
}

/** Returns the groups that host patterns can refer to, including the implicit localhost. */
export function getPatternGroups(known: Pick<PlaybookHosts, 'hosts' | 'groups' | 'here'>): Groups {
  const { hosts, groups = indexHostsByGroup(hosts), here } = known;
  return here ? new Map([...groups, [here.name, [here.name]]]) : groups;
}

/**
 * Runs a playbook. Connections are opened on demand and closed at the end. A failure on a host is reported in the
 * return value and does not throw.
 */
export async function runPlaybook(
  playbook: Playbook,
  { limit, ...known }: PlaybookHosts,
  options: PlayOptions,
): Promise<PlaybookOutcome> {
  const hosts = known.here ? [...known.hosts, known.here] : known.hosts;
  const states = new Map(hosts.map((host) => [host.name, createHostState(host)]));
  const base = {
    options,
    playbook,
    hosts: states,
    groups: getPatternGroups(known),
    inventoryGroups: listGroups(known),
  };
  // The variables of other hosts may be unreadable.
  const used = playbook.plays.flatMap((play) => resolveTargets(base, play, limit)).map(({ host }) => host);
  const run: PlaybookRun = { ...base, needsFacts: referencesFacts(playbook, used) };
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

function listGroups(known: Pick<PlaybookHosts, 'hosts' | 'groups'>): PlaybookRun['inventoryGroups'] {
  const ungrouped = known.hosts.filter(({ groups }) => listGroupNames(groups).includes('ungrouped'));
  const groups = getPatternGroups({ ...known, here: null });
  return { all: [], ungrouped: ungrouped.map(({ name }) => name), ...Object.fromEntries(groups) };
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

/** Returns the hosts that match the play's `hosts` pattern and --limit. The pattern was validated earlier. */
function resolveTargets(
  run: Omit<PlaybookRun, 'needsFacts'>,
  play: Play,
  limit: readonly string[] | null,
): HostState[] {
  const found = matchHosts(resolveHostPattern(play, run.options.extraVars), run.groups);
  const names = 'hosts' in found ? found.hosts : [];
  return names.flatMap((name) => (limit === null || limit.includes(name) ? (run.hosts.get(name) ?? []) : []));
}

/**
 * Expands the `hosts` pattern with the extra variables (-e) and the play's variables. Host variables are not available
 * yet.
 */
export function resolveHostPattern(play: Play, extraVars: Variables): string {
  const value = expandToData(play.hosts, createPlayScope(play, extraVars));
  return Array.isArray(value) ? value.map(toText).join(',') : toText(value);
}

/**
 * For a play with `serial`, postpones a graceful stop until the current batch of hosts has finished the play. Such
 * hosts are typically drained during the play, and stopping halfway would leave them out of service. An immediate abort
 * still interrupts the batch.
 * @returns the playbook's state, with graceful stop requests hidden from the tasks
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
    const playBatch: PlayBatch = {
      run,
      play,
      targets,
      batch,
      vars: [answers, play.vars],
      files: new Map(),
      overLimit: new Map(),
    };
    await runSections(playBatch, batch, exceedsFailLimit);
    if (run.options.stopping()) return 'stopped';
    if (exceedsFailLimit() || (hasLostAllHosts(batch) && batch.length < targets.length)) return 'policy';
  }
  return hasLostAllHosts(activeAtStart) ? 'deserted' : 'done';
}

/** Returns true if at least one host has failed and no host is still active. */
function hasLostAllHosts(hosts: readonly HostState[]): boolean {
  return hosts.some(hasFailed) && !hosts.some(isActive);
}

/**
 * Returns true if the percentage of failed and unreachable hosts exceeds `max_fail_percentage`. The percentage is
 * calculated from all hosts of the play, not from the current batch.
 */
function hasTooManyFailed({ maxFailPercentage }: Play, targets: readonly HostState[]): boolean {
  const out = targets.filter(hasFailed).length;
  return maxFailPercentage !== null && (out / targets.length) * 100 > maxFailPercentage;
}

async function runSections(
  playBatch: PlayBatch,
  batch: readonly HostState[],
  shouldStop: () => boolean,
): Promise<void> {
  const { play, run } = playBatch;
  const first = batch.find(isActive);
  if (first !== undefined && run.needsFacts && evaluateKeyword(play, play.gatherFacts, createScope(playBatch, first)))
    await gatherFacts(playBatch, batch);
  for (const section of play.sections) {
    // After an empty section, only a handler that another handler has notified can be due.
    if (section.length === 0 && !batch.some((state) => isActive(state) && state.notified.size > 0)) continue;
    await runItems(playBatch, batch, section, shouldStop);
    if (first !== undefined && evaluateKeyword(play, play.forceHandlers, createScope(playBatch, first)))
      await forceHandlers(playBatch, batch);
    else if (!shouldStop()) await flushHandlers(playBatch, batch);
  }
}

async function forceHandlers(playBatch: PlayBatch, batch: readonly HostState[]): Promise<void> {
  const out = batch.filter(({ status }) => status === 'failed');
  for (const state of out) state.status = 'ok';
  await flushHandlers(playBatch, batch);
  for (const state of out) if (state.status === 'ok') state.status = 'failed';
}

async function promptForVariables({ prompts }: Play, { promptOperator, extraVars }: PlayOptions): Promise<Variables> {
  const answers: Record<string, unknown> = {};
  for (const { name, question, isPrivate, defaultAnswer } of prompts) {
    if (!Object.hasOwn(extraVars, name))
      answers[name] = (await promptOperator(question, isPrivate)) || (defaultAnswer ?? '');
  }
  return answers;
}
