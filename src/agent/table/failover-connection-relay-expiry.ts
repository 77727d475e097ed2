/**
 * Decides when to stop forwarding existing connections to the previous MASTER after a hand-over (the relay, see
 * failover-connection-relay.ts). Times are epoch ms. Does no I/O.
 */
import type { RelayRequest } from './failover-connection-relay.ts';

export interface RelayProgress {
  readonly order: RelayRequest;
  /**
   * Whether this director has been MASTER at any time since it started to forward connections to the previous MASTER.
   */
  readonly wasMaster: boolean;
  /**
   * Since when no connections have been forwarded to the previous MASTER. It is null while such connections exist, and
   * before the first count.
   */
  readonly quietSince: number | null;
}

export interface RelayObservation {
  readonly wall: number;
  /** Whether this director is MASTER, or undefined if the VRRP process is not responding. */
  readonly isMaster: boolean | undefined;
  readonly connections: number;
  /**
   * Whether IPVS connection sync is on. With sync, the new MASTER learns the connections that it forwards to the old
   * MASTER, so it can stop forwarding early.
   */
  readonly syncs: boolean;
  readonly advertIntervalMs: number;
}

/**
 * Forwarding to the previous MASTER ends after this long without connections. The time is longer than the keep-alive
 * timeout of web servers (75 s in nginx).
 */
export const IDLE_TIMEOUT_MS = 80_000;
/**
 * The longest time for which connections are forwarded to the previous MASTER. It equals the default time for which the
 * previous MASTER keeps serving these connections.
 */
const MAX_RELAY_MS = 600_000;
/** If the system clock is set back by more than this, the stored timestamps can no longer be trusted. */
const MAX_CLOCK_STEP_MS = 60_000;

export function createRelayProgress(order: RelayRequest): RelayProgress {
  return { order, wasMaster: false, quietSince: null };
}

export function updateRelayProgress(
  before: RelayProgress,
  { wall, isMaster, connections }: RelayObservation,
): RelayProgress {
  return {
    order: before.order,
    wasMaster: before.wasMaster || isMaster === true,
    quietSince: connections > 0 ? null : (before.quietSince ?? wall),
  };
}

/** Returns the reason to stop forwarding connections to the previous MASTER, or null to continue. */
export function findRelayEndReason(
  { order, wasMaster, quietSince }: RelayProgress,
  now: RelayObservation,
): string | null {
  const ageMs = now.wall - order.since;
  if (ageMs >= MAX_RELAY_MS || ageMs < -MAX_CLOCK_STEP_MS) return 'the time limit was reached';
  if (wasMaster && now.isMaster === false) return `this director is no longer MASTER of ${order.instance}`;
  // How long this director may take to become MASTER. The timeout allows for preemption, which waits for
  // Master_Down_Interval (less than five advertisement intervals).
  const takeoverTimeoutMs = 10_000 + 5 * now.advertIntervalMs;
  if (!wasMaster && now.isMaster === false && ageMs >= takeoverTimeoutMs)
    return `this director did not become MASTER of ${order.instance}`;
  if (now.syncs && quietSince !== null && now.wall - quietSince >= IDLE_TIMEOUT_MS)
    return 'no relayed connections remain';
  return null;
}
