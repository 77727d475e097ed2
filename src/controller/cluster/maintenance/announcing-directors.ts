/** Decides whether a director that announces VIPs may be taken out of service. Does no I/O. */
import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { listLeasedVips } from '../../../model/status/announcements.ts';
import { listUnannouncedVips } from '../verify/announcement-state.ts';

/** lvsctl cannot withdraw a director for a maintenance, so the topology must have taken it out. */
export function findAnnouncementObjections(config: Config, director: string): string[] {
  return listAnnouncementsOf(config, director).map(
    ({ name }) =>
      `${director} announces ${name} by BGP, and this command cannot withdraw it; list only the other directors in bgp.announce.${name}.directors, and run lvsctl apply first`,
  );
}

/** Lists the announcements that would have too few directors without the one that leaves the topology. */
export function findRemovalObjections({ bgp }: Config, leaving: AgentState, staying: readonly AgentState[]): string[] {
  const leased = new Set(listLeasedVips(leaving));
  return (bgp?.announcements ?? []).flatMap(({ name, vips: all, minDirectors }) => {
    const vips = all.filter((vip) => leased.has(vip));
    const isAnnouncing = (state: AgentState): boolean =>
      (state.bgp?.announcements ?? []).some(
        (own) => listUnannouncedVips({ name: own.name, vips }, state, bgp?.daemon === 'bird').length === 0,
      );
    const count = staying.filter(isAnnouncing).length;
    if (vips.length === 0 || count >= minDirectors) return [];
    return `announcement ${name} needs ${minDirectors} other ${minDirectors === 1 ? 'director' : 'directors'} (min_directors), but has ${count}; add or repair directors in an earlier apply`;
  });
}
