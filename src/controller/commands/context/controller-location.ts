/** Decides whether the controller's own packets, such as those to a VIP, would reach the network of the cluster. */
import type { NetworkInterfaceInfo } from 'node:os';
import { getMacAddress } from '../../../../vm-lab/hosts-and-addresses.ts';
import type { Config } from '../../../model/config/config.ts';
import type { ControllerLocation } from '../../judge/diagnose/diagnostic-data.ts';
import type { HostConnection, ResolvedHost } from '../../transport/ssh/connection.ts';

type SshRoute = HostConnection & Partial<Pick<ResolvedHost, 'jumps' | 'isLocal'>>;

/** The script in a lab's folder, or the command `lvsctl lab proxy`. */
const LAB_PROXY = /\/lvsctl\/lab\/[^/]+\/proxy |lvsctl lab proxy /;
const LOOPBACK = /^(127\.|0\.0\.0\.0$|::1$|(ip6-)?localhost(\.|$))/i;

/**
 * @param routes - how SSH has reached each host
 * @param interfaces - the controller's addresses
 */
export function locateController(
  { directors, realservers }: Config,
  routes: readonly SshRoute[],
  interfaces: readonly NetworkInterfaceInfo[],
): ControllerLocation {
  if (interfaces.some(({ mac }) => mac === getMacAddress('client', 'front'))) return 'on-network';
  if (routes.some(({ proxyCommand }) => LAB_PROXY.test(proxyCommand ?? ''))) return 'outside-lab';

  const hostAddresses: readonly string[] = [
    ...directors.flatMap(({ dips }) => dips.map(({ address }) => address)),
    ...realservers.flatMap(({ rips }) => rips),
  ];
  const isClusterHost = interfaces.some(({ address }) => hostAddresses.includes(address));
  const isDirect = ({ proxyCommand, jumps = [], isLocal, address }: SshRoute): boolean => {
    if (proxyCommand || jumps.length > 0) return false;
    // On any other machine, a loopback address is the near end of a tunnel.
    return isLocal || LOOPBACK.test(address ?? '') ? isClusterHost : true;
  };
  const directorRoutes = routes.filter((route) => directors.some(({ name }) => name === route.name));
  const deciding = directorRoutes.length > 0 ? directorRoutes : routes;
  if (deciding.length === 0) return 'unknown';
  return deciding.some(isDirect) ? 'on-network' : 'behind-proxy';
}
