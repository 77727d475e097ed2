/**
 * Temporarily enables the sysctl expire_nodest_conn, so that the kernel drops harmful connection entries. The agent
 * does this in two cases, one for each function in this file. At all other times the sysctl is off.
 */
import type { TemporarySysctls } from './temporary-sysctls.ts';

const EXPIRE_NODEST_CONN = { 'net.ipv4.vs.expire_nodest_conn': '1' };

/**
 * Runs `work` with expire_nodest_conn enabled. Deleting a destination then expires the connections of every removed
 * destination, including those removed earlier (ip_vs_expire_nodest_conn_flush, Linux 5.9). The kernel cannot limit
 * this to a single destination, so use this function only where necessary.
 */
export function withConnectionExpiry<T>(sysctls: TemporarySysctls, work: () => Promise<T>): Promise<T> {
  return sysctls.runWith(EXPIRE_NODEST_CONN, work);
}

/**
 * Returns a function that turns rescheduling on or off. A client that reuses a source port can send a SYN that matches
 * an old connection entry. While rescheduling is on, the kernel chooses a new destination for that SYN if the old
 * destination has weight 0.
 */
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
