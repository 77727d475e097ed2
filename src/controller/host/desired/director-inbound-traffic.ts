/** What must come in at a director, and through it: what a firewall there has to accept. */

import { familyOf } from '../../../model/address.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import { metricsPlace } from '../../../model/config/metrics-endpoint.ts';
import { EXCHANGE_PORT, exchangePoints } from '../../../model/config/peer-sync.ts';
import type { Inbound } from './desired-host.ts';
import { inPathAnswers } from './in-path-probes.ts';
import { type Taken, virtualInterfaceOfVip, virtualInterfaces } from './virtual-mac.ts';

/** RFC 4861 section 4: what clients and routers ask and answer before anything comes to an IPv6 VIP. */
const NEIGHBOUR_SOLICITATION = 135;
const NEIGHBOUR_ADVERTISEMENT = 136;

/** Clients' requests, what directors tell each other, and answers on their way back. */
export function directorInbound(config: Config, taken: readonly Taken[], director: DirectorConfig): Inbound[] {
  const services = config.services.flatMap((service) =>
    service.listen.flatMap(({ protocol, address, port }): Inbound[] => {
      const purpose = `service ${service.name}`;
      const on = virtualInterfaceOfVip(taken, address);
      const by = on === null ? {} : { interface: on };
      return [{ family: familyOf(address), protocol, port: port === 0 ? null : port, ...by, halfSeen: true, purpose }];
    }),
  );
  const sync = config.sync.enabled && config.services.length > 0 && config.directors.length > 1;
  const families = [...new Set(taken.map(({ instance }) => instance.family))];
  const holdsIpv6 = families.includes(6) || director.vips.some(({ address }) => familyOf(address) === 6);
  const neighbours = holdsIpv6 ? [NEIGHBOUR_SOLICITATION, NEIGHBOUR_ADVERTISEMENT] : [];
  const points = exchangePoints(config);
  const exchangeFamilies = points.length > 1 ? [...new Set(points.map(({ address }) => familyOf(address)))] : [];
  return [
    ...families.map((family): Inbound => ({ family, protocol: 'vrrp', port: null, purpose: 'VRRP' })),
    ...neighbours.map((port): Inbound => ({ family: 6, protocol: 'icmpv6', port, purpose: 'neighbours of IPv6 VIPs' })),
    ...services,
    ...translatedAnswers(config, taken, director),
    ...metricsQuestions(config, director),
    ...(sync
      ? [
          {
            family: familyOf(config.sync.group),
            protocol: 'udp',
            port: config.sync.port,
            purpose: 'connection sync',
          } satisfies Inbound,
        ]
      : []),
    ...inPathAnswers(config),
    ...exchangeFamilies.map(
      (family): Inbound => ({ family, protocol: 'udp', port: EXCHANGE_PORT, purpose: 'exchange between directors' }),
    ),
  ];
}

function metricsQuestions(config: Config, { name }: DirectorConfig): Inbound[] {
  const place = metricsPlace(config, name);
  if (place === null) return [];
  return [{ family: familyOf(place.address), protocol: 'tcp', port: place.port, purpose: 'metrics' }];
}

/**
 * With NAT realservers' answers pass through the director, and IPVS takes them up behind the filter (NF_INET_FORWARD, priority 99 and
 * 100). Connection tracking has not seen the questions.
 */
function translatedAnswers({ services }: Config, taken: readonly Taken[], { dips }: DirectorConfig): Inbound[] {
  const interfaces = [...new Set([...dips.map((dip) => dip.interface), ...virtualInterfaces(taken)])];
  const answers = services.flatMap(({ name, mode, listen, realservers, sorry }) => {
    const translated = [
      ...(mode === 'nat' ? realservers : []),
      ...(sorry?.kind === 'host' && sorry.mode === 'nat' ? [sorry] : []),
    ];
    return translated.flatMap(({ address: from, port }) =>
      listen.map(
        ({ protocol, port: asked }): Inbound => ({
          family: familyOf(from),
          protocol,
          port: (port ?? asked) || null,
          passing: { from, interfaces },
          halfSeen: true,
          purpose: `answers of service ${name}`,
        }),
      ),
    );
  });
  return [...new Map(answers.map((one) => [JSON.stringify(one), one])).values()];
}
