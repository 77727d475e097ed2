/** Decides whether a director that announces VIPs may be taken out of service. Does no I/O. */
import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { collectAnnouncedVips, listLeasedVips } from '../../../model/status/announcements.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';

/** lvsctl cannot withdraw a director for a maintenance, so the topology must have taken it out. */
export function findAnnouncementObjections(config: Config, director: string): string[] {
  return listAnnouncementsOf(config, director).map(
    ({ name }) =>
      `${director} announces ${name} by BGP, and this command cannot withdraw it; list only the other directors in bgp.announce.${name}.directors, and run lvsctl apply first`,
  );
}

/**
 * Lists the announcements that would have too few directors if one stopped announcing them.
 * @param config - the new configuration
 * @param leaving - the state of the director, under its name in the new configuration
 * @param views - the directors of the new configuration
 */
export function findWithdrawalObjections(
  { bgp }: Config,
  leaving: AgentState,
  views: readonly DirectorView[],
): string[] {
  const leased = new Set(listLeasedVips(leaving));
  return (bgp?.announcements ?? []).flatMap(({ name, vips, directors, minDirectors }) => {
    const lost = directors.includes(leaving.director) ? [] : vips.filter((vip) => leased.has(vip));
    if (lost.length === 0) return [];
    const announcers = views.filter(({ director, state }) => {
      const announced =
        state && directors.includes(director) ? collectAnnouncedVips(state, bgp?.daemon === 'bird') : null;
      return lost.every((vip) => announced?.has(vip));
    });
    if (announcers.length >= minDirectors) return [];
    return `announcement ${name} would be left with ${announcers.length} working directors, but needs ${minDirectors} (min_directors); add or repair the others first`;
  });
}
