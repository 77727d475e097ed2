/** Text and JSON output of `lvsctl maintain`. */

import type { OverrideState } from '../../../model/status/agent-state.ts';
import type { BatchPreview, MaintainedHost } from '../../cluster/maintenance/batches.ts';
import type { Leftovers } from '../../cluster/maintenance/host-life-cycle.ts';
import type { HostMaintenanceResult, MaintenanceResult } from '../../cluster/maintenance/rolling-maintenance.ts';
import type { CommandProblem } from '../../output/command-result.ts';
import { finishCommand } from '../../output/command-result.ts';
import type { ExitCode } from '../../output/exit-code.ts';
import type { Output } from '../../output/output.ts';
import { formatRecap } from '../../output/play-recap.ts';
import { listVerificationProblems, printVerification } from '../context/verification.ts';

export function formatDryRun({ batches, objections }: BatchPreview, command: string): string {
  const lines = batches.map((hosts, index) => `batch ${index + 1}: ${hosts.join(', ')}`);
  const rest = objections.map((objection) => `the remaining hosts cannot be taken out of service: ${objection}`);
  return [
    ...lines,
    ...rest,
    `for each batch: drain and wait until empty; run ${command}; wait until healthy; undrain`,
  ].join('\n');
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

function formatUtcTime(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
}

/** Prints the end of a run as text or JSON, and returns its exit code. */
export function finishMaintenance(output: Output, cluster: string, end: MaintenanceResult): ExitCode {
  output.text(formatRecap([...end.hosts.map(toHostRecap), ...end.notBegun.map(toSkippedRecap)], output.style));
  if (end.verification !== null) printVerification(end.verification, output);
  printLeftovers(output, end);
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
  if (moved.length > 0)
    output.note('hint: to move the MASTER roles to their preferred directors, run lvsctl failover --back');
  for (const { realserver, owner } of drained) print(realserver, 'drained', owner, 'undrain');
  for (const { director, owner } of withdrawn) print(director, 'withdrawn', owner, 'announce');
}

const ZERO_COUNTS = { ok: 0, changed: 0, unreachable: 0, failed: 0, skipped: 0, rescued: 0, ignored: 0 };

function toHostRecap({ host, outcome, failure, skipped }: HostMaintenanceResult) {
  if (skipped) return { ...toSkippedRecap(host), ok: 1 };
  if (outcome === 'done') return { ...ZERO_COUNTS, host, ok: 1, changed: 1 };
  const isUnreachable = failure?.kind === 'unreachable' || failure?.kind === 'refused';
  return { ...ZERO_COUNTS, host, ...(isUnreachable ? { unreachable: 1 } : { failed: 1 }) };
}

function toSkippedRecap(host: string) {
  return { ...ZERO_COUNTS, host, skipped: 1 };
}

function listMaintenanceProblems({ hosts, notBegun, stop, verification }: MaintenanceResult): CommandProblem[] {
  const failures = hosts.flatMap(({ outcome, failure }): CommandProblem[] =>
    failure === null ? [] : [{ ...failure, kind: outcome === 'unhealthy' ? 'policy' : failure.kind }],
  );
  if (stop === null) return failures.length > 0 ? failures : listVerificationProblems(verification);
  const rest = notBegun.length > 0 ? `; not started on ${notBegun.join(', ')}` : '';
  return [...failures, { ...stop, message: `stopped: ${stop.why}${rest}` }];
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
      ...hosts.map(({ host, outcome, seconds, failure, drain, skipped }) => ({
        host,
        outcome,
        seconds,
        message: failure?.message ?? null,
        drain: drain ?? null,
        skipped,
      })),
      ...notBegun.map((host) => ({ host, outcome: 'not begun', seconds: 0, message: null, drain: null })),
    ],
    drained: drained.map(({ realserver, owner, since, reason }) => ({ realserver, owner, since, reason })),
    withdrawn,
    moved,
    unread: unread.map(({ director }) => director),
  };
}
