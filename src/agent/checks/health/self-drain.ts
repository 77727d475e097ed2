/**
 * Decides about the realservers that drain themselves: which of them a service still needs, and when a drain has ended.
 * A drain outlasts the realserver's last answer, so that the reboot or deploy after it is no fault. Does no I/O.
 */
import { type Address, compareAddresses } from '../../../model/address.ts';
import type { DrainAnswer } from '../../../model/config/self-drain-protocol.ts';
import type { CheckState } from './check-state.ts';

/** The drain of one realserver in one service. Times that end in `Ms` are monotonic, and the others epoch ms. */
export interface SelfDrain extends Omit<DrainAnswer, 'reason'> {
  readonly service: string;
  readonly address: Address;
  /** `status` stands for the `draining_status` of an HTTP check. */
  readonly reason: DrainAnswer['reason'] | 'status';
  readonly since: number;
  /** When the realserver last confirmed the drain. */
  readonly seenMs: number;
  /** Whether a probe has failed since then. */
  readonly hasFailed: boolean;
  /** Whether the host has refused the latest question, so that it is up and does not drain. */
  readonly isDenied: boolean;
  /** Whether the realserver still gets new connections. */
  readonly isNeeded: boolean;
}

/** A host that shuts down can refuse the question while its application still runs. */
const LAST_MOMENTS_MS = 30_000;
/** After `lvs-drain end`, the application should already work. */
const COMMAND_RETURN_MS = 60_000;

export function isPassing({ verdict, lastError }: CheckState): boolean {
  return verdict === 'up' && lastError === null;
}

/** @param checks - the realserver's ordinary checks in the service */
export function hasReturned(drain: SelfDrain, checks: readonly CheckState[], nowMs: number): boolean {
  const { reason, seenMs, hasFailed, isDenied } = drain;
  if (!checks.every((own) => isPassing(own) && (own.ranMs ?? seenMs) > seenMs)) return false;
  if (reason === 'status') return true;
  return isDenied && (reason === 'command' || hasFailed || nowMs - seenMs >= LAST_MOMENTS_MS);
}

export function isOverdue({ reason, seenMs, isDenied }: SelfDrain, returnWithinMs: number, nowMs: number): boolean {
  const isOver = reason === 'command' && isDenied;
  return nowMs - seenMs > (isOver ? Math.min(returnWithinMs, COMMAND_RETURN_MS) : returnWithinMs);
}

export interface DrainCandidate {
  readonly address: Address;
  /** The realserver's first RIP, which is the same in its IPv4 and IPv6 services. */
  readonly host: Address;
  /** What it adds to the quorum. It is 0 unless it passes all its checks and no operator has drained it. */
  readonly weight: number;
  readonly drains: readonly SelfDrain[];
}

/**
 * Returns the addresses of the draining realservers that must keep serving for the quorum. Those that can wait longest
 * stay. The choice does not depend on the order in which a director has learnt of the drains, so all directors agree.
 */
export function chooseNeeded(members: readonly DrainCandidate[], quorum: number): Set<Address> {
  const getUntil = ({ drains }: DrainCandidate): number => Math.min(...drains.map(({ until }) => until));
  const waiting = members
    .filter(({ weight, drains }) => weight > 0 && drains.length > 0 && !drains.some(({ hasLeft }) => hasLeft))
    .sort((a, b) => getUntil(b) - getUntil(a) || compareAddresses(a.host, b.host));
  let alive = members.reduce((sum, { weight, drains }) => sum + (drains.length === 0 ? weight : 0), 0);
  const needed = new Set<Address>();
  for (const { address, weight } of waiting) {
    if (alive >= quorum) break;
    needed.add(address);
    alive += weight;
  }
  return needed;
}
