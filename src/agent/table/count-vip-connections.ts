/** Counts the connections to the VIPs of a VRRP instance, across all services. Does no I/O. */
import type { Address } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';

export function listInstanceVips(config: Config, instance: string): Set<Address> {
  const found = config.instances.find(({ name }) => name === instance);
  return new Set([...(found?.vips ?? []), ...(found?.extraVips ?? [])].map(({ address }) => address));
}

/**
 * Counts the connection entries for the VIPs of a VRRP instance. The count includes active, half-closed and UDP entries,
 * because the director still needs all of them. It also includes the entries that other directors have synced.
 */
export function countInstanceConnections(config: Config, instance: string, entries: readonly ServiceEntry[]): number {
  return listDestinations(config, instance, entries).reduce((sum, { active, inactive }) => sum + active + inactive, 0);
}

export function countInstancePackets(config: Config, instance: string, entries: readonly ServiceEntry[]): number {
  return listDestinations(config, instance, entries).reduce((sum, { stats }) => sum + stats.inPackets, 0);
}

function listDestinations(
  config: Config,
  instance: string,
  entries: readonly ServiceEntry[],
): ServiceEntry['destinations'] {
  const vips = listInstanceVips(config, instance);
  const marks = new Set(
    config.services.flatMap(({ mark, listen }) =>
      mark !== null && listen.some(({ address }) => vips.has(address)) ? [mark] : [],
    ),
  );
  return entries
    .filter(({ service: { id } }) => (id.kind === 'mark' ? marks.has(id.mark) : vips.has(id.address)))
    .flatMap(({ destinations }) => destinations);
}
