/**
 * Combines the moves of a large failover. Each move waits several seconds for connection sync, so hundreds of separate
 * moves would take half an hour. Does no I/O.
 */
import type { FailoverMove } from './failover-move.ts';

/** Up to this many moves run one at a time, so that a failure affects as few VIPs as possible. */
const MAX_SEPARATE_MOVES = 8;
/** The requests for a batch must reach the agents well before the first hold expires. */
const MAX_BATCH_SIZE = 64;

/** Returns the instances to plan next: the first one, or all of them if there are enough for batches. */
export function selectNextInstances(names: readonly string[]): readonly string[] {
  return names.length > MAX_SEPARATE_MOVES ? names : names.slice(0, 1);
}

export function batchMoves(moves: readonly FailoverMove[]): readonly FailoverMove[] {
  if (moves.length <= MAX_SEPARATE_MOVES) return moves;
  const alike = Map.groupBy(moves, ({ from, to, others }) => [from, to, ...others].join(' '));
  return [...alike.values()].flatMap((all) =>
    [...Map.groupBy(all, (_move, index) => Math.floor(index / MAX_BATCH_SIZE)).values()].flatMap(combine),
  );
}

function combine(parts: readonly FailoverMove[]): readonly FailoverMove[] {
  const [first] = parts;
  if (first === undefined || parts.length === 1) return parts;
  const resetServices = [...new Set(parts.flatMap((part) => part.resetServices ?? []))];
  const caveats = [...new Set(parts.flatMap((part) => part.caveats ?? []))];
  return [
    {
      ...first,
      instances: parts.flatMap(({ instances }) => instances),
      relayed: parts.flatMap(({ relayed }) => relayed),
      translated: parts.flatMap(({ translated }) => translated),
      ...(resetServices.length > 0 && { resetServices }),
      ...(parts.some((part) => part.restoresSourceNat) && { restoresSourceNat: true }),
      ...(parts.some((part) => part.hasPersistence) && { hasPersistence: true }),
      ...(caveats.length > 0 && { caveats }),
      parts,
    },
  ];
}

/** Returns one move for each instance or sync group. */
export function listParts(move: FailoverMove): readonly FailoverMove[] {
  return move.parts ?? [move];
}
