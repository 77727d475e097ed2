/** Computes which packets a NAT realserver must send through the director: only the replies of its NAT services. */

import { type Address, formatPorts, getFamily, type Ports } from '../../../model/address.ts';
import type { Config, RealserverConfig } from '../../../model/config/config.ts';
import { FTP_PORT, listFtpPorts } from '../../../model/config/ftp-helper.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { ReturnRoute } from './desired-host.ts';

/** The kernel tests policy rules one by one, so in a larger pool no realserver bypasses the gateway. */
const MAX_DIRECT_REALSERVERS = 32;

/** @param services - the services that use the realserver */
export function buildReturnRoute(
  config: Config,
  { gateway, rips }: RealserverConfig,
  services: readonly ServiceConfig[],
): ReturnRoute | null {
  const rip = rips.find((address) => gateway !== null && getFamily(address) === getFamily(gateway.via));
  const translated = services.filter(({ mode }) => mode === 'nat');
  if (gateway === null || rip === undefined || translated.length === 0) return null;
  const dips = config.directors.flatMap(({ dips }) => dips.map(({ address }) => address));
  const direct = [...dips, ...listPoolMembers(translated, rip)].filter((other) => getFamily(other) === getFamily(rip));
  const ports = listReplyPorts(config, rip);
  return {
    rip,
    via: gateway.via,
    direct: direct.sort(),
    ...(ports === null ? {} : { ports }),
    ...(gateway.scope === 'host' ? { hostWide: true as const } : {}),
  };
}

/**
 * IPv4 stores a path's MTU on the route that it finds without ports (net/ipv4/route.c, build_sk_flow_key). Replies that
 * a rule selects by port never use that route, so TCP must find the MTU by itself (RFC 4821).
 */
export function buildReturnRouteSysctls(route: ReturnRoute | null): Record<string, string> {
  return route?.ports !== undefined && getFamily(route.rip) === 4 ? { 'net.ipv4.tcp_mtu_probing': '1' } : {};
}

/**
 * Lists the other realservers that belong to every one of `services`. Packets to them bypass the gateway. A routing
 * rule cannot tell whether a request came through the VIP, so the bypass is safe only for hosts that never use the VIP.
 * These realservers cannot use it, because IPVS would send some of their requests back to them.
 */
function listPoolMembers(services: readonly ServiceConfig[], rip: Address): Address[] {
  const pools = services.map(({ realservers }) => new Set(realservers.map(({ address }) => address)));
  const members = [...(pools[0] ?? [])].filter((other) => other !== rip && pools.every((pool) => pool.has(other)));
  return members.length > MAX_DIRECT_REALSERVERS ? [] : members;
}

/** Lists the source ports of NAT replies from this address. Returns null if a reply can come from any port. */
function listReplyPorts({ services }: Config, rip: Address): string[] | null {
  const replies = services.flatMap((service) => {
    const { mode, listen, realservers, sorry } = service;
    const servers = [
      ...(mode === 'nat' ? realservers : []),
      ...(sorry?.kind === 'host' && sorry.mode === 'nat' ? [sorry] : []),
    ];
    return servers
      .filter(({ address }) => address === rip)
      .flatMap(({ port }) =>
        repliesFromAnyPort(service)
          ? [null]
          : listen.map((listener) => formatReplyPorts(port ? { protocol: listener.protocol, port } : listener)),
      );
  });
  return replies.every((ports) => ports !== null) ? [...new Set(replies)].sort() : null;
}

/** IPVS also forwards the data connections of FTP, whose ports the server chooses. */
function repliesFromAnyPort(service: ServiceConfig): boolean {
  const { listen } = service;
  return listen.length === 0 || listen.some(({ port }) => port === FTP_PORT) || listFtpPorts(service).length > 0;
}

/** Returns null for ports that a policy rule cannot match: any port, and 65535 (fib_rule_port_range_valid). */
function formatReplyPorts(ports: Ports & { readonly protocol: string }): string | null {
  return ports.port === 0 || (ports.lastPort ?? ports.port) === 65_535
    ? null
    : `${ports.protocol}/${formatPorts(ports)}`;
}

/** Converts `tcp/80` to arguments of `ip rule`. The protocol is a number, because names need /etc/protocols. */
export function toPortSelector(port: string): string[] {
  const [protocol, number = ''] = port.split('/');
  return ['ipproto', protocol === 'tcp' ? '6' : '17', 'sport', number];
}
