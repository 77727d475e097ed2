/** Implements `firewall: manage`: adds the needed rules, and removes obsolete ones. */

import {
  buildCloseArguments,
  type FirewallAcceptRule,
  withoutChains,
} from '../../../../model/firewall/accept-chains.ts';
import { assessFilter } from '../../../../model/firewall/assess-traffic.ts';
import { isFirewalld, type PacketFilter } from '../../../../model/firewall/packet-filter.ts';
import type { Command } from '../../../transport/shell/command.ts';
import type { DesiredHost } from '../../desired/desired-host.ts';
import { buildFirewallScriptFile, isFirewalldRule } from '../../desired/firewall-script.ts';
import { FIREWALL_UNIT } from '../../desired/firewall-unit.ts';
import { MANAGED_PATHS } from '../../desired/managed-file.ts';
import type { HostFacts } from '../../facts/host-facts.ts';
import {
  type Change,
  type Operation,
  type OperationResult,
  runCommand,
  toOperationResult,
} from '../host-operation-interface.ts';
import { canOpen, includesRule, listAcceptRules } from './accept-rules.ts';
import { buildAddCommands, buildRemoveCommands, needsReload } from './firewalld-commands.ts';
import { hasFirewalldPolicy } from './firewalld-rules.ts';
import { isCovered } from './rule-coverage.ts';

/** The rules for iptables and nftables. A script on the host loads them; managed-files.ts has already written it. */
export const firewallOperation: Operation = {
  name: 'firewall',
  done: 'updated the firewall rules',
  decide(desired, facts) {
    const { rules, missing, obsolete } = compareRules(desired, facts, (rule) => !isFirewalldRule(rule));
    const changes = [
      ...describeAdditions(
        missing,
        facts,
        hasLostRules(desired, facts, (filter) => !isFirewalld(filter)),
      ),
      ...obsolete.map(describeRemoval),
      ...(rules.length > 0 && !facts.units[FIREWALL_UNIT]?.enabled
        ? [{ sign: '+', what: `${FIREWALL_UNIT} enabled`, why: 'would not start at boot' } satisfies Change]
        : []),
    ];
    const nothing = desired.opens ? 'no required traffic is blocked' : 'the firewall is not managed';
    // If no rules are needed any more, no commands are needed either. lvsctl has already stopped its firewall unit
    // while deleting the unit file, and stopping the unit removes the rules.
    const commands =
      rules.length === 0
        ? []
        : [...buildRemoveChainCommands(obsolete, rules), ...buildUnitCommands(facts, changes.length > 0)];
    return toOperationResult(changes, commands, nothing);
  },
};

/** This runs after the firewall script has recorded the rules, so an interrupted run leaves no unknown rule. */
export const addFirewalldRules: Operation = {
  name: 'firewalld',
  done: 'added the firewalld rules',
  decide(desired, facts) {
    if (compareRules(desired, facts, isFirewalldRule).obsolete.length > 0)
      return { nothing: 'no further rule is missing' };
    return decideFirewalldAdditions(desired, facts, []);
  },
};

/**
 * Adds the missing firewalld rules earlier if others are obsolete, because traffic may depend on an obsolete rule until
 * its replacement has loaded. In the meantime, the firewall script records both.
 */
export const addReplacingFirewalldRules: Operation = {
  name: 'replacing firewalld rules',
  done: 'added the firewalld rules that replace old ones',
  decide(desired, facts, { digest }) {
    const { missing, obsolete } = compareRules(desired, facts, isFirewalldRule);
    if (obsolete.length === 0) return { nothing: 'none' };
    const script = buildFirewallScriptFile([...facts.opened, ...missing], digest);
    return decideFirewalldAdditions(desired, facts, missing.length > 0 ? [{ kind: 'write', ...script }] : []);
  },
};

function decideFirewalldAdditions(
  desired: DesiredHost,
  facts: HostFacts,
  recording: readonly Command[],
): OperationResult {
  const { rules, missing } = compareRules(desired, facts, isFirewalldRule);
  const isPending = facts.firewallSupport?.isFirewalldPending && facts.firewall.filters.some(isFirewalld);
  const isIncomplete = rules.length > 0 && (isPending === true || hasLostRules(desired, facts, isFirewalld));
  const added = isIncomplete ? rules : missing;
  const hasPolicy = hasFirewalldPolicy(facts.firewall.filters);
  const reload: Change = {
    sign: '~',
    what: 'firewalld reloaded',
    why: 'for a new policy; rules that are not permanent are lost',
  };
  const changes = [
    ...describeAdditions(missing, facts, isIncomplete),
    ...(needsReload(added, hasPolicy) ? [reload] : []),
  ];
  return toOperationResult(changes, buildAddCommands(added, hasPolicy, recording), 'no rule is missing');
}

/** Removes obsolete firewalld rules. It runs before the firewall script, which records those rules, is rewritten. */
export const removeFirewalldRules: Operation = {
  name: 'old firewalld rules',
  done: 'removed the old firewalld rules',
  decide(desired, facts) {
    const { rules, obsolete } = compareRules(desired, facts, isFirewalldRule);
    const isRunning = facts.firewall.filters.some(isFirewalld) || facts.units['firewalld.service']?.active === true;
    return toOperationResult(obsolete.map(describeRemoval), buildRemoveCommands(obsolete, rules, isRunning), 'none');
  },
};

function compareRules(desired: DesiredHost, facts: HostFacts, isSelected: (rule: FirewallAcceptRule) => boolean) {
  const [rules, opened] = [listAcceptRules(desired, facts).filter(isSelected), facts.opened.filter(isSelected)];
  return {
    rules,
    missing: rules.filter((rule) => !includesRule(opened, rule)),
    obsolete: opened.filter((rule) => !includesRule(rules, rule)),
  };
}

/** Whether required traffic is dropped in spite of the rules that lvsctl has added. */
function hasLostRules(
  { opens, inbound }: DesiredHost,
  facts: HostFacts,
  isSelected: (filter: PacketFilter) => boolean,
): boolean {
  const filters = opens ? facts.firewall.filters.filter(isSelected) : [];
  return filters.some((filter) =>
    assessFilter(withoutChains(filter, 'lvs-agent'), inbound, facts).some(
      ({ traffic, isProbablyBlocked }) => isProbablyBlocked && canOpen(filter, traffic, facts),
    ),
  );
}

function describeAdditions(missing: readonly FirewallAcceptRule[], facts: HostFacts, isIncomplete: boolean): Change[] {
  if (missing.length === 0 && isIncomplete)
    return [
      {
        sign: '~',
        what: 'firewall',
        why: 'the rules that lvsctl added are missing, or another rule drops the traffic first',
      },
    ];
  return missing.map((rule) => ({
    sign: '+',
    what: describeRule(rule),
    why: isFirewalldRule(rule) && isCovered(rule, facts.opened) ? 'allowed only by a wider rule' : 'currently blocked',
  }));
}

function describeRemoval(rule: FirewallAcceptRule): Change {
  return { sign: '-', what: describeRule(rule), why: 'no longer needed' };
}

function describeRule(acceptRule: FirewallAcceptRule): string {
  const { program, table, base, rule } = acceptRule;
  if (isFirewalldRule(acceptRule)) return `firewalld ${table} ${base}: ${rule}`;
  return `firewall ${program === 'nft' ? `nft ${table}` : program} ${base}: ${rule}`;
}

/** Returns commands that remove our chain from each base chain that no longer needs any rules. */
function buildRemoveChainCommands(
  obsolete: readonly FirewallAcceptRule[],
  rules: readonly FirewallAcceptRule[],
): Command[] {
  const getChainKey = (rule: FirewallAcceptRule): string => buildCloseArguments(rule).join(' ');
  const open = new Set(rules.map(getChainKey));
  const left = new Map(
    obsolete.filter((rule) => !open.has(getChainKey(rule))).map((rule) => [getChainKey(rule), rule]),
  );
  return [...left.values()].map((rule) =>
    runCommand(MANAGED_PATHS.firewallScript, 'close', ...buildCloseArguments(rule)),
  );
}

function buildUnitCommands({ units }: HostFacts, isChanged: boolean): Command[] {
  const unit = units[FIREWALL_UNIT];
  return [
    ...(unit?.enabled ? [] : [runCommand('systemctl', 'enable', '--quiet', FIREWALL_UNIT)]),
    ...(isChanged || !unit?.active ? [runCommand('systemctl', unit?.active ? 'reload' : 'start', FIREWALL_UNIT)] : []),
  ];
}
