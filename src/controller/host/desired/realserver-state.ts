/** What realservers need for the services that use them: DR and TUN make them hold the VIP silently, NAT routes answers back. */

import { getFamily, getHostPrefix } from '../../../model/address.ts';
import type { Config, RealserverConfig } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type {
  DesiredModule,
  InboundTraffic,
  RealserverNetwork,
  RealserverVip,
  ServedListener,
} from './desired-host.ts';
import {
  buildTunnelSysctls,
  buildTunnels,
  getTunnelInboundTraffic,
  getTunnelVipDevice,
  listTunnelModules,
} from './tunnels.ts';

/** Measured: without these a realserver answers ARP for the VIP and takes the traffic away from the director. */
const ARP_SUPPRESSION: Readonly<Record<string, string>> = {
  'net.ipv4.conf.all.arp_ignore': '1',
  'net.ipv4.conf.all.arp_announce': '2',
  'net.ipv4.conf.lo.arp_ignore': '1',
  'net.ipv4.conf.lo.arp_announce': '2',
};

export interface RealserverRequirements {
  readonly modules: readonly DesiredModule[];
  readonly sysctls: Readonly<Record<string, string>>;
  readonly placed: RealserverNetwork;
  readonly serves: readonly ServedListener[];
  readonly inbound: readonly InboundTraffic[];
}

export function buildRealserverRequirements(config: Config, realserver: RealserverConfig): RealserverRequirements {
  const services = config.services.filter((service) =>
    service.realservers.some(({ name }) => name === realserver.name),
  );
  const vips = listRealserverVips(services);
  const tunnels = buildTunnels(
    services.filter(({ mode }) => mode === 'tun'),
    realserver.rips,
  );
  const needsArpSuppression = vips.some(({ address }) => getFamily(address) === 4);
  return {
    modules: listTunnelModules(tunnels),
    sysctls: { ...(needsArpSuppression ? ARP_SUPPRESSION : {}), ...buildTunnelSysctls(tunnels), ...realserver.sysctl },
    placed: { vips, ...tunnels, returnRoute: buildReturnRoute(config, realserver, services) },
    serves: listServedListeners(services, realserver),
    inbound: listInboundTraffic(services, realserver),
  };
}

/**
 * A VIP of a tunnelled service goes on the tunnel's device, which must have an address of its own for reverse-path filtering to
 * accept anything on it (net/ipv4/fib_frontend.c, `no_addr`); it serves DR services of the same VIP just as well. One that comes by
 * two tunnels is on both.
 */
function listRealserverVips(services: readonly ServiceConfig[]): RealserverVip[] {
  const tunnelled = services
    .filter(({ mode }) => mode === 'tun')
    .flatMap((service) => listServiceVips(service, getTunnelVipDevice(service)));
  const addresses = new Set(tunnelled.map(({ address }) => address));
  const direct = services
    .filter(({ mode }) => mode === 'dr')
    .flatMap((service) => listServiceVips(service, 'lo'))
    .filter(({ address }) => !addresses.has(address));
  const places = new Map([...direct, ...tunnelled].map((vip) => [`${vip.device} ${vip.address}`, vip]));
  return [...places].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, vip]) => vip);
}

function listServiceVips({ listen }: ServiceConfig, device: RealserverVip['device']): RealserverVip[] {
  return listen.map(({ address }) => ({ device, address, prefixLength: getHostPrefix(address) }));
}

function buildReturnRoute(config: Config, { gateway, rips }: RealserverConfig, services: readonly ServiceConfig[]) {
  const rip = rips.find((address) => gateway !== null && getFamily(address) === getFamily(gateway.via));
  if (gateway === null || rip === undefined || !services.some(({ mode }) => mode === 'nat')) return null;
  const direct = config.directors
    .flatMap(({ dips }) => dips.map(({ address }) => address))
    .filter((address) => getFamily(address) === getFamily(rip))
    .sort();
  return { rip, via: gateway.via, direct, ...(gateway.scope === 'host' ? { hostWide: true as const } : {}) };
}

/** Without those of weight 0, which get nothing, and of NAT where no return route is ours. */
function listServedListeners(
  services: readonly ServiceConfig[],
  { name, gateway }: RealserverConfig,
): ServedListener[] {
  const prepared = services.filter(({ mode }) => mode !== 'nat' || gateway !== null);
  return prepared.flatMap(({ name: service, mode: forward, listen, realservers }) =>
    realservers
      .filter((realserver) => realserver.name === name && realserver.weight > 0)
      .flatMap(({ address: rip }) => listen.map(({ address }) => ({ service, address, rip, forward }))),
  );
}

function listInboundTraffic(services: readonly ServiceConfig[], realserver: RealserverConfig): InboundTraffic[] {
  const entries = services.flatMap((service) =>
    service.listen.flatMap((listener): InboundTraffic[] => {
      const destination = service.realservers.find(({ name }) => name === realserver.name);
      const port = service.mode === 'nat' ? (destination?.port ?? listener.port) : listener.port;
      const purpose = `service ${service.name}`;
      const family = getFamily(listener.address);
      return [{ family, protocol: listener.protocol, port: port === 0 ? null : port, purpose }];
    }),
  );
  return [...entries, ...services.filter(({ mode }) => mode === 'tun').map(getTunnelInboundTraffic)];
}
