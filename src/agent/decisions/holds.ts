/** Decides what keeps the VRRP instances of this director from becoming MASTER (vrrp/protocol/takeover-hold.ts). */

import { WAIT_FOR_PEERS_MS } from '../../model/config/peer-sync-settings.ts';
import { findMasterPeer } from '../peer-sync/peer-state.ts';
import type { HoldRecord } from '../vrrp/files/hold-schema.ts';
import type { Restraints } from '../vrrp/protocol/instance-state.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from '../vrrp/protocol/timer-intervals.ts';
import { type AgentView, listHeardPeers } from './agent-view.ts';
import { listLocalGroups } from './local-instances.ts';
import { findObstacle, listObstacles, type Obstacle } from './obstacles.ts';
import { readStanding } from './ranks.ts';

/** How long a peer's report that it is MASTER holds this director. The limit ends the hold if the supervisor dies. */
export const PEER_MASTER_HOLD_MS = 15_000;

export interface HoldRequests {
  readonly requested: readonly HoldRecord[];
  readonly joining: readonly Hold[];
  /** The instances that leave the role to a peer that ranks higher. A reason completes "waits for …". */
  readonly deferrals: readonly Pick<Hold, 'instance' | 'reason'>[];
  /** The holds for the peers that are MASTER without being heard (rivals.ts). */
  readonly rivals: readonly Hold[];
  readonly restraints: Restraints;
}

type MayReplace = (instance: string | null, vips: readonly string[]) => boolean;

/** Whether the start-up is complete. Only the wait for check results has a time limit. */
export function isReady(view: AgentView): boolean {
  const [{ programmedSinceMs }, obstacles] = [view.table, listObstacles(view)];
  if (programmedSinceMs === null || findObstacle(obstacles, 'blocks-pending')) return false;
  return !findObstacle(obstacles, 'no-results') || view.nowMs - programmedSinceMs >= FIRST_RESULTS_TIMEOUT_MS;
}

export function decideHolds(view: AgentView, requests: HoldRequests): Hold[] {
  const [{ requested, joining, deferrals, rivals, restraints }, obstacles] = [requests, listObstacles(view)];
  const isPreempting = (instance: string | null) => instance !== null && restraints[instance]?.isPreempting === true;
  // A hold that only protects a MASTER has no purpose once that MASTER asks to be replaced, or seems to be cut off.
  const mayReplace: MayReplace = (instance, vips) =>
    isPreempting(instance) || listHeardPeers(view).some((peer) => readStanding(peer, vips).isLeaving);
  return [
    ...requested
      .filter(({ instance, whileServed }) => !whileServed || !mayReplace(instance, whileServed))
      .map((hold) => toVrrpHold(view, hold)),
    ...joining,
    ...rivals.filter(({ instance }) => !isPreempting(instance)),
    ...listStartupHolds(view, obstacles),
    ...listOutdatedHolds(view, obstacles, mayReplace),
    // A degraded MASTER is better than none.
    ...deferrals.map(({ instance, reason }) => ({ instance, reason, untilMs: null, endsAlone: true })),
  ];
}

function toVrrpHold({ nowMs, wallMs, peers }: AgentView, hold: HoldRecord): Hold {
  const { instance, owner, until, whileServed } = hold;
  const isServed = whileServed !== undefined && peers.getMasterStatus(whileServed) === 'served';
  const leftMs = isServed ? Math.max(until - wallMs, PEER_MASTER_HOLD_MS) : until - wallMs;
  const reason = `${owner} to end the hold${hold.reason === null ? '' : ` (${hold.reason})`}`;
  return { instance, reason, untilMs: Math.round(nowMs + leftMs), endsAlone: false };
}

/** A starting director waits briefly for the drains and blocks that it has missed. */
function listStartupHolds({ nowMs, peers }: AgentView, obstacles: readonly Obstacle[]): Hold[] {
  if (peers.startedMs === null || peers.all.length === 0) return [];
  const untilMs = peers.startedMs + WAIT_FOR_PEERS_MS;
  if (nowMs >= untilMs || !findObstacle(obstacles, 'drains-unknown', 'blocks-pending')) return [];
  const reason = findObstacle(obstacles, 'drains-unknown')
    ? `a peer sync message from ${peers.all.map(({ director }) => director).join(' or ')}`
    : 'the firewall rules for blocked clients';
  return [{ instance: null, reason, untilMs, endsAlone: false }];
}

/**
 * The general hold ends when no MASTER advertises, because an outdated MASTER is better than none. An instance also has
 * its own hold while a peer reports being its MASTER, because this director may reject that peer's advertisements.
 *
 * A director that the newer configuration has removed never replaces a MASTER, and gives up the roles that a peer has.
 */
function listOutdatedHolds(view: AgentView, obstacles: readonly Obstacle[], mayReplace: MayReplace): Hold[] {
  const { nowMs, peers } = view;
  const reason = findObstacle(obstacles, 'outdated')?.subject;
  if (reason === undefined) return [];
  const removed = findObstacle(obstacles, 'removed');
  const cause: Pick<Hold, 'reason' | 'isFault'> = removed
    ? { reason: `this director was removed from the configuration that ${removed.subject} runs`, isFault: true }
    : { reason };
  const groups = listLocalGroups(peers.activated);
  const held = groups.filter(({ members }) => removed || !members.some(({ name, ids }) => mayReplace(name, ids)));
  const instances = held.flatMap(({ members }) => members);
  const general = held.length === groups.length ? [null] : instances.map(({ name }) => name);
  return [
    ...general.map((instance) => ({ instance, reason, untilMs: null, endsAlone: !removed })),
    ...instances
      .filter(({ ids }) => findMasterPeer(ids, peers.all, nowMs))
      .map(({ name }) => ({ instance: name, ...cause, untilMs: nowMs + PEER_MASTER_HOLD_MS, endsAlone: false })),
  ];
}
