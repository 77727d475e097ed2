/** Follows a packet through the chains of a filter. A rule that may or may not match is followed both ways. */
import type { FilterRule, Jump, PacketFilter } from './packet-filter.ts';
import { type Match, matchCondition, type Packet } from './packet-match.ts';

/** `drop-invalid` is a drop by a rule that tests for the conntrack state INVALID. */
export type Outcome = 'accept' | 'drop' | 'drop-invalid' | 'notrack';

export interface Trace {
  /** Everything that may happen to the packet. */
  readonly outcomes: ReadonlySet<Outcome>;
  readonly jumps: readonly { readonly from: string; readonly to: string }[];
}

/** Where a packet may go after a rule: to the next rule, back to the calling chain, or nowhere. */
type Onward = 'next' | 'return' | null;

export type RuleMatcher = (rule: FilterRule, packet: Packet) => Match;

export function matchRule({ conditions }: FilterRule, packet: Packet): Match {
  const matches = conditions.map((condition) => matchCondition(condition, packet));
  return matches.includes(false) ? false : matches.includes(undefined) ? undefined : true;
}

/**
 * Follows the packet once for each pair of interfaces that it may use. firewalld 2 has rules for every such pair, and
 * none of them would match for certain if the pairs were followed together.
 */
export function tracePacket(filter: PacketFilter, packet: Packet, match: RuleMatcher = matchRule): Trace {
  const { names } = packet;
  const traces = listAlternatives(names.inInterface).flatMap((inInterface) =>
    listAlternatives(names.outInterface).map((outInterface) =>
      traceOnePath(filter, { ...packet, names: { ...names, inInterface, outInterface } }, match),
    ),
  );
  return {
    outcomes: new Set(traces.flatMap(({ outcomes }) => [...outcomes])),
    jumps: traces.flatMap(({ jumps }) => jumps),
  };
}

function listAlternatives(interfaces: readonly string[] | null): (readonly string[] | null)[] {
  return interfaces === null || interfaces.length === 0 ? [interfaces] : interfaces.map((name) => [name]);
}

function traceOnePath(filter: PacketFilter, packet: Packet, match: RuleMatcher): Trace {
  const outcomes = new Set<Outcome>();
  const jumps: { from: string; to: string }[] = [];
  /** Whether the packet may come back from a chain. Each chain is followed once. The kernel allows no loops. */
  const canReturn = new Map<string, boolean>();

  function applyJump(from: string, { to, returns }: Jump): Onward {
    jumps.push({ from, to });
    if (!followChain(to)) return null;
    return returns ? 'next' : 'return';
  }

  function applyRule(chain: string, { conditions, verdict }: FilterRule): Onward {
    if (verdict === 'return') return 'return';
    if (typeof verdict === 'object' && Object.hasOwn(filter.chains, verdict.to)) return applyJump(chain, verdict);
    if (typeof verdict === 'object' || verdict === 'unknown') {
      outcomes.add('accept').add('drop');
      return 'next';
    }
    const isForInvalid = packet.names.state?.includes('invalid') && conditions.some(({ field }) => field === 'state');
    outcomes.add(verdict === 'drop' && isForInvalid ? 'drop-invalid' : verdict);
    return null;
  }

  function followRules(chain: string): boolean {
    let mayReturn = false;
    for (const rule of filter.chains[chain] ?? []) {
      const isMatch = match(rule, packet);
      if (isMatch === false) continue;
      const onward = applyRule(chain, rule);
      mayReturn ||= onward === 'return';
      if (isMatch && onward !== 'next') return mayReturn;
    }
    return true;
  }

  function followChain(chain: string): boolean {
    if (!canReturn.has(chain)) canReturn.set(chain, true).set(chain, followRules(chain));
    return canReturn.get(chain) === true;
  }

  if (followChain(filter.base)) outcomes.add(filter.drops ? 'drop' : 'accept');
  return { outcomes, jumps };
}
