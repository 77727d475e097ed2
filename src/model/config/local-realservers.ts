/**
 * Describes directors that are also realservers. Another director forwards packets to such a host with the VIP as
 * their destination. The host must accept them in every VRRP state, and its own IPVS must not forward them again.
 */
import { type Address, getFamily } from '../address.ts';
import type { Config } from './config.ts';
import type { ServiceConfig } from './virtual-service.ts';

/**
 * The firewall mark of packets that another director has forwarded to this host's own realserver. The mark does not
 * depend on the topology, because the kernel drops the connections of a service whose mark changes. `fwmark: auto`
 * starts just above it.
 */
export const LOCAL_DELIVERY_MARK = 0x4c000000;

/** The devices on which a realserver receives tunnelled packets. GUE arrives on the IPIP device. */
export const TUNNEL_DEVICES = { ipip: 'tunl0', gue: 'tunl0', gre: 'lvs-gre', ipv6: 'ip6tnl0' } as const;

export function getTunnelDevice({ tunnel }: ServiceConfig, vip: Address): string {
  return TUNNEL_DEVICES[getFamily(vip) === 6 ? 'ipv6' : tunnel.type];
}

/** Lists the services in which `director` is a realserver and gets requests from another director. */
export function listPeerForwardedServices(config: Config, director: string): ServiceConfig[] {
  if (!config.directors.some(({ name }) => name === director)) return [];
  return config.services.filter(
    ({ realservers, listen }) =>
      realservers.some(({ name }) => name === director) &&
      listen.some(({ address }) => canPeerHoldVip(config, director, address)),
  );
}

function canPeerHoldVip({ directors, instances }: Config, director: string, vip: Address): boolean {
  const isVip = ({ address }: { readonly address: Address }): boolean => address === vip;
  return (
    directors.some(({ name, vips }) => name !== director && vips.some(isVip)) ||
    instances.some(
      ({ vips, extraVips, speakers, foreignPeers }) =>
        [...vips, ...extraVips].some(isVip) &&
        (foreignPeers.length > 0 || speakers.some((speaker) => speaker.director !== director)),
    )
  );
}
