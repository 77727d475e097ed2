/** Warns of the effects that a change of the `bgp` section has on clients. Does no I/O. */
import { LEASE_INTERFACE, listAnnouncedVips } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import { listVipAssignments } from '../../../model/config/validate/address-rules.ts';

export function listBgpWarnings(before: Config, after: Config): { path: string[]; what: string }[] {
  const selectAnnounced = (holding: Config, announcing: Config): string[] => {
    const held = new Set(listVipAssignments(holding).map(({ vip }) => vip.address));
    return listAnnouncedVips(announcing).filter((vip) => held.has(vip));
  };
  const isHandedOver = before.bgp?.daemon === 'bird' && after.bgp?.daemon === 'external';
  return [
    ...selectAnnounced(before, after).map(
      (vip) =>
        `${vip} becomes a routed address: no director answers ARP for it, so only clients behind a router reach it`,
    ),
    ...selectAnnounced(after, before).map(
      (vip) => `${vip} is no longer announced: clients fail unless the routers have another route to it`,
    ),
    ...(isHandedOver
      ? [
          `BIRD keeps its configuration, which is now yours: it must export every VIP on ${LEASE_INTERFACE}, and your own firewall rules must allow BGP and BFD`,
        ]
      : []),
  ].map((text) => ({ path: ['bgp'], what: `bgp: ${text}` }));
}
