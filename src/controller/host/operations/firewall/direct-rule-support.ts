/**
 * Finds what a host lacks for firewalld's direct rules. If such a rule fails at boot, firewalld loads its stock
 * configuration instead of the host's zones (firewall/core/fw.py). RHEL 10 has the modules in a separate package.
 */
import type { FirewallAcceptRule } from '../../../../model/firewall/accept-chains.ts';
import type { HostFacts } from '../../facts/host-facts.ts';
import type { Program } from '../../facts/os-and-architecture.ts';

export interface MissingSupport {
  readonly programs: readonly Program[];
  readonly modules: readonly string[];
}

export function findMissingSupport(
  rules: readonly FirewallAcceptRule[],
  { system, firewallSupport }: HostFacts,
): MissingSupport {
  const direct = rules.filter(({ table }) => table === 'direct');
  if (direct.length === 0) return { programs: [], modules: [] };
  const extensions = direct.flatMap(({ rule }) => [...rule.matchAll(/-[mj] (\w+)/g)].map(([, name]) => `xt_${name}`));
  const needed = new Set(['nft_compat', ...extensions]);
  return {
    programs: system.missingPrograms.filter((program) => program === 'iptables'),
    modules: firewallSupport?.absentModules.filter((name) => needed.has(name)) ?? [],
  };
}

export function canLoad(rules: readonly FirewallAcceptRule[], facts: HostFacts): boolean {
  const { programs, modules } = findMissingSupport(rules, facts);
  return programs.length + modules.length === 0;
}
