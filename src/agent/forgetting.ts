/** Deleting destinations together with their entries of the connection table, which would drop packets otherwise. */
import type { LentSysctls } from './lent-sysctls.ts';

/**
 * A deletion within `work` makes the kernel forget the connections of every destination that is out of the table, also of those
 * that went earlier (ip_vs_expire_nodest_conn_flush, Linux 5.9): it cannot be asked for one alone. So only where it is needed.
 */
export function forgetting<T>(lent: LentSysctls, work: () => Promise<T>): Promise<T> {
  return lent.during({ 'net.ipv4.vs.expire_nodest_conn': '1' }, work);
}
