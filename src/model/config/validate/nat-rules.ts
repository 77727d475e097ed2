/** Validation rules for NAT. Replies must return through the director that translated the request. */

import { type Address, getFamily, isInNetwork, parseAddress } from '../../address.ts';
import { parseClientNetwork } from '../client-network.ts';
import type { Config, RealserverConfig } from '../config.ts';
import { getServiceFamily } from '../listeners.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import { listVipAssignments, type VipAssignment } from './address-rules.ts';
import { FTP_RULES } from './ftp-rules.ts';
import { findRealserverEntryPath } from './realserver-rules.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkReturnPaths(context: RuleContext): void {
  const { config } = context;
  const realservers = new Map(config.realservers.map((realserver) => [realserver.name, realserver]));
  const assignments = mapVipAssignments(config);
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
  const hasOwnFamily = gateway !== null && getFamily(gateway.via) === getServiceFamily(service);
  if (service.sourceNat !== undefined && !hasOwnFamily) return;
  if (gateway === null) {
    const message = `realserver ${name} has no \`gateway\`, but NAT replies must return through the director`;
    const expected = `gateway: ADDRESS under realservers.${name}, where ADDRESS is a VIP that the directors have on the realserver's network; or \`gateway: external\` if something else routes the replies; or \`source_nat: true\` in the service`;
    report(findRealserverEntryPath(context, service.name, name), message, { expected });
    return;
  }
  if (!hasOwnFamily) {
    const served = service.listen[0]?.address ?? `service ${service.name}`;
    const message = `the gateway ${gateway.via} of realserver ${name} is not in the same address family as ${served}`;
    report(findRealserverEntryPath(context, service.name, name), message, {
      expected: 'mode: dr or tun, or a gateway in the same address family',
    });
    return;
  }
  for (const { reason, expected } of listSeparations(config, assignments, service, gateway.via, 'a gateway')) {
    const message = `NAT replies of service ${service.name} use the gateway ${gateway.via}, ${reason}`;
    report(['realservers', name, 'gateway'], message, {
      expected: assignments.has(gateway.via)
        ? expected
        : `${expected}; for a router of your own, \`gateway: external\``,
    });
  }
}

/**
 * Explains why `via` can be on another director than a VIP of the service.
 * @param role - what the topology uses `via` as, for the hint
 */
function listSeparations(
  config: Config,
  assignments: ReadonlyMap<Address, VipAssignment>,
  { listen }: ServiceConfig,
  via: Address,
  role: string,
): { readonly reason: string; readonly expected: string }[] {
  if (config.externalVips?.includes(via)) return [];
  const inside = assignments.get(via);
  return [...new Set(listen.map(({ address }) => address))].flatMap((address) => {
    const outside = assignments.get(address);
    if (outside === undefined || staysOnSameDirector(config, outside, inside, via)) return [];
    const reason =
      inside === undefined
        ? 'which is not a VIP of any VRRP instance or director'
        : `which does not fail over together with ${address}`;
    const expected =
      inside?.instance === null || outside.instance === null || inside === undefined
        ? `${role} that stays with the VIP of the service: both in one VRRP instance, or both static VIPs of one director`
        : `a sync group that contains the instances ${outside.instance} and ${inside.instance}`;
    return [{ reason, expected }];
  });
}

function checkSourceNat({ config, report }: RuleContext): void {
  const assignments = mapVipAssignments(config);
  for (const service of config.services) {
    const { name, mode, sourceNat } = service;
    if (sourceNat === undefined) continue;
    const steps = ['services', name, 'source_nat'];
    if (mode !== 'nat') {
      report(steps, `source NAT works only in NAT mode, but this service has mode ${mode}`, { expected: 'mode: nat' });
    } else if (sourceNat !== true && getFamily(sourceNat) !== getServiceFamily(service)) {
      report(steps, `${sourceNat} is not in the address family of the service`, { expected: TRUE_OR_VIP });
    } else if (sourceNat !== true) {
      const [first] = listSeparations(config, assignments, service, sourceNat, '`true`, or an address');
      const problem = first ?? findForeignSource(config, assignments, sourceNat);
      if (problem !== undefined)
        report(steps, `replies go to ${sourceNat}, ${problem.reason}`, { expected: problem.expected });
    }
  }
}

/** Without this sysctl, IPVS takes its connections out of connection tracking, and no NAT rule applies to them. */
function checkConntrackSysctl({ config: { services, directors, ipvs }, report }: RuleContext): void {
  const user = services.find(({ sourceNat }) => sourceNat !== undefined);
  if (user === undefined) return;
  const settings = [
    { steps: ['ipvs', 'sysctl', 'conntrack'], value: ipvs.sysctl['conntrack'] },
    ...directors.map(({ name, sysctl }) => ({
      steps: ['directors', name, 'sysctl', 'net.ipv4.vs.conntrack'],
      value: sysctl['net.ipv4.vs.conntrack'],
    })),
  ];
  for (const { steps } of settings.filter(({ value }) => Number(value) === 0))
    report(steps, `source NAT in service ${user.name} needs connection tracking`, { expected: '1' });
}

const TRUE_OR_VIP = 'true, or a VIP in the same address family';

/** A director's own address can be the translated source only if there is no other director that would use it too. */
function findForeignSource(
  { directors, externalVips = [] }: Config,
  assignments: ReadonlyMap<Address, VipAssignment>,
  source: Address,
): { readonly reason: string; readonly expected: string } | undefined {
  const isOwn = directors.every(({ dips }) => dips.some(({ address }) => address === source));
  if (isOwn || assignments.has(source) || externalVips.includes(source)) return undefined;
  return { reason: 'which is not a VIP of any VRRP instance or director', expected: TRUE_OR_VIP };
}

function checkMasquerading({ config, report }: RuleContext): void {
  const assignments = mapVipAssignments(config);
  for (const realserver of config.realservers) {
    const { name, masquerade, gateway, externalGateway, unmanaged } = realserver;
    if (masquerade === undefined) continue;
    const steps = ['realservers', name, 'masquerade'];
    const problem =
      masquerade === true ? undefined : findMasqueradeProblem(config, assignments, realserver, masquerade);
    if (problem !== undefined) {
      report(steps, `replies go to ${masquerade}, ${problem.reason}`, { expected: problem.expected });
    } else if (!config.services.some(({ realservers }) => realservers.some((member) => member.name === name))) {
      report(steps, `realserver ${name} cannot be masqueraded, because it belongs to no service`);
    } else if (gateway?.scope !== 'host' && !externalGateway && !unmanaged) {
      report(steps, `lvsctl does not route the connections that ${name} opens through the directors`, {
        severity: 'warning',
        expected: '`gateway: { via: ADDRESS, scope: host }`, or `gateway: external` if something else sets the route',
      });
    }
  }
}

function findMasqueradeProblem(
  config: Config,
  assignments: ReadonlyMap<Address, VipAssignment>,
  { rips, gateway }: RealserverConfig,
  source: Address,
): { readonly reason: string; readonly expected: string } | undefined {
  if ((gateway === null ? rips : [gateway.via]).every((address) => getFamily(address) !== getFamily(source)))
    return { reason: "which is not in the address family of the realserver's route", expected: TRUE_OR_VIP };
  const [outside, inside] = [assignments.get(source), gateway === null ? undefined : assignments.get(gateway.via)];
  if (gateway === null || outside === undefined || inside === undefined)
    return findForeignSource(config, assignments, source);
  if (staysOnSameDirector(config, outside, inside, gateway.via)) return undefined;
  return {
    reason: `which does not fail over together with the gateway ${gateway.via}`,
    expected: 'true, or a VIP in the VRRP instance or sync group of the gateway',
  };
}

function checkMasqueradedNetworks({ config, report }: RuleContext): void {
  const assignments = mapVipAssignments(config);
  const seen = new Set<string>();
  for (const [index, { from, to }] of (config.masquerade ?? []).entries())
    for (const text of from) {
      if (seen.has(text))
        report(['masquerade', index, 'from'], `${text} is listed twice`, { expected: 'each network once' });
      seen.add(text);
      const problem = to === true ? undefined : findNetworkProblem(config, assignments, text, to);
      if (problem !== undefined)
        report(['masquerade', index, 'to'], `replies go to ${to}, ${problem.reason}`, { expected: problem.expected });
    }
}

/** The VIPs within a masqueraded network are its gateways. */
function findNetworkProblem(
  config: Config,
  assignments: ReadonlyMap<Address, VipAssignment>,
  text: string,
  source: Address,
): { readonly reason: string; readonly expected: string } | undefined {
  const [network, outside] = [parseClientNetwork(text), assignments.get(source)];
  if (network === undefined || getFamily(network.address) !== getFamily(source))
    return { reason: `which is not in the address family of ${text}`, expected: TRUE_OR_VIP };
  if (outside === undefined) return findForeignSource(config, assignments, source);
  const gateways = [...assignments].filter(
    ([address]) => address !== source && isInNetwork(address, network.address, network.prefixLength),
  );
  const [first] = gateways;
  if (first === undefined || gateways.some(([via, inside]) => staysOnSameDirector(config, outside, inside, via)))
    return undefined;
  return {
    reason: `which does not fail over together with the gateway ${first[0]}`,
    expected: 'a VIP in the VRRP instance or sync group of the gateway',
  };
}

function mapVipAssignments(config: Config): ReadonlyMap<Address, VipAssignment> {
  return new Map(listVipAssignments(config).map((assignment) => [assignment.vip.address, assignment]));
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
    requires: ['realservers', 'groups', 'directors', 'vrrp', 'sync_groups', 'external_vips'],
    requiresValidNames: true,
    check: checkReturnPaths,
  },
  { requires: ['directors', 'vrrp', 'sync_groups', 'external_vips'], requiresValidNames: true, check: checkSourceNat },
  {
    requires: ['services', 'groups', 'directors', 'vrrp', 'sync_groups', 'external_vips'],
    requiresValidNames: true,
    check: checkMasquerading,
  },
  {
    requires: ['masquerade', 'directors', 'vrrp', 'sync_groups', 'external_vips'],
    requiresValidNames: true,
    check: checkMasqueradedNetworks,
  },
  { requires: [], check: checkConntrackSysctl },
  { requires: [], check: checkNatSorryServer },
  { requires: ['realservers', 'groups'], check: checkHostWideGateways },
  ...FTP_RULES,
];
