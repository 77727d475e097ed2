/** `firewall: manage`: the host's own firewall lets in what it would drop of the cluster's, and nothing else of ours stays there. */

import type { Command } from '../../transport/shell/command.ts';
import type { DesiredHost, FirewallAcceptRule } from '../desired/desired-host.ts';
import { buildCloseArguments } from '../desired/firewall-script.ts';
import { FIREWALL_UNIT } from '../desired/firewall-unit.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { isSameAcceptRule, listAcceptRules } from './firewall-accept-rules.ts';
import { findBlockedTraffic } from './firewall-analysis.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './operation.ts';

/** The rules are in the script that `managed files` has written, or taken away with its unit: what is left is to have it run. */
export const firewallOperation: Operation = {
  name: 'firewall',
  decide(desired, facts) {
    const { opened } = facts;
    const acceptRules = listAcceptRules(desired, facts);
    const missing = acceptRules.filter((opening) => !opened.some((other) => isSameAcceptRule(opening, other)));
    const obsolete = opened.filter((openedFacts) => !acceptRules.some((other) => isSameAcceptRule(openedFacts, other)));
    const changes = [
      ...missing.map((opening) => describeRuleChange('+', opening, 'dropped so far')),
      ...obsolete.map((openedFacts) => describeRuleChange('-', openedFacts, 'no longer needed')),
      ...(acceptRules.length > 0 && !facts.units[FIREWALL_UNIT]?.enabled
        ? [{ sign: '+', what: `${FIREWALL_UNIT} enabled`, why: 'would not run at boot' } satisfies Change]
        : []),
      ...(missing.length === 0 && isTrafficBlocked(desired, facts)
        ? [{ sign: '~', what: 'firewall', why: 'our rules are gone from it' } satisfies Change]
        : []),
    ];
    const nothing = desired.opens ? 'nothing that is needed is dropped' : 'not ours to open';
    // Where nothing is left, the unit has gone with its script, and has closed everything.
    const commands =
      acceptRules.length === 0
        ? []
        : [...buildCloseCommands(obsolete, acceptRules), ...buildUnitCommands(facts, changes.length > 0)];
    return toOperationResult(changes, commands, nothing);
  },
};

/** Chains in which nothing is opened any more. */
function buildCloseCommands(
  obsolete: readonly FirewallAcceptRule[],
  acceptRules: readonly FirewallAcceptRule[],
): Command[] {
  const chainKey = (opening: FirewallAcceptRule): string => buildCloseArguments(opening).join(' ');
  const open = new Set(acceptRules.map(chainKey));
  const left = new Map(
    obsolete.filter((opening) => !open.has(chainKey(opening))).map((opening) => [chainKey(opening), opening]),
  );
  return [...left.values()].map((opening) =>
    runCommand(MANAGED_PATHS.firewallScript, 'close', ...buildCloseArguments(opening)),
  );
}

function describeRuleChange(
  sign: Change['sign'],
  { program, table, base, rule }: FirewallAcceptRule,
  why: string,
): Change {
  return { sign, what: `firewall ${program === 'nft' ? `nft ${table}` : program} ${base}: ${rule}`, why };
}

/** As it is now, with whatever it has of ours. */
function isTrafficBlocked({ opens, inbound }: DesiredHost, { firewall: { filters } }: HostFacts): boolean {
  return opens && filters.some((filter) => findBlockedTraffic(filter, inbound).length > 0);
}

/** firewalld makes its table anew when it is told to by its own program, of which systemd hears nothing. */
export function listFirewallWarnings(desired: DesiredHost, facts: HostFacts): string[] {
  return listAcceptRules(desired, facts).some(({ table }) => table === 'inet firewalld')
    ? [
        `firewall-cmd --reload forgets what lvsctl opens; run systemctl reload ${FIREWALL_UNIT} after it, or open the same in firewalld itself.`,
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
