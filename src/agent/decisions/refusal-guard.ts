/**
 * Keeps a MASTER that is cut off from refusing clients when the network returns. Until the next advertisement, it
 * answers ARP beside the MASTER that serves them, but knows none of their connections and has no healthy realserver.
 * Without a refusal, a client repeats its packet, which then reaches the other MASTER.
 *
 * As a NAT gateway, it would also forward the replies of those connections with the realserver's address. A client
 * answers such a packet with a reset, which ends the connection if the client can reach the realserver.
 *
 * New connections are delayed, because it would forward them in fail-open or once a check passes. The kernel does not
 * sync a connection during its handshake, so the other MASTER would reset it when the client moves there.
 *
 * The health checks must fail too: after a real crash, the client of a lost connection needs the reset.
 */

import { type Address, parseAddress } from '../../model/address.ts';
import { GRACE_INTERVALS } from '../vrrp/protocol/restraints.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, listObstacles } from './obstacles.ts';

export interface GuardDecision {
  /** The VIPs on which no client may be refused. */
  readonly vips: readonly Address[];
  /** Those of them whose new connections are dropped for `delayMs`, counted from the first one. */
  readonly delayedVips: readonly Address[];
  readonly delayMs: number;
  /** The wall time since which all checks have failed, or null. */
  readonly failingSince: number | null;
  /** When this director last seemed to be cut off. */
  readonly cutOffAtMs: number;
}

export function decideGuard(view: AgentView, before?: GuardDecision): GuardDecision {
  const { nowMs, wallMs, vrrp } = view;
  const mayBeCutOff = ({ name, state }: InstanceReport) =>
    state === 'MASTER' && (vrrp.unproven.has(name) || vrrp.doubts.get(name)?.hasLostClients);
  const failingSince = findObstacle(listObstacles(view), 'all-checks-fail') ? (before?.failingSince ?? wallMs) : null;
  const isCutOff = failingSince !== null && vrrp.instances.some(mayBeCutOff);
  const cutOffAtMs = isCutOff ? nowMs : (before?.cutOffAtMs ?? Number.NEGATIVE_INFINITY);
  // A check can pass before the other MASTER has advertised, and clients follow its announcement a little later.
  const guarded = vrrp.instances
    .filter((own) => nowMs - cutOffAtMs < GRACE_INTERVALS * own.advertIntervalMs)
    .filter((own) => mayBeCutOff(own) || own.lameDuckUntil !== undefined);
  // Checks that failed while advertisements still arrived are no sign of a cut, and must not prolong a failover.
  const wasDelayed = new Set<string>(before?.delayedVips);
  const delayed = guarded.filter(
    ({ vips, lastAdvert }) =>
      vips.some((vip) => wasDelayed.has(vip)) || (failingSince !== null && failingSince > (lastAdvert?.at ?? 0)),
  );
  const delayMs = GRACE_INTERVALS * Math.max(0, ...delayed.map(({ advertIntervalMs }) => advertIntervalMs));
  return { vips: listVips(guarded), delayedVips: listVips(delayed), delayMs, failingSince, cutOffAtMs };
}

function listVips(instances: readonly InstanceReport[]): Address[] {
  return instances.flatMap(({ vips }) => vips.flatMap((vip) => parseAddress(vip) ?? []));
}
