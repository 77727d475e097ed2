/** Text and JSON output of failover. */

import { formatConnectionCount, type HandOverResult } from '../../cluster/failover/failover.ts';
import type { FailoverMove, FailoverPlan } from '../../cluster/failover/failover-plan.ts';
import type { Output } from '../../output/output.ts';

export function printHandOverResult(output: Output, move: FailoverMove, result: HandOverResult): void {
  if (result.outcome === 'failed') output.error(result.message);
  else if (result.outcome === 'refused') printRefusal(output, move, result.lost);
  else printSuccess(output, move, result);
}

function printRefusal(output: Output, { instances, from, to }: FailoverMove, lost: number): void {
  output.error(
    `${instances.join(' and ')} stays at ${from}: ${to} does not know ${formatConnectionCount(lost)}, which would be lost`,
  );
  output.note(`hint: --allow-loss ${lost} goes on all the same; in a moment fewer may be unknown`);
}

function printSuccess(
  output: Output,
  move: FailoverMove,
  { seconds, left, lost }: Extract<HandOverResult, { outcome: 'done' }>,
): void {
  const names = move.instances.join(' and ');
  output.text(`${move.to} is MASTER of ${names} after ${seconds.toFixed(2)} s${formatSyncGroupNote(move)}`);
  if (lost > 0) output.warn(`${formatConnectionCount(lost)} in NAT were not known to it and are lost`);
  if (left === 0 && move.relayed.length > 0) output.text(`it knows all connections that ${move.from} knew`);
  if (left !== null && left > 0) {
    output.warn(`${formatConnectionCount(left)} are known to ${move.from} only, and relayed to it when they speak`);
    output.note(`hint: leave ${move.from} running until they have ended, ten minutes at most`);
  }
}

function formatSyncGroupNote({ instances }: FailoverMove): string {
  return instances.length > 1 ? ', which are of one sync group' : '';
}

export function buildFailoverDocument(
  cluster: string,
  { notes }: FailoverPlan,
  done: readonly { readonly move: FailoverMove; readonly result: HandOverResult }[],
): object {
  const moves = done.map(({ move: { instances, from, to }, result }) => ({ instances, from, to, ...result }));
  return { schema: 1, cluster, moves, notes };
}
