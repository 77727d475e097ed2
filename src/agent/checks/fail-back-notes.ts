/** Tells the peers where this director sends the clients of each service with standbys, and reads what they tell. */

import { createHash } from 'node:crypto';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { memoize } from '../../model/memoize.ts';
import type { PeersView } from '../peer-sync/peer-masters.ts';
import { hasAny, isInContact } from '../peer-sync/peer-state.ts';
import type { ServiceHealth } from './health/service-health.ts';
import type { Lead } from './health/standbys.ts';
import { identifyRealserver, identifyService } from './kernel-weights.ts';

/** Two directors get the same ID if the service has the same listener and the same normal realservers on both. */
const toId = memoize((service: ServiceConfig) => {
  const normal = service.realservers.flatMap((own) => (own.standby || own.unused ? [] : identifyRealserver(own)));
  return createHash('sha256')
    .update([identifyService(service), ...normal.sort()].join(' '))
    .digest('base64url')
    .slice(0, 8);
});

/** Returns no note while the normal realservers are below the quorum, because that may be this director's own fault. */
export function formatNote(service: ServiceConfig, { standbys, servingQuorum }: ServiceHealth): string[] {
  if (standbys === null) return servingQuorum === 'up' ? [`normal ${toId(service)}`] : [];
  return standbys.failBackMs === null ? [] : [`waiting ${toId(service)}`];
}

/** Of two directors that serve clients, the one on the normal realservers leads. */
export function findLead(
  { peers, nowMs }: { peers: PeersView; nowMs: number },
  service: ServiceConfig,
): Lead | undefined {
  const isTold = (lead: Lead): boolean =>
    peers.all.some(
      (peer) => isInContact(peer, nowMs) && hasAny(peer.lastMessage?.failBacks, [`${lead} ${toId(service)}`]),
    );
  if (isTold('normal')) return 'normal';
  return isTold('waiting') ? 'waiting' : undefined;
}
