/** Counts the connections to the VIPs of a VRRP instance, across all services. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { ServiceEntry } from '../../wire/ipvs.ts';

/**
 * Counts the connections to the VIPs of a VRRP instance. The count includes active, half-closed and UDP entries,
 * because the director still needs all of them.
 */
export function countInstanceConnections(config: Config, instance: string, entries: readonly ServiceEntry[]): number {
  const found = config.instances.find(({ name }) => name === instance);
  const vips = new Set([...(found?.vips ?? []), ...(found?.extraVips ?? [])].map(({ address }) => address));
  const marks = new Set(
    config.services.flatMap(({ mark, listen }) =>
      mark !== null && listen.some(({ address }) => vips.has(address)) ? [mark] : [],
    ),
  );
  return entries
    .filter(({ service: { id } }) => (id.kind === 'mark' ? marks.has(id.mark) : vips.has(id.address)))
    .flatMap(({ destinations }) => destinations)
    .reduce((sum, { active, inactive }) => sum + active + inactive, 0);
}
