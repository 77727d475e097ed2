/** Tells the peers where this director sends the clients of each service with standbys, and reads what they tell. */
import { createHash } from 'node:crypto';
import { mapAnnouncedServices } from '../../model/config/bgp.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { memoize } from '../../model/memoize.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { listInstanceServices } from '../decisions/obstacles.ts';
import { hasAny } from '../decisions/ranks.ts';
import { isInContact } from '../peer-sync/peer-state.ts';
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

/** Lists the services whose VIPs this director has as MASTER, or announces. */
export function listServedServices(view: AgentView, announcedVips: readonly string[]): Set<string> {
  const { stored, vrrp } = view;
  const masters = vrrp.instances.filter(({ state }) => vrrp.isAlive && state === 'MASTER');
  const announced = stored?.config.bgp?.announcements.filter(({ vips }) => hasAny(announcedVips, vips)) ?? [];
  const byAnnouncement = mapAnnouncedServices(announced.length > 0 && stored ? stored.config : { services: [] });
  return new Set([
    ...masters.flatMap(({ name }) => listInstanceServices(view, name)),
    ...announced.flatMap(({ name }) => [...(byAnnouncement.get(name) ?? [])]),
  ]);
}

/** Returns no note while the normal realservers are below the quorum, because that may be this director's own fault. */
export function formatNote(service: ServiceConfig, { standbys, servingQuorum }: ServiceHealth): string[] {
  if (standbys === null) return servingQuorum === 'up' ? [`normal ${toId(service)}`] : [];
  return standbys.failBackMs === null ? [] : [`waiting ${toId(service)}`];
}

/** Of two directors that serve clients, the one on the normal realservers leads. */
export function findLead({ peers, nowMs }: AgentView, service: ServiceConfig): Lead | undefined {
  const isTold = (lead: Lead): boolean =>
    peers.all.some(
      (peer) => isInContact(peer, nowMs) && hasAny(peer.lastMessage?.failBacks, [`${lead} ${toId(service)}`]),
    );
  if (isTold('normal')) return 'normal';
  return isTold('waiting') ? 'waiting' : undefined;
}
