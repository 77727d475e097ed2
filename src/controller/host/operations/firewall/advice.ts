/**
 * Tells an operator how to allow traffic with the program that manages the host's firewall. The result survives a
 * reboot, only adds rules, and makes a rule permanent only after it has loaded.
 */

import type { FirewallAcceptRule } from '../../../../model/firewall/accept-chains.ts';
import type { Assessment } from '../../../../model/firewall/assess-traffic.ts';
import { isFirewalld, type PacketFilter } from '../../../../model/firewall/packet-filter.ts';
import { formatAcceptRule } from '../../../../model/firewall/rule-text.ts';
import { quote } from '../../../transport/shell/quote.ts';
import { renderForDisplay } from '../../../transport/shell/render-command.ts';
import type { HostFacts } from '../../facts/host-facts.ts';
import { listInstallCommands } from '../install-commands.ts';
import { findModuleAlternative } from '../kernel-module-packages.ts';
import { removeDuplicates } from './accept-rules.ts';
import { findMissingSupport } from './direct-rule-support.ts';
import { listAdditions, needsReload } from './firewalld-commands.ts';
import { hasFirewalldPolicy, listFirewalldRules, listUnzonedInterfaces } from './firewalld-rules.ts';

export interface Advice {
  /** Ends with a colon if there are commands. */
  readonly text: string;
  /** Each command is complete, so that `doctor` can put it into a separate ssh call. */
  readonly commands: readonly string[];
}

/** The units that load a host's own rules at boot, each with its file. */
const LOADERS = [
  { unit: 'nftables.service', program: /^nft$/, file: '/etc/nftables.conf (RHEL: /etc/sysconfig/nftables.conf)' },
  { unit: 'netfilter-persistent.service', program: /^iptables/, file: '/etc/iptables/rules.v4' },
  { unit: 'netfilter-persistent.service', program: /^ip6tables/, file: '/etc/iptables/rules.v6' },
  { unit: 'iptables.service', program: /^iptables/, file: '/etc/sysconfig/iptables' },
  { unit: 'ip6tables.service', program: /^ip6tables/, file: '/etc/sysconfig/ip6tables' },
] as const;

export const FIREWALL_LOADERS: readonly string[] = [...new Set(LOADERS.map(({ unit }) => unit))];

export function adviseAllowing(filter: PacketFilter, assessments: readonly Assessment[], facts: HostFacts): Advice {
  if (isFirewalld(filter)) return adviseFirewalld(filter, assessments, facts);
  const { program, table, base, families } = filter;
  const rules = [...new Set(assessments.map(({ traffic }) => formatAcceptRule(program, traffic)))];
  const ufwChain = findUfwChain(filter);
  if (ufwChain !== undefined) return adviseUfw(program, ufwChain, rules);
  if (program !== 'nft' && families.includes(6) && facts.firewall.filters.some(findUfwChain))
    return { text: 'Otherwise, set IPV6=yes in /etc/default/ufw, run ufw reload, and plan again.', commands: [] };
  const insert = program === 'nft' ? `nft insert rule ${table} ${base}` : `${program} -I ${base}`;
  const loader = LOADERS.find((candidate) => candidate.program.test(program) && facts.units[candidate.unit]?.enabled);
  const place = loader?.file ?? 'the configuration of the program that loads this firewall at boot';
  return {
    text: `Otherwise, run these commands as root. They last only until the next boot, so if they succeed, also add the same rules at the start of chain ${base} in ${place}:`,
    commands: rules.map((rule) => `${insert} ${rule}`),
  };
}

/** Returns the chain in which ufw drops INVALID packets. A disabled ufw leaves it empty. */
export function findUfwChain({ program, hook, chains }: PacketFilter): string | undefined {
  const names = program === 'nft' ? [] : [`ufw-before-${hook}`, `ufw6-before-${hook}`];
  return names.find((name) => (chains[name]?.length ?? 0) > 0);
}

/** `ufw allow` does not help, because its rules come after the one that drops INVALID packets (ufw-framework(8)). */
function adviseUfw(program: string, chain: string, rules: readonly string[]): Advice {
  const file = `/etc/ufw/before${chain.startsWith('ufw6') ? '6' : ''}.rules`;
  return {
    text: `Otherwise, run these commands as root. They load each rule and save it in ${file}, because \`ufw allow\` cannot accept INVALID packets:`,
    commands: rules.map(
      (rule) => `${program} -I ${chain} ${rule} && sed -i ${quote(`/^:${chain} /a -A ${chain} ${rule}`)} ${file}`,
    ),
  };
}

/** Binds interfaces to the default zone, which already gets their traffic. */
export function listZoneCommands(filter: PacketFilter, assessments: readonly Assessment[]): string[] {
  const names = new Set(assessments.flatMap(({ traffic }) => listUnzonedInterfaces(filter, traffic)));
  return [...names].map((name) => {
    const option = quote(`--change-interface=${name}`);
    return `firewall-cmd ${option} && firewall-cmd --permanent ${option}`;
  });
}

function adviseFirewalld(filter: PacketFilter, assessments: readonly Assessment[], facts: HostFacts): Advice {
  const wanted = removeDuplicates(
    assessments.flatMap(({ traffic }): FirewallAcceptRule[] => {
      const candidates = listFirewalldRules(filter, traffic, facts);
      const needed = candidates.filter(({ isNeeded }) => isNeeded);
      return (needed.length > 0 ? needed : candidates).map(({ rule }) => rule);
    }),
  );
  const findAlternative = (rule: FirewallAcceptRule): string | undefined =>
    findModuleAlternative(findMissingSupport([rule], facts).modules, facts.system);
  const rules = wanted.filter((rule) => findAlternative(rule) === undefined);
  const instead = wanted.map(findAlternative).find((text) => text !== undefined);
  if (instead !== undefined && rules.length === 0) return { text: `However, ${instead}.`, commands: [] };
  const hasPolicy = hasFirewalldPolicy(facts.firewall.filters);
  const { programs, modules } = findMissingSupport(rules, facts);
  const missing = [...programs, ...modules.map((name) => `the kernel module ${name}`)];
  const notes = [
    ...(instead === undefined ? [] : [`They leave out a rule for ICMP errors: ${instead}`]),
    ...(missing.length > 0 ? [`They need ${missing.join(', ')}`] : []),
    ...(needsReload(rules, hasPolicy) ? ['The reload discards rules that are not permanent'] : []),
  ];
  return {
    text: `${['Otherwise, run these commands as root', ...notes].join('. ')}:`,
    commands: [
      ...listInstallCommands(programs, modules, facts.system),
      ...listZoneCommands(filter, assessments),
      ...listAdditions(rules, hasPolicy).map((commands) => commands.map(renderForDisplay).join(' && ')),
    ],
  };
}
