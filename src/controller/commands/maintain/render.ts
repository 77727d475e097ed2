/** Text and JSON output of `lvsctl maintain`. */

import type { OverrideState } from '../../../model/status/agent-state.ts';
import type { BatchPreview, MaintainedHost } from '../../cluster/maintenance/batches.ts';
import type { HostMaintenanceResult, MaintenanceResult } from '../../cluster/maintenance/rolling-maintenance.ts';
import type { MaintenanceWithdrawal } from '../../cluster/maintenance/withdraw-for-maintenance.ts';
import type { Outcome } from '../../output/exit-code.ts';
import type { Output } from '../../output/output.ts';
import { formatRecap } from '../../output/play-recap.ts';
import { printVerification } from '../context/verification.ts';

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

/** Reports the directors that are still withdrawn at the end of a run, also by an earlier run. */
export function printLeftoverWithdrawals(output: Output, withdrawn: readonly MaintenanceWithdrawal[]): void {
  for (const { director, owner } of withdrawn) {
    output.warn(`${director} stays withdrawn (by ${owner})`);
    output.note(
      `hint: run the same lvsctl maintain to resume, or lvsctl announce ${director} to return it to service as it is`,
    );
  }
}

function formatLeftoverDrain({ realserver, owner, since, reason }: OverrideState): string {
  return `${realserver} is still drained by an earlier run (${owner}, ${formatUtcTime(since)} UTC, ${reason})`;
}

function formatUtcTime(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
}

export function printMaintenanceResult(
  output: Output,
  end: MaintenanceResult,
  drained: readonly OverrideState[],
): void {
  output.text(formatRecap([...end.hosts.map(toHostRecap), ...end.notBegun.map(toSkippedRecap)], output.style));
  for (const { failure } of end.hosts) {
    if (failure === null) continue;
    output.error(failure.message);
    for (const hint of failure.hints) output.note(`hint: ${hint}`);
  }
  const { stop, notBegun, verification } = end;
  if (verification !== null) printVerification(verification, output);
  if (stop !== null) {
    output.error(`stopped: ${stop.why}${notBegun.length > 0 ? `; not started on ${notBegun.join(', ')}` : ''}`);
    for (const hint of stop.hints) output.note(`hint: ${hint}`);
  }
  for (const { realserver, owner } of drained) {
    output.warn(`${realserver} stays drained (by ${owner})`);
    output.note(
      `hint: run the same lvsctl maintain to resume, or lvsctl undrain ${realserver} to return it to service as it is`,
    );
  }
}

const ZERO_COUNTS = { ok: 0, changed: 0, unreachable: 0, failed: 0, skipped: 0, rescued: 0, ignored: 0 };

function toHostRecap({ host, outcome, failure }: HostMaintenanceResult) {
  if (outcome === 'done') return { ...ZERO_COUNTS, host, ok: 1, changed: 1 };
  const isUnreachable = failure?.kind === 'unreachable' || failure?.kind === 'refused';
  return { ...ZERO_COUNTS, host, ...(isUnreachable ? { unreachable: 1 } : { failed: 1 }) };
}

function toSkippedRecap(host: string) {
  return { ...ZERO_COUNTS, host, skipped: 1 };
}

export function getMaintenanceOutcomes({ hosts, stop, verification }: MaintenanceResult): Outcome[] {
  const each = hosts.map(({ outcome, failure }): Outcome => {
    if (outcome === 'unhealthy') return 'policy';
    return failure?.kind ?? 'done';
  });
  if (stop !== null) return [...each, stop.kind];
  return verification?.passed === false && each.every((outcome) => outcome === 'done') ? ['failed'] : each;
}

export function buildMaintenanceDocument(
  cluster: string,
  { hosts, notBegun, stop, verification }: MaintenanceResult,
  drained: readonly OverrideState[],
) {
  return {
    schema: 1,
    cluster,
    ended: stop?.kind ?? (verification?.passed === false ? 'failed' : 'done'),
    why: stop?.why ?? verification?.findings.find(({ severity }) => severity === 'failure')?.message ?? null,
    verification,
    hosts: [
      ...hosts.map(({ host, outcome, seconds, failure, drain }) => ({
        host,
        outcome,
        seconds,
        message: failure?.message ?? null,
        drain: drain ?? null,
      })),
      ...notBegun.map((host) => ({ host, outcome: 'not begun', seconds: 0, message: null, drain: null })),
    ],
    drained: drained.map(({ realserver, owner, since, reason }) => ({ realserver, owner, since, reason })),
  };
}
