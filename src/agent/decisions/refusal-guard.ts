/**
 * Keeps a MASTER that is cut off from refusing clients when the network returns. Until the next advertisement, it
 * answers ARP beside the MASTER that serves them, but knows none of their connections and has no healthy realserver.
 * Without a refusal, a client repeats its packet, which then reaches the other MASTER.
 *
 * As a NAT gateway, it would also forward the replies of those connections with the realserver's address. A client
 * answers such a packet with a reset, which ends the connection if the client can reach the realserver.
 *
 * The health checks must fail too: after a real crash, the client of a lost connection needs the reset.
 */

import { type Address, parseAddress } from '../../model/address.ts';
import { GRACE_INTERVALS } from '../vrrp/protocol/restraints.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { AgentView } from './agent-view.ts';
import { findObstacle, getInstanceGroup, listObstacles } from './obstacles.ts';

export interface GuardDecision {
  /** The VIPs on which no client may be refused. */
  readonly vips: readonly Address[];
  /** When this director last seemed to be cut off. */
  readonly cutOffAtMs: number;
}

export function decideGuard(view: AgentView, before?: GuardDecision): GuardDecision {
  const { nowMs, vrrp } = view;
  const mayBeCutOff = ({ name, state }: InstanceReport) =>
    state === 'MASTER' && findObstacle(listObstacles(view, getInstanceGroup(view, name)), 'unproven');
  const isCutOff = findObstacle(listObstacles(view), 'all-checks-fail') && vrrp.instances.some(mayBeCutOff);
  const cutOffAtMs = isCutOff ? nowMs : (before?.cutOffAtMs ?? Number.NEGATIVE_INFINITY);
  // A check can pass before the other MASTER has advertised, and clients follow its announcement a little later.
  const vips = vrrp.instances
    .filter((own) => nowMs - cutOffAtMs < GRACE_INTERVALS * own.advertIntervalMs)
    .filter((own) => mayBeCutOff(own) || own.lameDuckUntil !== undefined)
    .flatMap((own) => own.vips.flatMap((vip) => parseAddress(vip) ?? []));
  return { vips, cutOffAtMs };
}
