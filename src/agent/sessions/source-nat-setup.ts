/** What the source NAT components need from a configuration. Does no I/O. */
import type { Address } from '../../model/address.ts';
import { findKeptSource } from '../../model/config/connection-tracking.ts';
import { toKernelAddress } from '../../model/ipvs-connection.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { type Forwarded, getOwners } from '../resync/entry-owners.ts';
import { findSorryMode } from '../resync/entry-resolver.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';

export const getSourceNatSetup = memoize(({ config, self }: StoredConfig) => {
  const endpoint = findSyncEndpoint(config, self);
  const services = endpoint === undefined ? [] : config.services.filter(({ sourceNat }) => sourceNat !== undefined);
  const kept = services.flatMap((service) => findKeptSource(config, service) ?? []);
  const sources = new Map(kept.map((vip) => [vip, toKernelAddress(vip)]));
  const allVips = config.instances.flatMap(({ vips, extraVips }) => [...vips, ...extraVips]);
  const listeners = services
    .filter(({ sourceNat }) => sourceNat === true)
    .flatMap(({ listen }): readonly { address: Address }[] => (listen.length > 0 ? listen : allVips));
  const dips = new Set(config.directors.flatMap((own) => own.dips.map(({ address }) => toKernelAddress(address))));
  return {
    endpoint,
    /** The VIPs that are sources, each with its text in the kernel's notation. */
    sources,
    /** The VIPs that bring source NAT connections with them. */
    vips: new Set([...kept, ...listeners.map(({ address }) => address)]),
    /** Returns the source that a connection gets: a text of `sources`, `true` for the director's address, or undefined. */
    findSource(entry: Forwarded): string | true | undefined {
      // The connections of a director keep their source, and so do those to a sorry server without NAT.
      const service = dips.has(entry.client) ? undefined : getOwners(config).findService(entry);
      if (service?.sourceNat === undefined || (findSorryMode(entry, service) ?? 'nat') !== 'nat') return undefined;
      return service.sourceNat === true || sources.get(service.sourceNat);
    },
  };
});
