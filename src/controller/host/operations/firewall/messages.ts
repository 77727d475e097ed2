/** Tells the operator which required traffic a firewall drops or may drop, with the commands that allow it. */

import { getFamily } from '../../../../model/address.ts';
import { type Finding, hostFinding } from '../../../../model/finding.ts';
import type { FindingCode } from '../../../../model/finding-table.ts';
import type { FirewallAcceptRule } from '../../../../model/firewall/accept-chains.ts';
import type { Assessment } from '../../../../model/firewall/assess-traffic.ts';
import { formatFilter, isFirewalld, type PacketFilter } from '../../../../model/firewall/packet-filter.ts';
import { describeTraffic } from '../../../../model/firewall/rule-text.ts';
import type { DesiredHost } from '../../desired/desired-host.ts';
import type { HostFacts } from '../../facts/host-facts.ts';
import { addOtherShares, listOtherShares } from '../cluster-shares.ts';
import { assessWithoutManagedRules, canOpen, listAcceptRules, listRules } from './accept-rules.ts';
import { type Advice, adviseAllowing, findUfwChain, listZoneCommands } from './advice.ts';
import { canLoad } from './direct-rule-support.ts';
import { listFirewalldRules } from './firewalld-rules.ts';
import { isCovered } from './rule-coverage.ts';

/** The rules of `firewall: manage` do not count, because an apply with `check` removes them. */
export function listFirewallProblems(desired: DesiredHost, facts: HostFacts): Finding[] {
  const problems = facts.firewall.filters.flatMap((filter) => {
    const blocked = listBlocked(filter, desired.inbound, facts);
    if (blocked.every(isTolerable)) return [];
    const code = blocked.some(({ traffic }) => traffic.service)
      ? 'host.firewall_blocks'
      : 'host.firewall_blocks_cluster';
    const cause = `the firewall (${formatFilterName(filter)}) blocks required traffic: ${describeAll(blocked)}`;
    const fix =
      'Set `firewall: manage` to let lvsctl add the rules, or `firewall: ignore` if the traffic is not really blocked.';
    return [withAdvice(code, cause, fix, adviseAllowing(filter, blocked, facts))];
  });
  return [...problems, ...listManagedFirewalldProblems(desired, facts)];
}

/** `firewall: manage` does not bind interfaces, because a zone may then forward all traffic between them. */
export function listZoneProblems({ inbound }: DesiredHost, facts: HostFacts): Finding[] {
  return facts.firewall.filters.filter(isFirewalld).flatMap((filter) => {
    const commands = listZoneCommands(filter, listBlocked(filter, inbound, facts));
    const cause = 'firewalld blocks NAT replies, and ignores policies between interfaces that are in no zone';
    const fix =
      'Bind the interfaces to a zone. These commands use the default zone, which may then forward between them:';
    return commands.length === 0 ? [] : [hostFinding('host.firewall_blocks', cause, [fix, ...commands])];
  });
}

const LARGE_ANSWERS_HANG = 'so large answers hang for clients on a path with a small MTU';
const PROVIDE = 'Provide what the rules need, and apply again.';

/** Such traffic is only a warning, because it must not stop an upgrade or an urgent change to a cluster that is in use. */
function isTolerable({ traffic }: Assessment): boolean {
  return describeEffect(traffic) !== undefined;
}

function describeEffect({ icmpError, isResync, isCheck }: Assessment['traffic']): string | undefined {
  if (isResync) return 'so a director that returns does not learn the idle connections';
  if (isCheck) return 'so this realserver fails its check and gets no clients';
  return icmpError && LARGE_ANSWERS_HANG;
}

function listTolerableWarnings({ inbound, opens }: DesiredHost, facts: HostFacts): Finding[] {
  return facts.firewall.filters.flatMap((filter) => {
    const blocked = listBlocked(filter, inbound, facts).filter(
      ({ traffic }) => !(opens && canOpen(filter, traffic, facts)),
    );
    if (!blocked.every(isTolerable)) return [];
    const fix = opens ? PROVIDE : 'Set `firewall: manage` to let lvsctl add the rules.';
    const byEffect = Map.groupBy(blocked, ({ traffic }) => describeEffect(traffic));
    return [...byEffect].map(([effect, own]) => {
      const code = effect === LARGE_ANSWERS_HANG ? 'host.firewall_blocks_icmp' : 'host.firewall_doubt';
      const cause = `the firewall (${formatFilterName(filter)}) blocks ${describeAll(own)}, ${effect}`;
      return withAdvice(code, cause, fix, adviseAllowing(filter, own, facts));
    });
  });
}

/** Warns before an apply removes a wide rule for ICMP errors whose narrow replacement the host cannot load. */
function listLostIcmpWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  if (!desired.opens) return [];
  const isLost = (rule: FirewallAcceptRule): boolean =>
    !canLoad([rule], facts) &&
    isCovered(rule, facts.opened) &&
    !isCovered(rule, listAcceptRules(addOtherShares(desired, facts), facts));
  const lost = listFirewalldTraffic(desired, facts, isLost).filter(({ traffic }) => traffic.icmpError);
  const filter = facts.firewall.filters.find(isFirewalld);
  if (lost.length === 0 || filter === undefined) return [];
  const problem = `after the apply, firewalld will block ${describeAll(lost)}, ${LARGE_ANSWERS_HANG}`;
  return [withAdvice('host.firewall_blocks_icmp', problem, PROVIDE, adviseAllowing(filter, lost, facts))];
}

function listBlocked(filter: PacketFilter, inbound: DesiredHost['inbound'], facts: HostFacts): Assessment[] {
  return assessWithoutManagedRules(filter, inbound, facts).filter(({ verdict }) => verdict === 'blocked');
}

function withAdvice(code: FindingCode, cause: string, fix: string, { text, commands }: Advice): Finding {
  return hostFinding(code, cause, [`${fix} ${text}`, ...commands]);
}

/** firewalld does not show who added a rule, so traffic seems allowed although lvsctl is about to remove it. */
function listManagedFirewalldProblems(desired: DesiredHost, facts: HostFacts): Finding[] {
  const kept = listOtherShares(desired, facts).flatMap(({ opened }) => opened);
  const dependent = listFirewalldTraffic(
    desired,
    facts,
    (rule) => isCovered(rule, facts.opened) && !isCovered(rule, kept),
  );
  if (dependent.length === 0) return [];
  return [
    hostFinding(
      'host.unsafe_change',
      `apply would remove the firewalld rules that lvsctl added for ${describeAll(dependent)}`,
      `Keep \`firewall: manage\`, or add your own rules and apply once with \`firewall: ignore\`.`,
    ),
  ];
}

/** With `firewall: check`, a cluster records no rules, so another cluster can remove a rule that both depend on. */
function listBorrowedRuleWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  if (desired.opens) return [];
  return listOtherShares(desired, facts).flatMap(({ cluster, opened }) => {
    const dependent = listFirewalldTraffic(desired, facts, (rule) => isCovered(rule, opened));
    if (dependent.length === 0) return [];
    return [
      hostFinding(
        'host.firewall_doubt',
        `the firewalld rules that allow ${describeAll(dependent)} belong to the cluster ${cluster}, and lvsctl removes them when that cluster no longer needs them`,
        `Set \`firewall: manage\` to keep them for this cluster too.`,
      ),
    ];
  });
}

/** Lists the required traffic for which firewalld needs a rule that `matches` accepts. */
function listFirewalldTraffic(
  { inbound }: DesiredHost,
  facts: HostFacts,
  matches: (rule: FirewallAcceptRule) => boolean,
): Assessment[] {
  return facts.firewall.filters
    .filter(isFirewalld)
    .flatMap((filter) =>
      assessWithoutManagedRules(filter, inbound, facts).filter(({ traffic }) =>
        listFirewalldRules(filter, traffic, facts).some(({ rule }) => matches(rule)),
      ),
    );
}

export function listFirewallWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  const unreadable = facts.firewall.unreadable.map(({ program, table }) => {
    const kept = desired.opens ? ' and keeps the rules that it added earlier' : '';
    return hostFinding(
      'host.firewall_doubt',
      `lvsctl cannot read the firewall (${program}, ${table}), so it does not know whether the required traffic passes${kept}`,
      `Install ${program}, or make sure that it can list the rules as root.`,
    );
  });
  const doubts = facts.firewall.filters.flatMap((filter) => {
    const unknown = assessWithoutManagedRules(filter, desired.inbound, facts).filter(
      (assessment) =>
        assessment.verdict === 'unknown' && !(desired.opens && listRules(filter, assessment, facts).length > 0),
    );
    if (unknown.length === 0) return [];
    const message = `the firewall (${formatFilterName(filter)}) may block ${describeAll(unknown)}`;
    const fix =
      'It accepts this traffic only from some sources or interfaces, or it has a rule that lvsctl does not understand. If that is intended, set `firewall: ignore`.';
    return [withAdvice('host.firewall_doubt', message, fix, adviseAllowing(filter, unknown, facts))];
  });
  return [
    ...unreadable,
    ...listTolerableWarnings(desired, facts),
    ...listLostIcmpWarnings(desired, facts),
    ...doubts,
    ...listBorrowedRuleWarnings(desired, facts),
    ...listSyncSourceWarnings(desired, facts),
  ];
}

/** The kernel sends sync messages from the interface's first IPv4 address (ip_vs_sync.c, bind_mcastif_addr). */
function listSyncSourceWarnings({ director, inbound, opens }: DesiredHost, { network }: HostFacts): Finding[] {
  const sync = inbound.find(({ protocol, source, interface: device }) => protocol === 'udp' && source && device);
  const first = network.addresses.find(({ device, address }) => device === sync?.interface && getFamily(address) === 4);
  const isKnown = [...(director?.interfaces ?? []), ...(director?.vips ?? [])].some(
    ({ address }) => address === first?.address,
  );
  if (!opens || sync?.family !== 4 || first === undefined || isKnown) return [];
  return [
    hostFinding(
      'host.firewall_doubt',
      `connection sync is sent from ${first.address}, but the rules that lvsctl adds on the other directors accept only the \`dip\` addresses`,
      `Add ${first.address} to the \`dip\` of ${first.device}.`,
    ),
  ];
}

function describeAll(assessments: readonly Assessment[]): string {
  const texts = assessments.map(({ traffic, asInvalid }) =>
    asInvalid ? `${describeTraffic(traffic)} as INVALID` : describeTraffic(traffic),
  );
  return [...new Set(texts)].join(', ');
}

function formatFilterName(filter: PacketFilter): string {
  const forwarding = filter.hook === 'forward' ? ', forwarding' : '';
  return findUfwChain(filter) && !isFirewalld(filter)
    ? `ufw, IPv${filter.families[0]}${forwarding}`
    : formatFilter(filter);
}
