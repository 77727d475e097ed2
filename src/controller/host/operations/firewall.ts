/** `firewall: manage`: the host's own firewall lets in what it would drop of the cluster's, and nothing else of ours stays there. */

import type { Command } from '../../transport/shell/command.ts';
import type { Opening, Wanted } from '../desired/desired-host.ts';
import { closingArguments } from '../desired/firewall-script.ts';
import { FIREWALL_UNIT } from '../desired/firewall-unit.ts';
import { PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { isSame, openingsOf } from './firewall-accept-rules.ts';
import { blockedBy } from './firewall-analysis.ts';
import { type Change, type Operation, outcome, run } from './operation.ts';

/** The rules are in the script that `managed files` has written, or taken away with its unit: what is left is to have it run. */
export const firewall: Operation = {
  name: 'firewall',
  decide(wanted, facts) {
    const { opened } = facts;
    const openings = openingsOf(wanted, facts);
    const missing = openings.filter((one) => !opened.some((other) => isSame(one, other)));
    const former = opened.filter((one) => !openings.some((other) => isSame(one, other)));
    const changes = [
      ...missing.map((one) => changeOf('+', one, 'dropped so far')),
      ...former.map((one) => changeOf('-', one, 'no longer needed')),
      ...(openings.length > 0 && !facts.units[FIREWALL_UNIT]?.enabled
        ? [{ sign: '+', what: `${FIREWALL_UNIT} enabled`, why: 'would not run at boot' } satisfies Change]
        : []),
      ...(missing.length === 0 && isClosed(wanted, facts)
        ? [{ sign: '~', what: 'firewall', why: 'our rules are gone from it' } satisfies Change]
        : []),
    ];
    const nothing = wanted.opens ? 'nothing that is needed is dropped' : 'not ours to open';
    // Where nothing is left, the unit has gone with its script, and has closed everything.
    const commands =
      openings.length === 0 ? [] : [...closing(former, openings), ...unitCommands(facts, changes.length > 0)];
    return outcome(changes, commands, nothing);
  },
};

/** Chains in which nothing is opened any more. */
function closing(former: readonly Opening[], openings: readonly Opening[]): Command[] {
  const nameOf = (one: Opening): string => closingArguments(one).join(' ');
  const open = new Set(openings.map(nameOf));
  const left = new Map(former.filter((one) => !open.has(nameOf(one))).map((one) => [nameOf(one), one]));
  return [...left.values()].map((one) => run(PATHS.firewallScript, 'close', ...closingArguments(one)));
}

function changeOf(sign: Change['sign'], { program, table, base, rule }: Opening, why: string): Change {
  return { sign, what: `firewall ${program === 'nft' ? `nft ${table}` : program} ${base}: ${rule}`, why };
}

/** As it is now, with whatever it has of ours. */
function isClosed({ opens, inbound }: Wanted, { firewall: { filters } }: HostFacts): boolean {
  return opens && filters.some((filter) => blockedBy(filter, inbound).length > 0);
}

/** firewalld makes its table anew when it is told to by its own program, of which systemd hears nothing. */
export function firewallWarnings(wanted: Wanted, facts: HostFacts): string[] {
  return openingsOf(wanted, facts).some(({ table }) => table === 'inet firewalld')
    ? [
        `firewall-cmd --reload forgets what lvsctl opens; run systemctl reload ${FIREWALL_UNIT} after it, or open the same in firewalld itself.`,
      ]
    : [];
}

function unitCommands({ units }: HostFacts, isChanged: boolean): Command[] {
  const unit = units[FIREWALL_UNIT];
  return [
    ...(unit?.enabled ? [] : [run('systemctl', 'enable', '--quiet', FIREWALL_UNIT)]),
    ...(isChanged || !unit?.active ? [run('systemctl', unit?.active ? 'reload' : 'start', FIREWALL_UNIT)] : []),
  ];
}
