/**
 * Formats the rules of a MASTER that may be cut off (decisions/refusal-guard.ts). One script has them all, because a
 * busy director needs a second for each firewall command, and the network can return at any time. Does no I/O.
 *
 * - The refusal rules drop what the director itself sends from a VIP: the TCP reset for an unknown connection, and the
 *   ICMP error for a service without realservers.
 * - The reply rules drop what leaves the director from a NAT realserver's port. They run after IPVS, so the replies of
 *   known connections are already from the VIP. The health checks of a local realserver use `lo`, and must get through.
 * - The delay rules drop new TCP connections for some seconds from the first one. The kernel keeps that time, so
 *   clients are served even if the agent dies.
 */
import { getFamily } from '../../model/address.ts';
import type { GuardRule } from './firewall.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript } from './nftables-rules.ts';

/** The delay rules come last, so that iptables commits the others even if the kernel lacks xt_recent. */
export const GUARD_PARTS = (
  [
    ['refusal', 'output'],
    ['reply', 'postrouting'],
    ['delay', 'input'],
  ] as const
).map(([kind, hook]) => {
  const chain: IptablesChain = { table: 'mangle', hook: hook.toUpperCase(), name: `LVS-AGENT-${kind.toUpperCase()}` };
  return { kind, hook, table: ['inet', `lvs_agent_${kind}`], chain };
});

/** Both backends have this many lines for the rules. */
export function countGuardLines(rules: readonly GuardRule[]): number {
  return rules.flatMap(formatNftLines).length;
}

export function buildNftGuardScript(rules: readonly GuardRule[]): string {
  return GUARD_PARTS.map(({ kind, hook, table }) => {
    const lines = rules.filter((rule) => rule.kind === kind).flatMap(formatNftLines);
    const sets =
      kind === 'delay' ? ['seen', 'waiting'].map((name) => `${name} { type inet_proto; flags timeout; }`) : [];
    return buildNftTableScript(table, { type: 'filter', hook, priority: -150 }, lines, sets);
  }).join('');
}

function formatNftLines(rule: GuardRule): string[] {
  const [ip, icmp] = getFamily(rule.address) === 4 ? ['ip', 'icmp'] : ['ip6', 'icmpv6'];
  const from = `${ip} saddr ${rule.address}`;
  if (rule.kind === 'reply') return [`oifname != "lo" ${from} ${rule.protocol} sport ${rule.port} drop`];
  if (rule.kind === 'refusal')
    return [
      `${from} tcp flags & rst == rst drop`,
      `${from} ${icmp} type destination-unreachable ${icmp} code port-unreachable drop`,
    ];
  // All packets have the same key, so each set is a single flag.
  const key = 'meta l4proto';
  const syn = `iifname != "lo" ${ip} daddr ${rule.address} tcp flags & (syn | ack) == syn ${key}`;
  return [
    `${syn} != @seen add @seen { ${key} } add @waiting { ${key} timeout ${rule.seconds}s }`,
    `${syn} @waiting drop`,
  ];
}

/**
 * @param saved - the output of `iptables-legacy-save -t mangle` for the address family
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesGuardScript(rules: readonly GuardRule[], saved: string): string | undefined {
  const scripts = GUARD_PARTS.map(({ kind, chain }) =>
    buildChainScript(chain, rules.filter((rule) => rule.kind === kind).flatMap(formatIptablesLines), saved),
  );
  return scripts.join('') || undefined;
}

function formatIptablesLines(rule: GuardRule): string[] {
  const { address } = rule;
  const [icmp, anyAddress] = getFamily(address) === 4 ? ['icmp', '0.0.0.0'] : ['icmpv6', '::'];
  if (rule.kind === 'reply') return [`-s ${address} ! -o lo -p ${rule.protocol} --sport ${rule.port} -j DROP`];
  if (rule.kind === 'refusal')
    return [
      `-s ${address} -p tcp --tcp-flags RST RST -j DROP`,
      `-s ${address} -p ${icmp} --${icmp}-type port-unreachable -j DROP`,
    ];
  // With this mask, all clients share one entry.
  const recent = `-m recent --name lvs-agent --mask ${anyAddress}`;
  const syn = `-d ${address} ! -i lo -p tcp --syn ${recent}`;
  return [`${syn} ! --rcheck ${recent} --set`, `${syn} --rcheck --seconds ${rule.seconds} -j DROP`];
}
