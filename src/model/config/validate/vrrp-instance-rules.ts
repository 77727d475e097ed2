/** Validation rules for VRRP instances and their routes. */
import { getFamily, isLinkLocal, isMulticast } from '../../address.ts';
import { formatRoute, formatRouteDestination, type RouteConfig } from '../../route.ts';
import { HMAC_KEY_FORMAT, parseHmacKey } from '../hmac-key.ts';
import type { ProblemHint } from '../problem-reporter.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import type { Rule, RuleContext } from './rule.ts';

/**
 * Reports instances that use the same VRID and address family on one network. These two values identify a virtual
 * router, so the combination must be unique (RFC 9568 section 5.2.3).
 */
function checkDuplicateVrids({ config, report }: RuleContext): void {
  const seen = new Map<string, string>();
  for (const { name, vrid, family, speakers } of config.instances) {
    for (const interfaceName of new Set(speakers.map((speaker) => speaker.interface))) {
      const key = `${interfaceName} ${vrid} ${family}`;
      const other = seen.get(key);
      if (other !== undefined) {
        report(['vrrp', name, 'vrid'], `VRID ${vrid} on ${interfaceName} is already used by instance ${other}`, {
          expected: 'an unused VRID from 1 to 255',
        });
      }
      seen.set(key, other ?? name);
    }
  }
}

type KeyReporter = (key: string, message: string, hint?: ProblemHint) => void;

/**
 * The longest advertisement interval in VRRP version 3. The packet stores the interval as centiseconds in 12 bits (RFC
 * 9568 section 5.2.7).
 */
const MAX_V3_INTERVAL_MS = 40_950;

function checkVersionLimits(instance: InstanceConfig, reportKey: KeyReporter): void {
  const { version, family, advertIntervalMs } = instance;
  if (version === 3) {
    if (advertIntervalMs > MAX_V3_INTERVAL_MS) {
      reportKey('advert_interval', `${advertIntervalMs}ms is too long for VRRP version 3`, {
        expected: 'at most 40950ms',
      });
    }
    if (instance.vips.length === 0) {
      reportKey('version', 'VRRP version 3 cannot send an advertisement without a VIP', {
        expected: 'version: 2, or an address in `vips`',
      });
    }
    if (instance.authentication !== null) {
      reportKey('authentication', 'VRRP version 3 does not support password authentication', {
        expected: 'version: 2, or `hmac`',
      });
    }
    return;
  }
  if (advertIntervalMs % 1000 !== 0) {
    reportKey('advert_interval', `VRRP version 2 supports only whole seconds, not ${advertIntervalMs}ms`, {
      expected: 'an `advert_interval` in whole seconds, or version: 3',
    });
  }
  if (family === 6) reportKey('version', 'VRRP version 2 supports only IPv4', { expected: 'version: 3' });
  if (instance.checksum === 'plain')
    reportKey('checksum', 'VRRP version 2 does not support the `checksum` option', { expected: 'version: 3' });
}

function checkSecrets({ authentication, hmac }: InstanceConfig, reportKey: KeyReporter): void {
  const countBytes = (text: string): number => new TextEncoder().encode(text).length;
  if (authentication?.pass.source === 'literal' && countBytes(authentication.pass.value) > 8) {
    reportKey('authentication', `the password is ${countBytes(authentication.pass.value)} bytes long`, {
      expected: 'at most 8 bytes',
    });
  }
  if (authentication !== null && hmac !== null) {
    reportKey(
      'authentication',
      '`authentication` cannot be used together with `hmac`; the password would add no protection',
      { expected: 'only one of the two keys' },
    );
  }
  const key = hmac?.key.source === 'literal' ? parseHmacKey(hmac.key.value) : undefined;
  if (key !== undefined && 'problem' in key) {
    reportKey('hmac', `the key ${key.problem}`, { expected: HMAC_KEY_FORMAT });
  }
}

function checkTransport(instance: InstanceConfig, reportKey: KeyReporter): void {
  const { transport, multicastGroup, family, foreignPeers, speakers, checksum } = instance;
  if (transport === 'multicast' && (getFamily(multicastGroup) !== family || !isMulticast(multicastGroup))) {
    reportKey('multicast_group', `${multicastGroup} is not an IPv${family} multicast address`, {
      expected: family === 4 ? 'an address in 224.0.0.0/4' : 'an address in ff00::/8',
    });
  }
  for (const peer of foreignPeers) {
    if (getFamily(peer) !== family) reportKey('peers', `${peer} is not in the same address family as the VIPs`);
    const own = speakers.find(({ source }) => source === peer);
    if (own !== undefined)
      reportKey('peers', `${peer} is the address of director ${own.director}, which is already a peer`, {
        expected: 'only the addresses of VRRP routers that lvsctl does not manage',
      });
  }
  const wrongFamily = speakers.find(({ source }) => source !== null && getFamily(source) !== family);
  if (wrongFamily !== undefined) {
    reportKey(
      'interface',
      `director ${wrongFamily.director} has no IPv${family} \`dip\` to send advertisements from (found ${wrongFamily.source})`,
    );
  }
  const routed = speakers.find(({ source }) => source !== null && family === 6 && !isLinkLocal(source));
  if (routed !== undefined && transport === 'multicast') {
    reportKey(
      'source',
      `${routed.source} is not link-local, but IPv6 multicast advertisements must have a link-local source`,
      {
        expected:
          'transport: unicast; alternatively, remove `source`, so that the director uses its link-local address',
      },
    );
  }
  if (checksum === 'plain' && family === 6) {
    reportKey('checksum', 'with IPv6 the VRRP checksum must include the pseudo-header', { expected: 'pseudo-header' });
  }
}

function checkInstances({ config, report }: RuleContext): void {
  for (const instance of config.instances) {
    const reportKey: KeyReporter = (key, message, hint) => report(['vrrp', instance.name, key], message, hint);
    checkVersionLimits(instance, reportKey);
    checkSecrets(instance, reportKey);
    checkTransport(instance, reportKey);
  }
}

/** Reports a forgotten `vips` key. An instance that has nothing to move needs an explicit empty list. */
function checkMissingVips({ rawTopology, config, report }: RuleContext): void {
  for (const { name, extraVips, routes, notify } of config.instances) {
    const isListed = rawTopology.vrrp.some(([other, { vips }]) => other === name && vips !== undefined);
    const commands = [notify.master, notify.backup, notify.fault, notify.any];
    if (isListed || extraVips.length > 0 || routes !== undefined || commands.some((run) => run !== null)) continue;
    report(['vrrp', name, 'vips'], "required key 'vips' is missing", {
      expected: 'a list of virtual addresses such as [192.0.2.100], or [] for an instance without a VIP',
    });
  }
}

function warnAboutPreemption({ config, report }: RuleContext): void {
  for (const { name, preempt, preemptDelayMs, speakers } of config.instances) {
    if (!preempt && preemptDelayMs > 0) {
      report(['vrrp', name, 'preempt_delay'], '`preempt_delay` has no effect without `preempt: true`', {
        severity: 'warning',
      });
    }
    if (preempt && config.sync.enabled && speakers.length > 1 && config.services.length > 0) {
      const message =
        'preemption can drop connections: a director that returns becomes MASTER even if its resync has failed, and the connections that it does not know are lost';
      report(['vrrp', name, 'preempt'], message, { severity: 'warning' });
    }
  }
}

export const INSTANCE_RULES: readonly Rule[] = [
  { requires: [], check: checkDuplicateVrids },
  { requires: [], check: checkInstances },
  { requires: [], check: checkMissingVips },
  { requires: [], check: checkRoutes },
  { requires: ['sync'], check: warnAboutPreemption },
];

/** `key` is null if the problem concerns the whole route. */
type RouteProblem = readonly [key: string | null, message: string, expected: string];

function checkRoutes({ config, report }: RuleContext): void {
  for (const { name, routes = [] } of config.instances) {
    const texts = routes.map(formatRoute);
    for (const [index, route] of routes.entries()) {
      const at = ['vrrp', name, 'routes', index];
      if (texts.indexOf(formatRoute(route)) < index) report(at, `the route ${formatRoute(route)} is listed twice`);
      for (const [key, message, expected] of [...listFamilyProblems(route), ...listNextHopProblems(route)])
        report(key === null ? at : [...at, key], message, { expected });
    }
  }
}

function listFamilyProblems(route: RouteConfig): RouteProblem[] {
  const family = getFamily(route.destination);
  const problems = (['via', 'source'] as const).flatMap((key): RouteProblem[] => {
    const address = route[key];
    if (address === undefined || getFamily(address) === family) return [];
    return [
      [key, `${address} is not in the address family of ${formatRouteDestination(route)}`, `an IPv${family} address`],
    ];
  });
  if (family === 6 && route.scope !== undefined) problems.push(['scope', 'an IPv6 route has no scope', 'no `scope`']);
  return problems;
}

function listNextHopProblems({ via, interface: device, blackhole, onlink, scope }: RouteConfig): RouteProblem[] {
  const hasNextHop = via !== undefined || device !== undefined;
  if (blackhole)
    return hasNextHop || onlink
      ? [['blackhole', 'a blackhole route has no next hop', 'no `via`, `interface` or `onlink`']]
      : [];
  if (!hasNextHop) return [[null, 'the route has no next hop', '`via`, `interface` or `blackhole: true`']];
  if (onlink && (via === undefined || device === undefined))
    return [['onlink', '`onlink` needs a gateway and its interface', 'both `via` and `interface`']];
  if (via === undefined) return [];
  if (isLinkLocal(via) && device === undefined)
    return [['via', `the gateway ${via} is link-local, so it does not identify an interface`, 'an `interface`']];
  if (scope === 'host' || (scope === 'link' && onlink))
    return [['scope', `a route with the scope ${scope} cannot have this gateway`, 'no `scope`, or no `via`']];
  return [];
}
