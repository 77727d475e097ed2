/** How long a relay is needed (relay.ts). Pure; times are epoch ms. */
import type { RelayRequest } from './relay.ts';

export interface RelayProgress {
  readonly order: RelayRequest;
  /** It has taken over. */
  readonly wasMaster: boolean;
  /** Since when nothing is relayed; null: something is. */
  readonly quietSince: number | null;
}

export interface RelayObservation {
  readonly wall: number;
  /** undefined: the VRRP process does not say. */
  readonly isMaster: boolean | undefined;
  readonly connections: number;
  /** Connection sync tells the new MASTER of what passes the old one, entry by entry. */
  readonly syncs: boolean;
  readonly advertIntervalMs: number;
}

/** Connections that nothing was heard of for so long are not missed: longer than web servers keep idle ones (75 s in nginx). */
const IDLE_TIMEOUT_MS = 80_000;
/** As long as the old MASTER is there for them, unless told otherwise. */
const MAX_RELAY_MS = 600_000;
/** A clock that was set back by more makes the times worthless. */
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

/** Why it has to end, or null. */
export function findRelayEndReason(
  { order, wasMaster, quietSince }: RelayProgress,
  now: RelayObservation,
): string | null {
  const ageMs = now.wall - order.since;
  if (ageMs >= MAX_RELAY_MS || ageMs < -MAX_CLOCK_STEP_MS) return 'its time is over';
  if (wasMaster && now.isMaster === false) return `${order.instance} is MASTER elsewhere`;
  // a pre-emption waits for master_down, which is less than five intervals
  const takeoverTimeoutMs = 10_000 + 5 * now.advertIntervalMs;
  if (!wasMaster && now.isMaster === false && ageMs >= takeoverTimeoutMs) return `${order.instance} was not taken over`;
  if (now.syncs && quietSince !== null && now.wall - quietSince >= IDLE_TIMEOUT_MS)
    return 'nothing is relayed any more';
  return null;
}
