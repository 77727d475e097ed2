/**
 * Computes the desired state of a realserver. For DR and TUN, the realserver needs the VIP, with ARP suppressed. For
 * NAT, it needs a route that sends replies through the director.
 */

import { getFamily, getHostPrefix } from '../../../model/address.ts';
import type { Config, RealserverConfig } from '../../../model/config/config.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { getTunnelDevice } from '../../../model/config/local-realservers.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { listIcmpErrorTraffic } from '../../../model/firewall/icmp-error-traffic.ts';
import { type InboundTraffic, toTrafficPorts } from '../../../model/firewall/inbound-traffic.ts';
import { listCheckTraffic } from './check-traffic.ts';
import type { DesiredModule, RealserverNetwork, RealserverVip, ServedListener } from './desired-host.ts';
import { buildReturnRoute, buildReturnRouteSysctls } from './return-route.ts';
import {
  buildTunnelSysctls,
  buildTunnels,
  getTunnelInboundTraffic,
  getTunnelVipDevice,
  listTunnelModules,
} from './tunnels.ts';

/** Without these, a realserver answers ARP for the VIP and takes traffic away from the director. */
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
  const returnRoute = buildReturnRoute(config, realserver, services);
  const requests = listInboundTraffic(services, realserver);
  const needsArpSuppression = vips.some(({ address }) => getFamily(address) === 4);
  return {
    modules: listTunnelModules(tunnels),
    sysctls: {
      ...(needsArpSuppression ? ARP_SUPPRESSION : {}),
      ...buildTunnelSysctls(tunnels),
      ...buildReturnRouteSysctls(returnRoute),
      ...realserver.sysctl,
    },
    placed: { vips, ...tunnels, returnRoute },
    serves: listServedListeners(services, realserver),
    inbound: [...requests, ...listIcmpErrorTraffic(requests), ...listCheckTraffic(config, realserver.name, requests)],
  };
}

/**
 * Lists the VIPs of a realserver with their devices. The VIP of a TUN service goes on the tunnel device, because
 * reverse-path filtering rejects all packets on a device without an address (net/ipv4/fib_frontend.c, `no_addr`). A VIP
 * on the tunnel device also works for DR services. A VIP that is used with two tunnel devices is added to both.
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

/**
 * Lists the service addresses whose traffic the directors send to this realserver. Omits services in which the
 * realserver has weight 0 and gets no traffic. Also omits NAT services if lvsctl does not manage the realserver's route
 * for replies.
 */
function listServedListeners(
  services: readonly ServiceConfig[],
  { name, gateway }: RealserverConfig,
): ServedListener[] {
  const prepared = services.filter(({ mode }) => mode !== 'nat' || gateway !== null);
  return prepared.flatMap(({ name: service, mode: forward, listen, realservers }) =>
    realservers
      .filter((realserver) => realserver.name === name && realserver.weight > 0)
      .slice(0, 1)
      .flatMap(({ address: rip }) => listen.map(({ address }) => ({ service, address, rip, forward }))),
  );
}

function listInboundTraffic(services: readonly ServiceConfig[], realserver: RealserverConfig): InboundTraffic[] {
  return services.flatMap((service) =>
    service.realservers
      .filter(({ name }) => name === realserver.name)
      .flatMap((destination) => [
        ...service.listen.flatMap((listener) => listRequestTraffic(service, listener, destination)),
        ...(service.mode === 'tun' ? [{ ...getTunnelInboundTraffic(service), usualAddress: destination.address }] : []),
      ]),
  );
}

/** Health checks and NAT requests go to the RIP. DR and TUN requests go to the VIP. */
function listRequestTraffic(
  service: ServiceConfig,
  listener: Listener,
  destination: DestinationConfig,
): InboundTraffic[] {
  const { mode, name } = service;
  const { address: vip, protocol } = listener;
  const ports = mode === 'nat' && destination.port ? { port: destination.port } : listener;
  const common = { family: getFamily(vip), protocol, ...toTrafficPorts(ports), purpose: `service ${name}` };
  const toRip = { ...common, destination: destination.address, usualAddress: destination.address };
  if (mode === 'nat') return [toRip];
  const toVip = mode === 'dr' ? toRip : { ...common, usualInterface: getTunnelDevice(service, vip) };
  const isChecked = destination.checks.some(
    ({ target }) => target.via === 'rip' && target.address === null && acceptsPort(ports, target.port ?? ports.port),
  );
  return [...(isChecked ? [toRip] : []), { ...toVip, destination: vip }];
}
