/**
 * Describes a realserver's VIPs, tunnels and routes as one-line records, such as `vip lo 192.0.2.10/32`. The records
 * are stored in comments in managed files, so that later runs know what lvsctl has configured (see
 * parse-applied-settings.ts). Do not change the existing formats, because other lvsctl releases read them too.
 */
import type { RealserverNetwork, ReturnRoute } from './desired-host.ts';
import { IPV6_DEVICE } from './tunnels.ts';

export function listNetworkRecords({ vips, tunnel, tunnel6, guePorts, gre, returnRoute }: RealserverNetwork): string[] {
  return [
    ...(tunnel ? ['tunnel tunl0'] : []),
    ...(tunnel6 ? [`tunnel ${IPV6_DEVICE}`] : []),
    ...guePorts.map((port) => `tunnel gue ${port}`),
    ...(gre ? [`tunnel gre ${gre.local}${gre.checksum ? ' checksum' : ''}`] : []),
    ...vips.map((vip) => `vip ${vip.device} ${vip.address}/${vip.prefixLength}`),
    ...(returnRoute ? listRouteRecords(returnRoute) : []),
  ];
}

function listRouteRecords({ rip, via, direct, ports, hostWide }: ReturnRoute): string[] {
  return [
    `return ${rip} via ${via}${direct.length === 0 ? '' : ` direct ${direct.join(' ')}`}`,
    ...(ports ? [`return ports ${ports.join(' ')}`] : []),
    ...(hostWide ? ['return of the whole host'] : []),
  ];
}
