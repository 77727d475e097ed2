/**
 * The script that opens a host's firewall for cluster traffic. Accepting a packet in a separate table would not stop
 * another table from dropping the packet. The script therefore adds a chain to each table that drops the traffic, and a
 * jump to that chain at the start of the base chain. All our rules in a table are replaced atomically, so traffic is
 * never blocked during an update.
 */

import {
  type FirewallAcceptRule,
  formatFunctionCall,
  renderOpenCall,
  SHELL_FUNCTIONS,
} from '../../../model/firewall/accept-chains.ts';
import { createManagedFile, type Digest, MANAGED_PATHS, type ManagedFile, RECORD_MARK } from './managed-file.ts';

export const FIREWALLD_PROGRAM = 'firewall-cmd';

/** firewalld stores and restores such a rule itself, so the firewall script only records it. */
export function isFirewalldRule({ program }: FirewallAcceptRule): boolean {
  return program === FIREWALLD_PROGRAM;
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
