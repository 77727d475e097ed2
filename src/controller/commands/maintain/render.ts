/** Text and JSON output of `lvsctl maintain`. */

import { formatDuration } from '../../../model/config/duration.ts';
import type { OverrideState } from '../../../model/status/agent-state.ts';
import { formatUtcTime } from '../../../model/status/drain.ts';
import type { BatchPreview, MaintainedHost } from '../../jobs/maintain/batches.ts';
import type { Leftovers } from '../../jobs/maintain/host-life-cycle.ts';
import type { HostMaintenanceResult, MaintenanceResult } from '../../jobs/maintain/rolling-maintenance.ts';
import { DEFAULT_MIN_HEALTHY_MS } from '../../jobs/maintain/watch/serving-time.ts';
import { type CommandProblem, finishCommand } from '../../output/command-result.ts';
import { compareOutcomes, type ExitCode } from '../../output/exit-code.ts';
import type { Output } from '../../output/output.ts';
import { formatRecap } from '../../output/play-recap.ts';
import { listVerificationProblems, printVerification } from '../context/verification.ts';
import type { WorkOptions } from './task-from-options.ts';

export function formatDryRun(
  { batches, objections }: BatchPreview,
  command: string,
  minHealthyMs: number | null,
  { onlyIf, gate, undo }: WorkOptions,
): string {
  const serving = formatDuration(minHealthyMs ?? DEFAULT_MIN_HEALTHY_MS);
  return [
    ...batches.map((hosts, index) => `batch ${index + 1}: ${hosts.join(', ')}`),
    ...objections.map((objection) => `the remaining hosts cannot be taken out of service: ${objection}`),
    onlyIf && `first: skip each host for which this exits with 1 (--check does not run it): ${onlyIf}`,
    `for each batch: drain and wait until empty; run ${command}; wait until healthy; undrain`,
    minHealthyMs !== 0 && `${minHealthyMs === null ? 'the first' : 'each'} batch must then serve for ${serving}`,
    gate && `before the first batch and after each one: run ${gate}`,
    undo && `for a host that fails: run ${undo}`,
  ]
    .filter(Boolean)
    .join('\n');
}

/**
 * Reports the realservers that an earlier maintenance run left drained.
 * @param drained - the drains that the earlier run did not remove
 */
export function printLeftoverDrains(
  output: Output,
  drained: readonly OverrideState[],
  hosts: readonly MaintainedHost[],
): void {
  for (const drain of drained) {
    if (hosts.some(({ name }) => name === drain.realserver))
      output.note(`${formatLeftoverDrain(drain)}; this run resumes its maintenance`);
    else output.warn(`${formatLeftoverDrain(drain)}; to return it to service, run lvsctl undrain ${drain.realserver}`);
  }
}

function formatLeftoverDrain({ realserver, owner, since, reason }: OverrideState): string {
  return `${realserver} is still drained by an earlier run (${owner}, ${formatUtcTime(since)} UTC, ${reason})`;
}

/** Prints the end of a run as text or JSON, and returns its exit code. */
export function finishMaintenance(output: Output, cluster: string, end: MaintenanceResult): ExitCode {
  output.text(formatRecap([...end.hosts.map(toHostRecap), ...end.notBegun.map(toSkippedRecap)], output.style));
  if (end.verification !== null) printVerification(end.verification, output);
  printLeftovers(output, end);
  for (const { realserver, why } of end.undrained)
    output.warn(`${realserver} has failed, and may still get clients: ${why}`);
  return finishCommand(output, listMaintenanceProblems(end), buildMaintenanceDocument(cluster, end));
}

function printLeftovers(output: Output, { drained, withdrawn, moved, unread }: Leftovers): void {
  const names = unread.map(({ director }) => director).join(', ');
  const [verb, caveat] = unread.length === 0 ? ['stays', ''] : ['may stay', `; ${names} could not be read`];
  const print = (host: string, state: string, owner: string, command: string): void => {
    output.warn(`${host} ${verb} ${state} (by ${owner})${caveat}`);
    output.note(
      `hint: run the same lvsctl maintain to resume, or lvsctl ${command} ${host} to return it to service as it is`,
    );
  };
  if (moved.length > 0) output.note('hint: to move the VIPs to their preferred directors, run lvsctl failover --back');
  for (const { realserver, owner } of drained) print(realserver, 'drained', owner, 'undrain');
  for (const { director, owner } of withdrawn) print(director, 'withdrawn', owner, 'announce');
}

const ZERO_COUNTS = { ok: 0, changed: 0, unreachable: 0, failed: 0, skipped: 0, rescued: 0, ignored: 0 };

function toHostRecap({ host, outcome, failure, skipped }: HostMaintenanceResult) {
  if (skipped && failure === null) return { ...toSkippedRecap(host), ok: 1 };
  if (outcome === 'done') return { ...ZERO_COUNTS, host, ok: 1, changed: 1 };
  const isUnreachable = failure?.kind === 'unreachable' || failure?.kind === 'refused';
  return { ...ZERO_COUNTS, host, ...(isUnreachable ? { unreachable: 1 } : { failed: 1 }) };
}

function toSkippedRecap(host: string) {
  return { ...ZERO_COUNTS, host, skipped: 1 };
}

/** The last problem gets the advice for the whole run, so that the output ends with it. */
function listMaintenanceProblems(end: MaintenanceResult): CommandProblem[] {
  const { hosts, notBegun, stop, verification } = end;
  const problems: CommandProblem[] = hosts.flatMap(({ failure, work }) =>
    failure === null ? [] : { ...failure, hints: work === 'undone' ? [] : failure.hints },
  );
  const rest = notBegun.length > 0 ? `; not started on ${notBegun.join(', ')}` : '';
  if (stop !== null) problems.push({ ...stop, message: `stopped: ${stop.message}${rest}`, why: stop.message });
  if (problems.length === 0) return listVerificationProblems(verification);
  const last = problems.toSorted((a, b) => compareOutcomes(a.kind, b.kind)).at(-1);
  return problems.map((own) => (own === last ? { ...own, hints: [...own.hints, ...listAdvice(end)] } : own));
}

function listAdvice({ hosts, notBegun, drained }: MaintenanceResult): string[] {
  const list = (...states: readonly HostMaintenanceResult['work'][]) =>
    hosts.filter(({ work }) => states.includes(work));
  if (list('done', 'undone', 'unfinished').length === 0) return [];
  const join = (own: readonly HostMaintenanceResult[]): string => own.map(({ host }) => host).join(', ');
  const releases = Object.entries({
    'new release': join(list('done')),
    'old release': [join(list('undone', 'not begun')), ...notBegun].filter(Boolean).join(', '),
    'unknown release': join(list('unfinished')),
    'skipped by --only-if': join(list('not needed')),
  }).flatMap(([release, names]) => (names === '' ? [] : `${release}: ${names}`));
  const isBroken = ({ host, outcome, work }: HostMaintenanceResult): boolean =>
    work === 'undone' ? drained.some(({ realserver }) => realserver === host) : outcome !== 'done';
  const broken = join(hosts.filter((own) => own.outcome !== 'left' && isBroken(own)));
  const undone = join(list('undone'));
  return [
    releases.join('; '),
    broken &&
      `repair ${broken}, then run the same command again; add --again to repeat the work where it has succeeded`,
    undone && `the work on ${undone} was undone; correct the release before you run the same command again`,
  ].filter(Boolean);
}

function buildMaintenanceDocument(
  cluster: string,
  { hosts, notBegun, verification, drained, withdrawn, moved, unread }: MaintenanceResult,
): object {
  return {
    schema: 1,
    cluster,
    verification,
    hosts: [
      ...hosts.map(({ host, outcome, seconds, failure, drain, skipped, work }) => ({
        host,
        outcome,
        work,
        seconds,
        message: failure?.message ?? null,
        drain: drain ?? null,
        skipped: failure === null ? skipped : undefined,
      })),
      ...notBegun.map((host) => ({
        host,
        outcome: 'not begun',
        work: 'not begun',
        seconds: 0,
        message: null,
        drain: null,
      })),
    ],
    drained: drained.map(({ realserver, owner, since, reason }) => ({ realserver, owner, since, reason })),
    withdrawn,
    moved,
    unread: unread.map(({ director }) => director),
  };
}
