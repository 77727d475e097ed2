/** Computes which packets a NAT realserver must send through the director: only the replies of its NAT services. */
import { type Address, getFamily } from '../../../model/address.ts';
import type { Config, RealserverConfig } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { ReturnRoute } from './desired-host.ts';

/**
 * The maximum number of other realservers that get a policy rule to bypass the gateway. The kernel tests policy rules
 * one after another, so in a larger pool no realserver gets such a rule.
 */
const MAX_DIRECT_REALSERVERS = 32;
/**
 * The FTP control port. For a service on this port, the kernel's FTP helper (ip_vs_ftp) also translates the data
 * connections, so the realserver's replies can come from any port.
 */
const FTP_PORT = 21;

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
  const replies = services.flatMap(({ mode, listen, realservers, sorry }) =>
    [...(mode === 'nat' ? realservers : []), ...(sorry?.kind === 'host' && sorry.mode === 'nat' ? [sorry] : [])]
      .filter(({ address }) => address === rip)
      .flatMap((server) => listen.map((listener) => ({ listener, port: server.port || listener.port }))),
  );
  if (replies.some(({ listener, port }) => port === 0 || listener.port === FTP_PORT)) return null;
  return [...new Set(replies.map(({ listener, port }) => `${listener.protocol}/${port}`))].sort();
}

/** Converts `tcp/80` to arguments of `ip rule`. The protocol is a number, because names need /etc/protocols. */
export function toPortSelector(port: string): string[] {
  const [protocol, number = ''] = port.split('/');
  return ['ipproto', protocol === 'tcp' ? '6' : '17', 'sport', number];
}
