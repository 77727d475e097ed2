/**
 * Director settings for health checks that are sent through the VIP (`via: vip`), called in-path probes. With DR and
 * TUN, the realserver replies from the VIP. On the MASTER the VIP is a local address, so the kernel drops the reply as
 * spoofed unless the interface has `accept_local` (net/ipv4/fib_frontend.c, fib_validate_source).
 *
 * The reply may also arrive on another interface than the one that leads to the VIP. Strict reverse-path filtering
 * would then drop it, even on a BACKUP, so `rp_filter` is set to 2 (loose). The same is true on a director that is also
 * a realserver, where the route to the VIP leads to lo or to a tunnel device. IPv6 needs neither setting.
 */

import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import { findVipInterface } from '../../../model/config/director-interfaces.ts';
import { listPeerForwardedServices } from '../../../model/config/local-realservers.ts';
import { type InPathProbe, listInPathProbes, selectProbeSource } from '../../../model/config/via-vip-probes.ts';

export function buildInPathSysctls(config: Config, director: DirectorConfig): Record<string, string> {
  const directReplyProbes = listInPathProbes(config.services).filter(
    ({ path }) => path.mode !== 'nat' && path.family === 4,
  );
  return Object.fromEntries(directReplyProbes.flatMap((inPath) => buildProbeSysctls(inPath, config, director)));
}

function buildProbeSysctls(
  { path, endpoint }: InPathProbe,
  config: Config,
  director: DirectorConfig,
): [string, string][] {
  const sourceInterface = selectProbeSource(director, path)?.interface;
  if (sourceInterface === undefined) return [];
  const key = `net.ipv4.conf.${sourceInterface.replaceAll('.', '/')}`;
  const isRealserverVip = listPeerForwardedServices(config, director.name).some(({ listen }) =>
    listen.some(({ address }) => address === endpoint.address),
  );
  const isVipOnOtherInterface =
    isRealserverVip || findVipInterface(endpoint.address, config, director) !== sourceInterface;
  return [
    [`${key}.accept_local`, '1'],
    ...(isVipOnOtherInterface ? [[`${key}.rp_filter`, '2'] as [string, string]] : []),
  ];
}
