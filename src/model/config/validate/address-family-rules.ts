/** Validation rules for mixed IPv4 and IPv6 and for link-local addresses. */
import { getFamily, isLinkLocal } from '../../address.ts';
import { getServiceFamily } from '../listeners.ts';
import type { Rule, RuleContext } from './rule.ts';

/**
 * Checks that the VIPs of a service are either all IPv4 or all IPv6. An IPVS service has only one address family, which
 * its realservers and health checks must also use.
 */
function checkServiceFamily({ config, report }: RuleContext): void {
  for (const { name, listen, mark } of config.services) {
    const [first] = listen;
    const index = listen.findIndex(
      (listener) => first !== undefined && getFamily(listener.address) !== getFamily(first.address),
    );
    // Skip services with a firewall mark, because another rule reports mixed address families in those services.
    if (index === -1 || mark !== null) continue;
    report(['services', name, 'listen', index], 'the service mixes IPv4 and IPv6 listeners', {
      expected: 'a separate service for each address family',
    });
  }
}

const ROUTABLE_ADDRESS_HINT = { expected: 'a global or unique local IPv6 address' };

function checkLinkLocalListeners({ config, report }: RuleContext): void {
  for (const { name, listen } of config.services) {
    for (const [index, { address }] of listen.entries()) {
      if (!isLinkLocal(address)) continue;
      const message = `${address} is a link-local address, and realservers cannot reply from such an address`;
      report(['services', name, 'listen', index], message, ROUTABLE_ADDRESS_HINT);
    }
  }
}

/**
 * Reports realservers with a link-local address, because the kernel rejects link-local IPVS destinations (ip_vs_ctl.c,
 * __ip_vs_new_dest).
 */
function checkLinkLocalRealservers({ config, report }: RuleContext): void {
  for (const { name, rips } of config.realservers) {
    for (const [index, rip] of rips.entries()) {
      if (!isLinkLocal(rip)) continue;
      report(
        ['realservers', name, 'rip', index],
        `${rip} is a link-local address, and IPVS cannot forward to such an address`,
        ROUTABLE_ADDRESS_HINT,
      );
    }
  }
}

function checkGatewayAddresses({ config, report }: RuleContext): void {
  for (const { name, rips, gateway } of config.realservers) {
    const via = gateway?.via;
    if (via === undefined) continue;
    const steps = ['realservers', name, 'gateway'];
    if (isLinkLocal(via))
      report(
        steps,
        `the gateway ${via} is a link-local address, so lvsctl cannot tell which interface leads to the gateway`,
        ROUTABLE_ADDRESS_HINT,
      );
    else if (rips.every((rip) => getFamily(via) !== getFamily(rip))) {
      report(steps, `the gateway ${via} is not in the same address family as ${rips.join(' and ')}`, {
        expected: 'a gateway in the same address family as the `rip` of the realserver',
      });
    }
  }
}

/**
 * Reports IPv6 services that use a GUE or GRE tunnel. These tunnel types are not available for IPv6, because
 * realservers decapsulate IPv6 packets only on the ip6tnl0 device.
 */
function checkIpv6TunnelType({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, mode, tunnel } = service;
    const isIpv6 = getServiceFamily(service) === 6;
    if (mode !== 'tun' || tunnel.type === 'ipip' || !isIpv6) continue;
    report(['services', name, 'tunnel', 'type'], `tunnel type ${tunnel.type} is supported only for IPv4`, {
      expected: 'type: ipip',
    });
  }
}

export const FAMILY_RULES: readonly Rule[] = [
  { requires: [], check: checkServiceFamily },
  { requires: [], check: checkLinkLocalListeners },
  { requires: [], check: checkLinkLocalRealservers },
  { requires: [], check: checkGatewayAddresses },
  { requires: [], check: checkIpv6TunnelType },
];
