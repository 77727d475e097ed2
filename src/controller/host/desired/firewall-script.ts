/**
 * The script that opens a host's firewall for cluster traffic. Accepting a packet in a separate table would not stop
 * another table from dropping the packet. The script therefore adds a chain to each table that drops the traffic, and a
 * jump to that chain at the start of the base chain. All our rules in a table are replaced atomically, so traffic is
 * never blocked during an update.
 */

import type { FirewallAcceptRule } from './desired-host.ts';
import { createManagedFile, type Digest, MANAGED_PATHS, type ManagedFile, RECORD_MARK } from './managed-file.ts';

export const FIREWALLD_PROGRAM = 'firewall-cmd';

/**
 * Whether a rule is added through firewalld, which stores and restores the rule itself. The firewall script does not
 * load such a rule, and only records that lvsctl has added it.
 */
export function isFirewalldRule({ program }: FirewallAcceptRule): boolean {
  return program === FIREWALLD_PROGRAM;
}

/** Returns the name of the lvsctl chain that the `base` chain jumps to. */
export function getAcceptChainName(base: string): string {
  return `lvsctl-${base}`;
}

export function buildFirewallScriptFile(acceptRules: readonly FirewallAcceptRule[], digest: Digest): ManagedFile {
  return createManagedFile(MANAGED_PATHS.firewallScript, 0o755, renderFirewallScript(acceptRules), digest);
}

export function renderFirewallScript(acceptRules: readonly FirewallAcceptRule[]): string {
  const loaded = acceptRules.filter((acceptRule) => !isFirewalldRule(acceptRule));
  const filters = [...Map.groupBy(loaded, ({ program, table, base }) => `${program}|${table}|${base}`).values()];
  return `#!/bin/sh
# Opens the firewall for cluster traffic. \`start\` adds the rules, at boot and after a firewall reload. \`stop\` removes them.
${acceptRules.map((acceptRule) => `${RECORD_MARK} ${formatRuleRecord(acceptRule)}`).join('\n')}
PATH=/usr/sbin:/usr/bin:/sbin:/bin

${SHELL_FUNCTIONS}
start() {
${filters.map(renderOpenCall).join('\n') || '  :'}
}

stop() {
${filters.map(([first]) => (first === undefined ? '' : `  close_${formatFunctionCall(first)}`)).join('\n')}
  return 0
}

case \${1:-} in
  start | stop) "$1" ;;
  close) "close_$2" "$3" "$4" ;;
  *)
    echo "usage: $0 start|stop|close tables|nftables TABLE CHAIN" >&2
    exit 64
    ;;
esac
`;
}

export function formatRuleRecord({ program, table, base, rule }: FirewallAcceptRule): string {
  return `opened ${program}|${table}|${base}|${rule}`;
}

/**
 * Returns the arguments for the `close` command of the firewall script. That command removes lvsctl's rules from one
 * chain, and leaves the other chains unchanged.
 */
export function buildCloseArguments({ program, table, base }: FirewallAcceptRule): string[] {
  return program === 'nft' ? ['nftables', table, base] : ['tables', program, base];
}

function formatFunctionCall(acceptRule: FirewallAcceptRule): string {
  const [backend, ...names] = buildCloseArguments(acceptRule);
  return [backend, ...names.map((name) => `'${name}'`)].join(' ');
}

function renderOpenCall(acceptRules: readonly FirewallAcceptRule[]): string {
  const [first] = acceptRules;
  if (first === undefined) return '';
  return `  open_${formatFunctionCall(first)} <<'RULES' || return 1\n${acceptRules.map(({ rule }) => rule).join('\n')}\nRULES`;
}

/**
 * The shell functions of the firewall script. `iptables-restore --noflush` creates or empties each chain that its input
 * names (iptables-restore.c). The legacy iptables-restore holds the xtables lock from the first input line until
 * COMMIT. The commands that produce its input must therefore not call iptables. Such a call would deadlock and block
 * every other iptables call on the host.
 */
const SHELL_FUNCTIONS = `open_tables() { # PROGRAM CHAIN; reads the rules from stdin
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
