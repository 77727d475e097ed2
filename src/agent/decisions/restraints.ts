/** Decides which VRRP instances must not displace another MASTER (vrrp/protocol/restraints.ts). */
import type { StoredConfig } from '../config/config-schema.ts';
import { CONTACT_TIMEOUT_MS, isInContact } from '../peer-sync/peer-state.ts';
import type { Restraint, Restraints } from '../vrrp/protocol/instance-state.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, listObstacles } from './obstacles.ts';

export interface RestraintDecision {
  readonly restraints: Restraints;
  /** Since when a BACKUP instance has received advertisements. */
  readonly advertsSinceMs: number | null;
}

export function decideRestraints(view: AgentView, before?: RestraintDecision): RestraintDecision {
  const { nowMs, stored, vrrp } = view;
  const receivesAdverts = vrrp.instances.some(
    ({ state, since, lastAdvert }) => state === 'BACKUP' && lastAdvert != null && lastAdvert.at >= since,
  );
  const advertsSinceMs = receivesAdverts ? (before?.advertsSinceMs ?? nowMs) : null;
  const restraints = new Map<string, Restraint>([...vrrp.unproven].map((name) => [name, { isUnproven: true }]));
  if (stored !== null && (findObstacle(listObstacles(view), 'resyncing') || expectsResync(view, advertsSinceMs)))
    for (const name of listPreempting(stored)) restraints.set(name, { ...restraints.get(name), isNonPreempting: true });
  return { restraints: Object.fromEntries(restraints), advertsSinceMs };
}

/** When contact returns, a MASTER's advertisement can arrive before the peer sync message that starts the resync. */
function expectsResync({ nowMs, peers, resync }: AgentView, advertsSinceMs: number | null): boolean {
  const isRecent = nowMs - (advertsSinceMs ?? nowMs) < CONTACT_TIMEOUT_MS;
  return resync.isUnderWay !== undefined && isRecent && !peers.all.every((peer) => isInContact(peer, nowMs));
}

/** These instances preempt because of their configured priority. Others do so only if the MASTER has a failure. */
function listPreempting({ config, self }: StoredConfig): string[] {
  return config.instances.flatMap(({ name, preempt, speakers }) => {
    const own = speakers.find(({ director }) => director === self)?.priority ?? 0;
    return preempt && speakers.some(({ priority }) => priority < own) ? [name] : [];
  });
}
