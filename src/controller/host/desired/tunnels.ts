/**
 * The tunnel devices of a realserver. They only receive packets, because replies go directly to clients.
 * - tunl0 accepts IPIP from any source. It also receives GUE, which the kernel decapsulates and passes on as IPIP.
 * - GRE needs a separate device, because gre0 drops packets with a checksum (net/ipv4/ip_tunnel.c, ip_tunnel_rcv).
 * - ip6tnl0 accepts IPv6-in-IPv6 (RFC 2473) from any source.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import { getServiceFamily } from '../../../model/config/listeners.ts';
import { TUNNEL_DEVICES } from '../../../model/config/local-realservers.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InboundTraffic } from '../../../model/firewall/inbound-traffic.ts';
import type { DesiredModule, GreDevice, RealserverVip, Tunnels } from './desired-host.ts';

export const GRE_DEVICE = TUNNEL_DEVICES.gre satisfies RealserverVip['device'];

export const IPV6_DEVICE = TUNNEL_DEVICES.ipv6;

/**
 * Returns the tunnel endpoints that a realserver needs.
 * @param services - the `mode: tun` services that use the realserver
 * @param rips - the realserver's addresses
 */
export function buildTunnels(services: readonly ServiceConfig[], rips: readonly Address[]): Tunnels {
  const tunnels = services.filter((service) => !isIpv6Service(service)).map(({ tunnel }) => tunnel);
  const rip = rips.find((address) => getFamily(address) === 4);
  const gre = rip === undefined ? undefined : tunnels.find(({ type }) => type === 'gre');
  return {
    tunnel: tunnels.some(({ type }) => type !== 'gre'),
    tunnel6: services.some(isIpv6Service),
    guePorts: [...new Set(tunnels.filter(({ type }) => type === 'gue').map(({ port }) => port))].sort((a, b) => a - b),
    gre: gre === undefined || rip === undefined ? null : { local: rip, checksum: gre.checksum },
  };
}

function isIpv6Service(service: ServiceConfig): boolean {
  return getServiceFamily(service) === 6;
}

/** An IPv6 VIP is on lo, because IPv6 has no reverse-path filter (see listRealserverVips). */
export function getTunnelVipDevice(service: ServiceConfig): RealserverVip['device'] {
  if (isIpv6Service(service)) return 'lo';
  return TUNNEL_DEVICES[service.tunnel.type];
}

export function listTunnelModules({ tunnel, tunnel6, guePorts, gre }: Tunnels): DesiredModule[] {
  const names = [
    ...(tunnel ? ['ipip'] : []),
    ...(tunnel6 ? ['ip6_tunnel'] : []),
    ...(guePorts.length > 0 ? ['fou'] : []),
    ...(gre ? ['ip_gre'] : []),
  ];
  return names.map((name) => ({ name, required: true }));
}

/**
 * Returns the sysctls that relax reverse-path filtering on the tunnel devices. Strict filtering drops decapsulated
 * packets, because the route to their source does not use the tunnel. The kernel uses the higher of
 * `conf.all.rp_filter` and the device's value, so setting 2 (loose) on the device is enough.
 */
export function buildTunnelSysctls({ tunnel, gre }: Tunnels): Record<string, string> {
  const devices = [...(tunnel ? ['tunl0'] : []), ...(gre ? [GRE_DEVICE] : [])];
  return Object.fromEntries(devices.map((device) => [`net.ipv4.conf.${device}.rp_filter`, '2']));
}

/** Returns the `ip` arguments that create the GRE device. */
export function buildGreArguments({ local, checksum }: GreDevice): string[] {
  return ['link', 'add', GRE_DEVICE, 'type', 'gre', 'local', local, ...(checksum ? ['icsum'] : [])];
}

/** The largest IPv4 overhead in bytes, with the 20-byte outer header, or 0 without tunnels. */
export function getTunnelOverhead({ tunnel, guePorts, gre }: Tunnels): number {
  return Math.max(guePorts.length > 0 ? 32 : 0, tunnel ? 20 : 0, gre === null ? 0 : gre.checksum ? 28 : 24);
}

/** The largest TCP segment (RFC 9293 section 3.7.1) that fits at this MTU, or null without a tunnel. */
export function getTunnelMss(mtu: number, overhead: number): number | null {
  return overhead === 0 ? null : mtu - overhead - 40;
}

/** Returns the traffic that a realserver's firewall must accept for a tunnelled service. */
export function getTunnelInboundTraffic(service: ServiceConfig): InboundTraffic {
  const { name, tunnel } = service;
  const purpose = `service ${name}`;
  if (isIpv6Service(service)) return { family: 6, protocol: 'ipv6', port: null, purpose };
  if (tunnel.type === 'gue') return { family: 4, protocol: 'udp', port: tunnel.port, purpose };
  return { family: 4, protocol: tunnel.type, port: null, purpose };
}
