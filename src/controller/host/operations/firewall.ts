/**
 * Implements `firewall: manage`: adds rules for cluster traffic that the host's firewall would drop, and removes
 * obsolete ones.
 */

import type { Command } from '../../transport/shell/command.ts';
import type { DesiredHost, FirewallAcceptRule } from '../desired/desired-host.ts';
import { buildCloseArguments } from '../desired/firewall-script.ts';
import { FIREWALL_UNIT } from '../desired/firewall-unit.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { isSameAcceptRule, listAcceptRules } from './firewall-accept-rules.ts';
import { findBlockedTraffic } from './firewall-analysis.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/**
 * Updates the accept rules that lvsctl adds to the host's firewall. The rules are loaded by a script on the host, which
 * must already be up to date (see managed-files.ts).
 */
export const firewallOperation: Operation = {
  name: 'firewall',
  decide(desired, facts) {
    const { opened } = facts;
    const acceptRules = listAcceptRules(desired, facts);
    const missing = acceptRules.filter((acceptRule) => !opened.some((other) => isSameAcceptRule(acceptRule, other)));
    const obsolete = opened.filter((acceptRule) => !acceptRules.some((other) => isSameAcceptRule(acceptRule, other)));
    const changes = [
      ...missing.map((acceptRule) => describeRuleChange('+', acceptRule, 'currently blocked')),
      ...obsolete.map((acceptRule) => describeRuleChange('-', acceptRule, 'no longer needed')),
      ...(acceptRules.length > 0 && !facts.units[FIREWALL_UNIT]?.enabled
        ? [{ sign: '+', what: `${FIREWALL_UNIT} enabled`, why: 'would not start at boot' } satisfies Change]
        : []),
      ...(missing.length === 0 && isTrafficBlocked(desired, facts)
        ? [{ sign: '~', what: 'firewall', why: 'the rules that lvsctl added are missing' } satisfies Change]
        : []),
    ];
    const nothing = desired.opens ? 'no required traffic is blocked' : 'the firewall is not managed';
    // If no rules are needed any more, no commands are needed either. lvsctl has already stopped its firewall unit
    // while deleting the unit file, and stopping the unit removes the rules.
    const commands =
      acceptRules.length === 0
        ? []
        : [...buildRemoveChainCommands(obsolete, acceptRules), ...buildUnitCommands(facts, changes.length > 0)];
    return toOperationResult(changes, commands, nothing);
  },
};

/** Returns commands that remove our chain from each base chain that no longer needs any rules. */
function buildRemoveChainCommands(
  obsolete: readonly FirewallAcceptRule[],
  acceptRules: readonly FirewallAcceptRule[],
): Command[] {
  const chainKey = (acceptRule: FirewallAcceptRule): string => buildCloseArguments(acceptRule).join(' ');
  const open = new Set(acceptRules.map(chainKey));
  const left = new Map(
    obsolete
      .filter((acceptRule) => !open.has(chainKey(acceptRule)))
      .map((acceptRule) => [chainKey(acceptRule), acceptRule]),
  );
  return [...left.values()].map((acceptRule) =>
    runCommand(MANAGED_PATHS.firewallScript, 'close', ...buildCloseArguments(acceptRule)),
  );
}

function describeRuleChange(
  sign: Change['sign'],
  { program, table, base, rule }: FirewallAcceptRule,
  why: string,
): Change {
  return { sign, what: `firewall ${program === 'nft' ? `nft ${table}` : program} ${base}: ${rule}`, why };
}

/**
 * Whether the firewall blocks required traffic on a host with `firewall: manage`. The check includes any rules that
 * lvsctl has already added.
 */
function isTrafficBlocked({ opens, inbound }: DesiredHost, { firewall: { filters } }: HostFacts): boolean {
  return opens && filters.some((filter) => findBlockedTraffic(filter, inbound).length > 0);
}

/**
 * Warns if lvsctl adds rules to firewalld's table. `firewall-cmd --reload` rebuilds that table without notifying
 * systemd, so our unit does not restore the rules.
 */
export function listFirewallWarnings(desired: DesiredHost, facts: HostFacts): string[] {
  return listAcceptRules(desired, facts).some(({ table }) => table === 'inet firewalld')
    ? [
        `firewall-cmd --reload removes the rules that lvsctl adds. Run systemctl reload ${FIREWALL_UNIT} afterwards, or allow the same traffic in firewalld.`,
      ]
    : [];
}

function buildUnitCommands({ units }: HostFacts, isChanged: boolean): Command[] {
  const unit = units[FIREWALL_UNIT];
  return [
    ...(unit?.enabled ? [] : [runCommand('systemctl', 'enable', '--quiet', FIREWALL_UNIT)]),
    ...(isChanged || !unit?.active ? [runCommand('systemctl', unit?.active ? 'reload' : 'start', FIREWALL_UNIT)] : []),
  ];
}
