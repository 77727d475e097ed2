/** Builds the BGP settings of the configuration. */

import { announcement, type BgpConfig, bgp, peer } from '../schema/bgp.ts';
import type { RawTopology } from '../schema/topology.ts';
import type { ResolveContext } from './resolve-context.ts';

export function resolveBgp(raw: NonNullable<RawTopology['bgp']>, { rawTopology }: ResolveContext): BgpConfig {
  const allDirectors = rawTopology.directors.map(([name]) => name);
  return {
    ...bgp.store(raw),
    peers: raw.peers.map(([name, own]) => ({
      name,
      ...peer.store(own),
      directors: own.directors ?? allDirectors,
    })),
    announcements: raw.announce.map(([name, own]) => ({
      name,
      ...announcement.store(own),
      directors: [...new Set([...(own.directors ?? allDirectors), ...own.standby])],
      lastResort: own.last_resort ?? raw.daemon === 'bird',
    })),
  };
}

export function collectAnnouncedVips({ bgp }: RawTopology): ReadonlySet<string> {
  return new Set(bgp?.announce.flatMap(([, { vips }]) => vips));
}
