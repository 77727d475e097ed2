/** The two uses of expire_nodest_conn, which is off otherwise: the kernel forgets entries of the connection table that do harm. */
import type { TemporarySysctls } from './temporary-sysctls.ts';

const EXPIRE_NODEST_CONN = { 'net.ipv4.vs.expire_nodest_conn': '1' };

/**
 * A deletion within `work` makes the kernel forget the connections of every destination that is out of the table, also of those
 * that went earlier (ip_vs_expire_nodest_conn_flush, Linux 5.9): it cannot be asked for one alone. So only where it is needed.
 */
export function withConnectionExpiry<T>(sysctls: TemporarySysctls, work: () => Promise<T>): Promise<T> {
  return sysctls.runWith(EXPIRE_NODEST_CONN, work);
}

/** A switch: while it is on, a SYN that meets an entry of a destination at weight 0 is scheduled anew (src/agent/ipvs/table/reused-ports.ts). */
export function createRescheduleSwitch(sysctls: TemporarySysctls): (isOn: boolean) => void {
  let restore: (() => void) | null = null;
  return (isOn) => {
    if (isOn) restore ??= sysctls.acquire(EXPIRE_NODEST_CONN);
    else {
      restore?.();
      restore = null;
    }
  };
}
