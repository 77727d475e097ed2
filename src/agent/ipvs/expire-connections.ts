/** The two uses of expire_nodest_conn, which is off otherwise: the kernel forgets entries of the connection table that do harm. */
import type { LentSysctls } from './temporary-sysctls.ts';

const EXPIRY = { 'net.ipv4.vs.expire_nodest_conn': '1' };

/**
 * A deletion within `work` makes the kernel forget the connections of every destination that is out of the table, also of those
 * that went earlier (ip_vs_expire_nodest_conn_flush, Linux 5.9): it cannot be asked for one alone. So only where it is needed.
 */
export function forgetting<T>(lent: LentSysctls, work: () => Promise<T>): Promise<T> {
  return lent.during(EXPIRY, work);
}

/** A switch: while it is on, a SYN that meets an entry of a destination at weight 0 is scheduled anew (src/agent/ipvs/table/reused-ports.ts). */
export function rescheduling(lent: LentSysctls): (isOn: boolean) => void {
  let giveBack: (() => void) | null = null;
  return (isOn) => {
    if (isOn) giveBack ??= lent.lend(EXPIRY);
    else {
      giveBack?.();
      giveBack = null;
    }
  };
}
