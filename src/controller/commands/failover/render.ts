/** Text and JSON output of `lvsctl failover`. */

import type { VerificationReport } from '../../../model/finding.ts';
import { formatInstanceNames } from '../../judge/verify/path-finding.ts';
import type { CommandProblem } from '../../output/command-result.ts';
import type { Output } from '../../output/output.ts';
import { formatConnectionCount } from '../../steps/drain/drain-messages.ts';
import { listParts } from '../../steps/failover/batch-moves.ts';
import type { FailoverMove } from '../../steps/failover/failover-move.ts';
import type { FailoverPlan } from '../../steps/failover/failover-plan.ts';
import {
  describeUncounted,
  describeUnfinished,
  type HandOverResult,
  listCaveats,
  RETURNED_HINT,
} from '../../steps/failover/hand-over-result.ts';

export function listHandOverProblems(move: FailoverMove, result: HandOverResult): CommandProblem[] {
  const { instances, from, to } = move;
  if (result.outcome === 'failed') return [{ kind: 'failed', message: result.message, hints: [] }];
  if (result.outcome === 'returned') return [{ kind: 'policy', message: result.message, hints: [RETURNED_HINT] }];
  if (result.outcome === 'refused') {
    const message = `failover of ${formatInstanceNames(instances)} refused, ${from} stays MASTER: ${formatConnectionCount(result.lost, result.estimated)} not synced to ${to} would be lost`;
    const hint = `retry in a moment, when more connections may be synced, or accept the loss with --allow-loss ${result.lost}`;
    return [{ kind: 'policy', message, hints: [hint] }];
  }
  const unfinished = describeUnfinished(move, result);
  return unfinished === null
    ? []
    : [{ kind: 'policy', message: `${from} must keep running: ${unfinished}`, hints: [] }];
}

export function printHandOverResult(output: Output, move: FailoverMove, result: HandOverResult): void {
  if (result.outcome !== 'done') return;
  const { seconds, left, lost, estimated, uncounted, resyncing } = result;
  const caveats = listCaveats(move, result);
  const names = formatInstanceNames(move.instances);
  output.text(`${move.to} is MASTER of ${names} after ${seconds.toFixed(2)} s${formatSyncGroupNote(move)}`);
  if (lost > 0)
    output.warn(`lost ${formatConnectionCount(lost, estimated)} (NAT) that had not been synced to ${move.to}`);
  for (const caveat of caveats) output.warn(caveat);
  const synced = caveats.length === 0 ? 'all connections' : 'all other connections';
  if (estimated && !left && lost === 0)
    output.text(
      `estimate from the counters, because the table could not be listed: ${move.to} knows ${left === null ? 'the NAT connections' : synced} of ${move.from}`,
    );
  else if (left === 0 && move.relayed.length > 0 && !estimated)
    output.text(`${synced} of ${move.from} are synced to ${move.to}`);
  if (uncounted) output.warn(describeUncounted(move));
  else if (left)
    output.warn(
      `${formatConnectionCount(left, estimated)} not yet synced to ${move.to}, which relays their packets to ${move.from}`,
    );
  if (uncounted || left)
    output.note(`hint: keep ${move.from} running until these connections end, for at most 10 minutes`);
  else if (resyncing)
    output.note(`hint: keep ${move.from} running until lvsctl status shows that the resync has ended`);
}

function formatSyncGroupNote({ instances, parts }: FailoverMove): string {
  return instances.length > 1 && parts === undefined ? ' (moved together as a sync group)' : '';
}

export function buildFailoverDocument(
  cluster: string,
  { notes }: FailoverPlan,
  done: readonly { readonly move: FailoverMove; readonly result: HandOverResult }[],
  verification: VerificationReport | null,
): object {
  const moves = done.flatMap(({ move, result }) =>
    listParts(move).map((part, index) => {
      const { instances, from, to } = part;
      const caveats = listCaveats(part, result);
      return {
        instances,
        from,
        to,
        ...(index === 0 ? result : withoutCounts(result)),
        ...(caveats.length > 0 && { caveats }),
      };
    }),
  );
  return { schema: 1, cluster, moves, notes, verification };
}

/** The connections of a batch are counted together. They appear in its first move, so that a sum is right. */
function withoutCounts(result: HandOverResult): HandOverResult {
  if (result.outcome === 'done')
    return { ...result, left: result.left && 0, lost: 0, ...(result.reset && { reset: 0 }) };
  return result.outcome === 'refused' ? { ...result, lost: 0 } : result;
}
