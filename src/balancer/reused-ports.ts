/**
 * A new connection from a source port that the table still remembers is scheduled anew by conn_reuse_mode, but never in a persistent
 * service (net/netfilter/ipvs/ip_vs_core.c, is_new_conn_expected): a proxy would stay on a drained or dead realserver for good. Pure.
 */
import { type ServiceEntry, serviceKey } from '../wire/ipvs.ts';

/**
 * Whether a persistent service has a destination at weight 0 that entries of the connection table still lead to.
 * @param isOurs - by {@link serviceKey}
 */
export function keepsReusedPorts(kernel: readonly ServiceEntry[], isOurs: (key: string) => boolean): boolean {
  return kernel.some(
    ({ service, destinations }) =>
      service.persistence !== null &&
      destinations.some(({ destination, active, inactive }) => destination.weight === 0 && active + inactive > 0) &&
      isOurs(serviceKey(service.id)),
  );
}
