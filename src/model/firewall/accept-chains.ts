/** The shell code that adds chains with accept rules to a host's firewall, and removes them. */
import type { PacketFilter } from './packet-filter.ts';

/** The owner is the start of a chain's name. lvsctl's chains are saved on the host, and the agent's are not. */
type Owner = 'lvsctl' | 'lvs-agent';

/** Returns the filter as it would be without the accept rules of these owners. */
export function withoutChains(filter: PacketFilter, ...owners: Owner[]): PacketFilter {
  const { base, chains } = filter;
  const isOwn = (to: string): boolean => owners.some((owner) => to === `${owner}-${base}`);
  const others = chains[base]?.filter(({ verdict }) => typeof verdict === 'string' || !isOwn(verdict.to));
  return { ...filter, chains: { ...chains, [base]: others ?? [] } };
}

/**
 * The shell functions of the firewall script. `iptables-restore --noflush` creates or empties each chain that its input
 * names (iptables-restore.c). The legacy iptables-restore holds the xtables lock from the first input line until
 * COMMIT. The commands that produce its input must therefore not call iptables. Such a call would deadlock and block
 * every other iptables call on the host.
 */
export const SHELL_FUNCTIONS = `open_tables() { # PROGRAM CHAIN; reads the rules from stdin
  jump=
  ! "$1" -C "$2" -j "lvsctl-$2" 2>/dev/null || jump=there
  {
    printf '*filter\\n:lvsctl-%s - [0:0]\\n' "$2"
    sed "s/^/-A lvsctl-$2 /"
    [ -z "$jump" ] || echo "-D $2 -j lvsctl-$2"
    printf -- '-I %s -j lvsctl-%s\\nCOMMIT\\n' "$2" "$2"
  } | "$1-restore" --noflush
}
close_tables() {
  while "$1" -D "$2" -j "lvsctl-$2" 2>/dev/null; do :; done
  "$1" -F "lvsctl-$2" 2>/dev/null && "$1" -X "lvsctl-$2"
}
jumps() { # TABLE CHAIN
  # shellcheck disable=SC2086
  nft -a list chain $1 "$2" 2>/dev/null | sed -n "s/.*jump lvsctl-$2 .*# handle \\([0-9]*\\)\\$/delete rule $1 $2 handle \\1/p"
}
open_nftables() { # TABLE CHAIN; reads the rules from stdin
  {
    printf 'add chain %s lvsctl-%s\\nflush chain %s lvsctl-%s\\n' "$1" "$2" "$1" "$2"
    sed "s/^/add rule $1 lvsctl-$2 /"
    jumps "$1" "$2"
    echo "insert rule $1 $2 jump lvsctl-$2"
  } | nft -f /dev/stdin
}
close_nftables() {
  { jumps "$1" "$2"; echo "delete chain $1 lvsctl-$2"; } | nft -f /dev/stdin 2>/dev/null
}
`;

/**
 * Returns the arguments for the `close` command of the firewall script. That command removes lvsctl's rules from one
 * chain, and leaves the other chains unchanged.
 */
export function buildCloseArguments({ program, table, base }: FirewallAcceptRule): string[] {
  return program === 'nft' ? ['nftables', table, base] : ['tables', program, base];
}

export function formatFunctionCall(acceptRule: FirewallAcceptRule): string {
  const [backend, ...names] = buildCloseArguments(acceptRule);
  return [backend, ...names.map((name) => `'${name}'`)].join(' ');
}

export function renderOpenCall(acceptRules: readonly FirewallAcceptRule[]): string {
  const [first] = acceptRules;
  if (first === undefined) return '';
  return `  open_${formatFunctionCall(first)} <<'RULES' || return 1\n${acceptRules.map(({ rule }) => rule).join('\n')}\nRULES`;
}

/** A rule that lvsctl adds to a firewall to accept traffic that would otherwise be dropped. */
export interface FirewallAcceptRule {
  /** The command that manages the rule, such as `iptables-legacy`, `nft` or `firewall-cmd`. */
  readonly program: string;
  /** The table name, as `program` spells it. For firewalld, the kind of rule: `zone`, `policy` or `direct`. */
  readonly table: string;
  /** The base chain, which is attached to the netfilter hook. For firewalld, the zone, the policy or the family. */
  readonly base: string;
  /** The rule in the syntax of `program`, without table and chain. */
  readonly rule: string;
}
