/** Lists the realserver addresses whose outbound connections the directors masquerade. */
import { type Address, getFamily } from '../address.ts';
import type { Config } from './config.ts';

export interface MasqueradedAddress {
  readonly realserver: string;
  readonly rip: Address;
  /** The new source address. `true` selects the address of the outgoing interface. */
  readonly to: true | Address;
}

/** A realserver with two addresses is masqueraded in the family of its `masquerade` address or of its gateway. */
export function listMasqueradedAddresses({ realservers }: Pick<Config, 'realservers'>): MasqueradedAddress[] {
  return realservers.flatMap(({ name, rips, gateway, masquerade }) => {
    if (masquerade === undefined) return [];
    const reference = masquerade === true ? gateway?.via : masquerade;
    return rips
      .filter((rip) => reference === undefined || getFamily(rip) === getFamily(reference))
      .map((rip) => ({ realserver: name, rip, to: masquerade }));
  });
}
