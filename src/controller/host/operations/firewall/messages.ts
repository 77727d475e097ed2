/** Tells the operator which required traffic a firewall drops or may drop, with the commands that allow it. */
import { getFamily } from '../../../../model/address.ts';
import { renderForDisplay } from '../../../transport/shell/render-command.ts';
import type { DesiredHost, FirewallAcceptRule } from '../../desired/desired-host.ts';
import type { HostFacts } from '../../facts/host-facts.ts';
import type { PacketFilter } from '../../facts/packet-filter.ts';
import { assessWithoutManagedRules, includesRule, listRules, removeDuplicates } from './accept-rules.ts';
import type { Assessment } from './assess-traffic.ts';
import { buildAddCommands } from './firewalld-commands.ts';
import { hasFirewalldPolicy, isFirewalld, listFirewalldRules } from './firewalld-rules.ts';
import { describeTraffic, formatAcceptRule } from './rule-text.ts';

/**
 * Lists the problems to report with `firewall: check`. Rules that were added with `firewall: manage` do not count,
 * because an apply with `check` removes them.
 */
export function listFirewallProblems({ inbound }: DesiredHost, facts: HostFacts): string[] {
  const problems = facts.firewall.filters.flatMap((filter) => {
    const blocked = assessWithoutManagedRules(filter, inbound, facts).filter(({ verdict }) => verdict === 'blocked');
    if (blocked.length === 0) return [];
    const saving = isFirewalld(filter) ? '' : ', and save the rules for the next boot';
    const message = `the firewall (${formatFilterName(filter)}) blocks required traffic. Allow ${describeAll(blocked)}${saving}. Alternatively, set \`firewall: manage\` to let lvsctl add the rules, or \`firewall: ignore\` if the traffic is not really blocked.`;
    return [[message, ...buildAcceptCommands(filter, blocked, facts)].join('\n    ')];
  });
  return [...problems, ...listManagedFirewalldProblems(inbound, facts)];
}

/**
 * Reports traffic that depends on firewalld rules that lvsctl added and is about to remove. firewalld does not show who
 * added a rule, so the normal assessment considers this traffic allowed.
 */
function listManagedFirewalldProblems(inbound: DesiredHost['inbound'], facts: HostFacts): string[] {
  const dependent = facts.firewall.filters
    .filter(isFirewalld)
    .flatMap((filter) =>
      assessWithoutManagedRules(filter, inbound, facts).filter(({ traffic }) =>
        listFirewalldRules(filter, traffic, facts).some(({ rule }) => includesRule(facts.opened, rule)),
      ),
    );
  if (dependent.length === 0) return [];
  return [
    `apply would remove the firewalld rules that lvsctl added for ${describeAll(dependent)}. Keep \`firewall: manage\`, or add your own rules and apply once with \`firewall: ignore\`.`,
  ];
}

export function listFirewallWarnings(desired: DesiredHost, facts: HostFacts): string[] {
  const unreadable = facts.firewall.unreadable.map(({ program, table }) => {
    const kept = desired.opens ? ' and keeps the rules that it added earlier' : '';
    return `lvsctl cannot read the firewall (${program}, ${table}), so it does not know whether the required traffic passes${kept}. Install ${program}, or make sure that it can list the rules as root.`;
  });
  const doubts = facts.firewall.filters.flatMap((filter) => {
    const unknown = assessWithoutManagedRules(filter, desired.inbound, facts).filter(
      (assessment) =>
        assessment.verdict === 'unknown' && !(desired.opens && listRules(filter, assessment, facts).length > 0),
    );
    if (unknown.length === 0) return [];
    const message = `the firewall (${formatFilterName(filter)}) may block ${describeAll(unknown)}. It accepts this traffic only from some sources or interfaces, or it has a rule that lvsctl does not understand. If that is intended, set \`firewall: ignore\`. To allow the traffic in any case, run:`;
    return [[message, ...buildAcceptCommands(filter, unknown, facts)].join('\n    ')];
  });
  return [...unreadable, ...doubts, ...listSyncSourceWarnings(desired, facts)];
}

/**
 * Warns if the first IPv4 address of the sync interface is not in the topology. The kernel sends connection sync
 * messages from that address (ip_vs_sync.c, bind_mcastif_addr).
 */
function listSyncSourceWarnings({ director, inbound, opens }: DesiredHost, { network }: HostFacts): string[] {
  const sync = inbound.find(({ protocol, source, interface: device }) => protocol === 'udp' && source && device);
  const first = network.addresses.find(({ device, address }) => device === sync?.interface && getFamily(address) === 4);
  const isKnown = [...(director?.interfaces ?? []), ...(director?.vips ?? [])].some(
    ({ address }) => address === first?.address,
  );
  if (!opens || sync?.family !== 4 || first === undefined || isKnown) return [];
  return [
    `connection sync is sent from ${first.address}, but the rules that lvsctl adds on the other directors accept only the \`dip\` addresses. Add ${first.address} to the \`dip\` of ${first.device}.`,
  ];
}

function describeAll(assessments: readonly Assessment[]): string {
  const texts = assessments.map(({ traffic, asInvalid }) =>
    asInvalid ? `${describeTraffic(traffic)} before the rule that drops INVALID` : describeTraffic(traffic),
  );
  return [...new Set(texts)].join(', ');
}

/** Returns commands that an operator can paste. Rules for iptables and nftables go before any drop rule. */
export function buildAcceptCommands(
  filter: PacketFilter,
  assessments: readonly Assessment[],
  facts: HostFacts,
): string[] {
  const { program, table, base } = filter;
  if (isFirewalld(filter)) {
    const rules = assessments.flatMap(({ traffic }): FirewallAcceptRule[] => {
      const candidates = listFirewalldRules(filter, traffic, facts);
      const needed = candidates.filter(({ isNeeded }) => isNeeded);
      return (needed.length > 0 ? needed : candidates).map(({ rule }) => rule);
    });
    return buildAddCommands(removeDuplicates(rules), hasFirewalldPolicy(facts.firewall.filters)).map(renderForDisplay);
  }
  const insert = program === 'nft' ? `nft insert rule ${table} ${base}` : `${program} -I ${base}`;
  return [...new Set(assessments.map(({ traffic }) => `${insert} ${formatAcceptRule(program, traffic)}`))];
}

function formatFilterName(filter: PacketFilter): string {
  const { program, table, base, hook } = filter;
  if (isFirewalld(filter)) return hook === 'forward' ? 'firewalld, forwarding' : 'firewalld';
  return program === 'nft' ? `nftables, table ${table}, chain ${base}` : `${program}, chain ${base}`;
}
