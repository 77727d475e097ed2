/** Converts the BGP settings back to the keys of the topology file. */
import type { BgpConfig } from '../bgp-schema.ts';
import { toNamedSettings } from './setting.ts';

export function describeBgp({ daemon, asn, peers, announcements }: BgpConfig, directorCount: number): object {
  const omitIfAll = (names: readonly string[]): readonly string[] | null =>
    names.length === directorCount ? null : names;
  const describedPeers = peers.map(
    ({ name, ...peer }) => [name, { ...peer, bfd: peer.bfd ?? false, directors: omitIfAll(peer.directors) }] as const,
  );
  return {
    daemon,
    asn,
    peers: daemon === 'external' ? null : toNamedSettings(describedPeers),
    announce: toNamedSettings(
      announcements.map(({ name, ...own }) => [name, { ...own, directors: omitIfAll(own.directors) }]),
    ),
  };
}
