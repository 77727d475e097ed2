/** Lists the realservers and networks whose outbound connections the directors masquerade. */

import { type Address, type Family, getFamily } from '../address.ts';
import type { Config } from './config.ts';
import { runsConntrackd } from './connection-sync.ts';

export interface MasqueradedSource {
  /** The name of the realserver, or the network. */
  readonly name: string;
  /** An address or a network. */
  readonly from: string;
  readonly family: Family;
  /** The new source address. `true` selects the address of the outgoing interface. */
  readonly to: true | Address;
}

/** The realservers come first, because their own setting overrides that of their network. */
export function listMasqueradedSources(config: Pick<Config, 'realservers' | 'masquerade'>): MasqueradedSource[] {
  return [...listMasqueradedRealservers(config), ...listMasqueradedNetworks(config)];
}

/** A realserver with two addresses is masqueraded in the family of its `masquerade` address or of its gateway. */
export function listMasqueradedRealservers({ realservers = [] }: Pick<Config, 'realservers'>): MasqueradedSource[] {
  return realservers.flatMap(({ name, rips, gateway, masquerade }) => {
    if (masquerade === undefined) return [];
    const reference = masquerade === true ? gateway?.via : masquerade;
    return rips
      .filter((rip) => reference === undefined || getFamily(rip) === getFamily(reference))
      .map((rip) => ({ name, from: rip, family: getFamily(rip), to: masquerade }));
  });
}

export function listMasqueradedNetworks({ masquerade = [] }: Pick<Config, 'masquerade'>): MasqueradedSource[] {
  return masquerade.flatMap(({ from: networks, to }) =>
    networks.map((from): MasqueradedSource => ({ name: from, from, family: from.includes(':') ? 6 : 4, to })),
  );
}

/** Lists the sources whose connections a failover cuts, each name once. */
export function listFleetingSources(config: Config): MasqueradedSource[] {
  const fleeting = listMasqueradedSources(config).filter(({ to }) => to === true || !runsConntrackd(config));
  return [...new Map(fleeting.map((source) => [source.name, source])).values()];
}
