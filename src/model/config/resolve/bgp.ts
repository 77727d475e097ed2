/** Builds the BGP settings of the configuration. */
import type { BgpConfig } from '../bgp-schema.ts';
import type { RawTopology } from '../schema/topology.ts';
import type { ResolveContext } from './resolve-context.ts';
import { resolveSecretPath } from './secret-source.ts';

export function resolveBgp(raw: NonNullable<RawTopology['bgp']>, { rawTopology, base }: ResolveContext): BgpConfig {
  const allDirectors = rawTopology.directors.map(([name]) => name);
  return {
    daemon: raw.daemon,
    asn: raw.asn ?? null,
    peers: raw.peers.map(([name, peer]) => ({
      name,
      address: peer.address,
      asn: peer.asn,
      bfd: peer.bfd && { intervalMs: peer.bfd.interval, multiplier: peer.bfd.multiplier },
      holdTimeMs: peer.hold_time,
      password: peer.password === undefined ? null : resolveSecretPath(peer.password, base),
      interface: peer.interface ?? null,
      directors: peer.directors ?? allDirectors,
    })),
    announcements: raw.announce.map(([name, own]) => ({
      name,
      vips: own.vips,
      directors: [...new Set([...(own.directors ?? allDirectors), ...own.standby])],
      standby: own.standby,
      minDirectors: own.min_directors,
      leaseMs: own.lease,
      lastResort: own.last_resort ?? raw.daemon === 'bird',
      onQuorumLoss: own.on_quorum_loss,
      communities: own.communities,
      startAfter: { linkUpMs: own.start_after.link_up, verdicts: own.start_after.verdicts },
      track: { files: own.track.files },
    })),
  };
}

export function collectAnnouncedVips({ bgp }: RawTopology): ReadonlySet<string> {
  return new Set(bgp?.announce.flatMap(([, { vips }]) => vips));
}
