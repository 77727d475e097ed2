/** Lists the firewall rules for source NAT, for masquerading and for the FTP helper. Does no I/O. */
import { type Address, getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import { listFtpPorts, needsConntrackRule } from '../../model/config/ftp-helper.ts';
import { getServiceFamily } from '../../model/config/listeners.ts';
import {
  listMasqueradedNetworks,
  listMasqueradedRealservers,
  type MasqueradedSource,
} from '../../model/config/masquerading.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import type { SourceNatRule } from '../wire/source-nat-rule.ts';

/**
 * Returns the rules in order. The first rule that matches the first packet of a connection decides. The rules are the
 * same in every VRRP state, so a new MASTER needs no change.
 */
export function listSourceNatRules(config: Config, self: string): SourceNatRule[] {
  const translations = [
    ...config.services.flatMap(listServiceRules),
    ...listMasqueradedRealservers(config).map(toMasqueradeRule),
    ...listFtpDataRules(config),
    ...listNetworkRules(config),
  ];
  const families = new Set(translations.map(({ family }) => family));
  const rules = [
    ...listExemptions(config, self).filter(({ family }) => families.has(family)),
    ...translations,
    ...config.services.filter(needsConntrackRule).map(buildConntrackRule),
  ];
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}

/**
 * Exempts the director's own probes, because a BACKUP would not get the replies to a VIP. Also exempts packets that
 * still have a VIP as their destination, which IPVS forwards with direct routing.
 */
function listExemptions({ directors, services }: Config, self: string): SourceNatRule[] {
  const dips = directors.find(({ name }) => name === self)?.dips ?? [];
  const direct = services.filter(({ mode, sorry }) => mode === 'dr' || (sorry?.kind === 'host' && sorry.mode === 'dr'));
  return [
    ...dips.map(({ address }) => ({ family: getFamily(address), source: address, to: null })),
    ...direct
      .flatMap(({ listen }) => listen)
      .map(({ address }) => ({ family: getFamily(address), destination: address, to: null })),
  ];
}

function listServiceRules(service: ServiceConfig): SourceNatRule[] {
  const { sourceNat: to, mark, externalMark, listen } = service;
  if (to === undefined) return [];
  const family = getServiceFamily(service);
  // `listen` need not describe all packets that another program marks, so the mark itself selects them.
  return mark !== null && externalMark !== undefined
    ? listNatServers(service).map((destination) => ({ family, mark, destination, to }))
    : listen.map((listener) => ({ family, listener, to }));
}

function listNatServers({ realservers, sorry }: ServiceConfig): Address[] {
  return [...realservers, ...(sorry?.kind === 'host' && sorry.mode === 'nat' ? [sorry] : [])].map(
    ({ address }) => address,
  );
}

/**
 * An FTP server accepts a data connection only from the address that has opened the control connection. The rules match
 * every port of the VIP that no other service uses. They cannot use the conntrack state RELATED, because ip_vs_ftp
 * announces a data connection only if the control connection also has a conntrack helper (__nf_ct_expect_check).
 */
function listFtpDataRules({ services }: Config): SourceNatRule[] {
  return services.flatMap((service) => {
    const { sourceNat: to, listen } = service;
    if (to === undefined || listFtpPorts(service).length === 0) return [];
    const family = getServiceFamily(service);
    const others = services.filter(({ sourceNat }) => sourceNat === undefined).flatMap((other) => other.listen);
    return listen.flatMap(({ address }): SourceNatRule[] => [
      ...others.filter((other) => other.address === address).map((listener) => ({ family, listener, to: null })),
      ...listNatServers(service).map((destination) => ({
        family,
        listener: { address, protocol: 'tcp' as const, port: 0 },
        destination,
        to,
      })),
    ]);
  });
}

function toMasqueradeRule({ family, from, to }: MasqueradedSource): SourceNatRule {
  return { family, source: from, to };
}

/** The most specific network decides. Traffic into a masqueraded network keeps its source. */
function listNetworkRules(config: Config): SourceNatRule[] {
  const getLength = ({ from }: MasqueradedSource): number => Number(from.split('/')[1] ?? 128);
  const networks = listMasqueradedNetworks(config).sort((a, b) => getLength(b) - getLength(a));
  const inner = networks.filter((network) => getLength(network) > 0);
  return [
    ...inner.map(({ family, from }) => ({ family, destination: from, to: null })),
    ...networks.map(toMasqueradeRule),
  ];
}

/** The rule changes no packet. The kernel tracks connections only while some rule asks for their state. */
function buildConntrackRule(service: ServiceConfig): SourceNatRule {
  return { family: getServiceFamily(service), isExpected: true, to: null };
}
