/**
 * Temporarily enables the sysctl expire_nodest_conn, so that the kernel drops connection entries that point to an
 * unusable realserver. The agent needs this when it deletes a realserver that has UDP flows, and when it changes the
 * mode of a realserver. It also needs this when clients that reuse a source port could stay on a realserver with weight
 * 0. At all other times the sysctl is off.
 */
import type { TemporarySysctls } from '../host/temporary-sysctls.ts';

const EXPIRE_NODEST_CONN = { 'net.ipv4.vs.expire_nodest_conn': '1' };

/**
 * Runs `work` with the sysctl expire_nodest_conn enabled, so that deleting a realserver from IPVS also expires its
 * connections. Use this only where necessary: the kernel then expires the connections of all realservers that were
 * deleted earlier as well (ip_vs_expire_nodest_conn_flush, Linux 5.9).
 */
export function withConnectionExpiry<T>(sysctls: TemporarySysctls, work: () => Promise<T>): Promise<T> {
  return sysctls.runWith(EXPIRE_NODEST_CONN, work);
}

/** Runs `work` with expire_nodest_conn off, so that a realserver keeps its connections when it is added again. */
export function withoutConnectionExpiry<T>(sysctls: TemporarySysctls, work: () => Promise<T>): Promise<T> {
  return sysctls.runWith({ 'net.ipv4.vs.expire_nodest_conn': '0' }, work);
}

/**
 * Returns a function that turns the sysctl expire_nodest_conn on or off. A SYN from a reused source port can match an
 * old connection entry whose realserver now has weight 0. While the sysctl is on, the kernel chooses another realserver
 * for that SYN.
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
