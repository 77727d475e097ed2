/**
 * The shell functions that route the NAT replies of a published port through the gateway. Such a reply is routed while
 * its source is still the container, or the port behind a redirect, so the policy rule for the RIP misses it. A firewall
 * rule marks it by the original destination of its connection, and a policy rule selects the mark.
 */
import { type Family, getFamily } from '../../../model/address.ts';
import { RETURN_TABLE, type ReturnRoute } from './desired-host.ts';

export const REPLY_MARK = RETURN_TABLE;
/** Older releases delete every rule with the priority RETURN_TABLE that they do not know. */
export const REPLY_MARK_PRIORITY = RETURN_TABLE + 1;
/** Each firewall rule has a comment that starts with this text, because programs print their rules differently. */
const LABEL_PREFIX = 'lvs-reply:';

const TABLE = 'lvs_realserver';
const CHAIN = 'LVS-REALSERVER';
const HOOKS = ['PREROUTING', 'OUTPUT'] as const;

interface ReplyRule {
  readonly label: string;
  readonly nft: string;
  readonly iptables: string;
}

export function listReplyLabels(route: ReturnRoute): string[] {
  return [...HOOKS, ...listReplyRules(route).map(({ label }) => label)];
}

function listReplyRules({ rip, direct, ports }: ReturnRoute): ReplyRule[] {
  const ip = getToolPrefix(getFamily(rip));
  return [
    // A container that connects to a published port of its own host is masqueraded to a local address.
    { label: 'local', nft: 'fib daddr type local return', iptables: '-m addrtype --dst-type LOCAL -j RETURN' },
    ...direct.map((to) => ({ label: to, nft: `${ip} daddr ${to} return`, iptables: `-d ${to} -j RETURN` })),
    ...(ports ?? [undefined]).map((port) => {
      const [protocol, range] = port?.split('/') ?? [];
      const nft = range ? ` meta l4proto ${protocol} ct original proto-dst ${range}` : '';
      const iptables = range ? ` --ctorigdstport ${range.replace('-', ':')} -p ${protocol}` : '';
      return {
        label: `${rip}/${port ?? 'all'}`,
        nft: `ct original ${ip} daddr ${rip}${nft} meta mark set ${REPLY_MARK}`,
        iptables: `-m conntrack --ctorigdst ${rip}${iptables} -j MARK --set-mark ${REPLY_MARK}`,
      };
    }),
  ];
}

function getToolPrefix(family: Family): string {
  return family === 4 ? 'ip' : 'ip6';
}

/**
 * `translates` succeeds if the host needs the rules. Other hosts do not get them, because they would turn on connection
 * tracking. The second test covers a container whose NAT rule is about to be added, and kernels without modules.
 */
export function renderTranslatesFunction(family: Family): string {
  const forwarding = family === 4 ? 'ipv4/ip_forward' : 'ipv6/conf/all/forwarding';
  return `translates() { # whether a NAT rule may pass requests on, as for the published port of a container
  command -v nft >/dev/null || command -v ${getToolPrefix(family)}tables >/dev/null || return 1
  for module in xt_nat xt_REDIRECT nft_nat nft_redir; do [ ! -d "/sys/module/$module" ] || return 0; done
  grep -qsx 1 /proc/sys/net/${forwarding} && ip -o link | grep -q link-netns
}
`;
}

/** Returns the script of `replyMarksFact`. The `-save` programs read only the tables that exist, and create none. */
export function renderReplyMarkQuery(family: Family): string {
  const ip = getToolPrefix(family);
  return `${renderTranslatesFunction(family)}if { ip -${family} rule 2>/dev/null | grep -q '^${REPLY_MARK_PRIORITY}:' && echo rule; } || translates; then
  echo needed
  { nft list table ${ip} ${TABLE} || { ${ip}tables-save; ${ip}tables-legacy-save; }; } 2>/dev/null |
    sed -n 's/.*${LABEL_PREFIX}\\([^ "]*\\).*/label \\1/p'
fi`;
}

/** `mark_replies` replaces the rules atomically, with the first firewall program that works. */
export function renderMarkFunction(route: ReturnRoute): string {
  const family = getFamily(route.rip);
  const ip = getToolPrefix(family);
  const rules = listReplyRules(route);
  const nftJump = (hook: string) => `ct direction reply ct status dnat jump replies comment "${LABEL_PREFIX}${hook}"`;
  return `mark_with() { # PROGRAM: marks the replies with a variant of iptables
  cat <<'RULES' | "$1-restore" -w --noflush || return 1
*mangle
:${CHAIN} - [0:0]
${rules.map(({ label, iptables }) => `-A ${CHAIN} -m comment --comment ${LABEL_PREFIX}${label} ${iptables}`).join('\n')}
COMMIT
RULES
  for hook in ${HOOKS.join(' ')}; do
    "$1" -w -t mangle -C ${IPTABLES_JUMP} 2>/dev/null ||
      "$1" -w -t mangle -A ${IPTABLES_JUMP} || return 1
  done
}
mark_replies() { # sends the replies of published ports through the gateway
  cat <<'RULES' | nft -f - 2>/dev/null || mark_with ${ip}tables 2>/dev/null || mark_with ${ip}tables-legacy || return 1
add table ${ip} ${TABLE}
delete table ${ip} ${TABLE}
table ${ip} ${TABLE} {
  chain replies {
${rules.map(({ label, nft }) => `    ${nft} comment "${LABEL_PREFIX}${label}"`).join('\n')}
  }
  chain prerouting { type filter hook prerouting priority -140; ${nftJump('PREROUTING')}; }
  chain output { type route hook output priority -140; ${nftJump('OUTPUT')}; }
}
RULES
  ip -${family} rule | grep -q '^${REPLY_MARK_PRIORITY}:' ||
    ip -${family} rule add fwmark ${REPLY_MARK} lookup ${RETURN_TABLE} priority ${REPLY_MARK_PRIORITY}
}
`;
}

const IPTABLES_JUMP = `"$hook" -m conntrack --ctstate DNAT --ctdir REPLY -m comment --comment "${LABEL_PREFIX}$hook" -j ${CHAIN}`;

/** Needs the function `translates`. Runs no firewall program on a host that cannot have the rules. */
export function renderUnmarkFunction(family: Family): string {
  const ip = getToolPrefix(family);
  return `unmark_replies() {
  ip -${family} rule del priority ${REPLY_MARK_PRIORITY} || translates || return 0
  nft delete table ${ip} ${TABLE}
  for program in ${ip}tables ${ip}tables-legacy; do
    "$program-save" | grep -q '^:${CHAIN} ' || continue
    for hook in ${HOOKS.join(' ')}; do
      while "$program" -w -t mangle -D ${IPTABLES_JUMP}; do :; done
    done
    "$program" -w -t mangle -F ${CHAIN} && "$program" -w -t mangle -X ${CHAIN}
  done
  return 0
} 2>/dev/null
`;
}
