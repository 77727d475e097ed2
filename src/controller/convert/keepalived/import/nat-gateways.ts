/** Chooses the `gateway` of each NAT realserver, because keepalived.conf does not contain the routes of realservers. */

import { type Address, commonPrefixLength, getFamily, isLinkLocal } from '../../../../model/address.ts';
import type { ImportNotes } from './import-notes.ts';
import type { KeepalivedService } from './keepalived-service.ts';
import { listListenAddresses } from './listen-addresses.ts';
import type { ImportedDirector } from './merge-directors.ts';

/**
 * The minimum number of leading bits that a gateway address must have in common with the realserver's address. A
 * shorter common prefix would imply an unusually large subnet.
 */
const MIN_COMMON_PREFIX = { 4: 16, 6: 48 } as const;

export type NatGateways = ReadonlyMap<Address, Address | 'external'>;

/**
 * Maps each NAT realserver to the nearest VIP on which no service listens. If there is no such VIP, or if it does not
 * fail over together with the services, lvsctl must leave the realserver's routes as they are (`external`).
 */
export function chooseNatGateways(directors: readonly ImportedDirector[], notes: ImportNotes): NatGateways {
  const services = directors.flatMap(({ keepalived }) => keepalived.services);
  const served = new Set(services.flatMap(({ listen }) => listListenAddresses(listen)));
  const units = mapVipsToFailoverUnits(directors);
  const candidates = [...units.keys()].filter((vip) => !isLinkLocal(vip) && !served.has(vip));
  const members = services
    .filter(isNat)
    .flatMap((service) => service.destinations.map(({ address }) => ({ address, service })));
  const choose = (address: Address, own: readonly KeepalivedService[]): Address | 'external' => {
    const nearest = findNearest(address, candidates);
    if (nearest === undefined || own.some(({ listen }) => listen.length === 0)) return 'external';
    const apart = own.find(({ listen }) =>
      listListenAddresses(listen).some((vip) => units.get(vip) !== units.get(nearest)),
    );
    if (apart === undefined) return nearest;
    const reason = `the VIP and the likely gateway ${nearest} do not fail over together, so NAT replies can miss the MASTER; add a sync group`;
    notes.add('decide', apart.at, `virtual_server (${apart.name})`, reason);
    return 'external';
  };
  return new Map(
    [...Map.groupBy(members, ({ address }) => address)].map(([address, own]) => [
      address,
      choose(
        address,
        own.map(({ service }) => service),
      ),
    ]),
  );
}

function isNat({ parts }: KeepalivedService): boolean {
  return parts.some(({ key, draft }) => key === 'mode' && draft.kind === 'value' && draft.value === 'nat');
}

/** Maps each VIP to the sync group or the instance with which it moves. */
function mapVipsToFailoverUnits(directors: readonly ImportedDirector[]): Map<Address, object> {
  return new Map(
    directors.flatMap(({ keepalived: { instances, groups } }) =>
      instances.flatMap((instance) => {
        const unit = groups.find(({ members }) => members.includes(instance.name)) ?? instance;
        return instance.vips.map((vip) => [vip, unit] as const);
      }),
    ),
  );
}

function findNearest(address: Address, vips: readonly Address[]): Address | undefined {
  return vips
    .filter((vip) => commonPrefixLength(vip, address) >= MIN_COMMON_PREFIX[getFamily(address)])
    .toSorted((a, b) => commonPrefixLength(b, address) - commonPrefixLength(a, address))[0];
}
