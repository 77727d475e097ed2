/** Validation rules for NAT. Replies must return through the director that translated the request. */
import { type Address, getFamily, isInNetwork, parseAddress } from '../../address.ts';
import type { Config, RealserverConfig } from '../config.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import { listVipAssignments, type VipAssignment } from './address-rules.ts';
import { findRealserverEntryPath } from './realserver-rules.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkReturnPaths(context: RuleContext): void {
  const { config } = context;
  const realservers = new Map(config.realservers.map((realserver) => [realserver.name, realserver]));
  const assignments = new Map(listVipAssignments(config).map((assignment) => [assignment.vip.address, assignment]));
  for (const service of config.services) {
    if (service.mode !== 'nat') continue;
    for (const { name } of service.realservers) {
      const realserver = realservers.get(name);
      if (realserver !== undefined) checkReturnPath(service, realserver, assignments, context);
    }
  }
}

function checkReturnPath(
  service: ServiceConfig,
  realserver: RealserverConfig,
  assignments: ReadonlyMap<Address, VipAssignment>,
  context: RuleContext,
): void {
  const { config, report } = context;
  const { gateway, name } = realserver;
  if (realserver.externalGateway) return;
  if (gateway === null) {
    const message = `realserver ${name} has no \`gateway\`, but NAT replies must return through the director`;
    const expected = `gateway: ADDRESS under realservers.${name}, where ADDRESS is a VIP that the directors have on the realserver's network`;
    report(findRealserverEntryPath(context, service.name, name), message, { expected });
    return;
  }
  const other = service.listen.find(({ address }) => getFamily(address) !== getFamily(gateway.via));
  if (other !== undefined) {
    const message = `the gateway ${gateway.via} of realserver ${name} is not in the same address family as ${other.address}`;
    report(findRealserverEntryPath(context, service.name, name), message, {
      expected: 'mode: dr or tun, or a gateway in the same address family',
    });
    return;
  }
  const inside = assignments.get(gateway.via);
  const steps = ['realservers', name, 'gateway'];
  for (const { address } of service.listen) {
    const outside = assignments.get(address);
    if (outside === undefined || staysOnSameDirector(config, outside, inside, gateway.via)) continue;
    const reason =
      inside === undefined
        ? 'which is not a VIP of any VRRP instance or director'
        : `which does not fail over together with ${address}`;
    report(steps, `NAT replies of service ${service.name} use the gateway ${gateway.via}, ${reason}`, {
      expected:
        inside?.instance === null || outside.instance === null || inside === undefined
          ? 'a gateway that stays with the VIP of the service: both in one VRRP instance, or both static VIPs of one director'
          : `a sync group that contains the instances ${outside.instance} and ${inside.instance}`,
    });
  }
}

/**
 * Whether the service's VIP (`outside`) and the realservers' gateway address (`via`) are always on the same director,
 * as NAT requires. With VRRP, both must be in the same instance or sync group. If the VIP is fixed to one director, the
 * gateway must be a fixed address of that director too.
 */
function staysOnSameDirector(
  config: Config,
  outside: VipAssignment,
  inside: VipAssignment | undefined,
  via: string,
): boolean {
  if (outside.director !== null) {
    const own = config.directors.find(({ name }) => name === outside.director);
    return inside?.director === outside.director || (own?.dips.some(({ address }) => address === via) ?? false);
  }
  if (inside === undefined || inside.instance === null) return false;
  const { instance } = inside;
  if (instance === outside.instance) return true;
  return config.syncGroups.some(
    ({ members }) => members.includes(instance) && members.includes(outside.instance ?? ''),
  );
}

const LOOPBACK_V4 = parseAddress('127.0.0.0');
const LOOPBACK_V6 = parseAddress('::1');

/**
 * Rejects a loopback sorry server in NAT mode. In tests, DR to 127.0.0.1 reaches the director itself, but NAT to that
 * address times out.
 */
function checkNatSorryServer({ config, report }: RuleContext): void {
  for (const { name, sorry } of config.services) {
    if (sorry?.kind !== 'host' || sorry.mode !== 'nat') continue;
    const isLoopback =
      (LOOPBACK_V4 !== undefined && isInNetwork(sorry.address, LOOPBACK_V4, 8)) || sorry.address === LOOPBACK_V6;
    if (!isLoopback) continue;
    report(['services', name, 'sorry', 'address'], `NAT to the loopback address ${sorry.address} does not work`, {
      expected: '`sorry: local` for a sorry server that runs on the director',
    });
  }
}

/**
 * Rejects SCTP services in NAT mode, because their replies bypass the director. Realservers route replies to the
 * director with a policy routing rule that matches the source address. SCTP looks up the route before it chooses a
 * source address (net/sctp/protocol.c, sctp_v4_get_dst), so the rule does not match. In tests, the client then aborts
 * the connection.
 */
function checkSctpWithNat({ config, report }: RuleContext): void {
  for (const { name, mode, listen } of config.services) {
    const index = listen.findIndex(({ protocol }) => protocol === 'sctp');
    if (mode !== 'nat' || index === -1) continue;
    report(
      ['services', name, 'listen', index],
      'SCTP does not work with NAT, because SCTP replies bypass the director',
      {
        expected: 'mode: dr or tun',
      },
    );
  }
}

/**
 * Reports a gateway with `scope: host` on a realserver that is also in a DR or TUN service. The answers of that service
 * would go to the director too, which drops packets whose source is its own VIP.
 */
function checkHostWideGateways({ config, report }: RuleContext): void {
  for (const { name, gateway } of config.realservers) {
    if (gateway?.scope !== 'host') continue;
    const direct = config.services.find(
      ({ mode, listen, realservers }) =>
        mode !== 'nat' &&
        listen.some(({ address }) => getFamily(address) === 4) &&
        realservers.some((realserver) => realserver.name === name),
    );
    if (direct === undefined || getFamily(gateway.via) === 6) continue;
    report(
      ['realservers', name, 'gateway'],
      `\`scope: host\` makes the director the default gateway of ${name}, but a director drops answers from its own VIP, so clients on other networks get no answer from ${name} for the ${direct.mode.toUpperCase()} service ${direct.name}`,
      { severity: 'warning', expected: 'scope: rip' },
    );
  }
}

export const NAT_RULES: readonly Rule[] = [
  { requires: [], check: checkSctpWithNat },
  {
    requires: ['realservers', 'groups', 'directors', 'vrrp', 'sync_groups'],
    requiresValidNames: true,
    check: checkReturnPaths,
  },
  { requires: [], check: checkNatSorryServer },
  { requires: ['realservers', 'groups'], check: checkHostWideGateways },
];
