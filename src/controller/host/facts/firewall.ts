/**
 * Reads the INPUT and FORWARD rules of iptables and nftables, for IPv4 and IPv6. Only filter tables in use are read.
 */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';
import { parseIptablesFilter } from './iptables-rules.ts';
import { parseNftablesFilter } from './nftables-rules.ts';
import type { PacketFilter } from './packet-filter.ts';

export interface FirewallFacts {
  /**
   * The host's firewall filters, one per base chain. Traffic passes only if every filter on the same netfilter hook
   * accepts the traffic.
   */
  readonly filters: readonly PacketFilter[];
}

/**
 * Reads the host's firewall rules. The script starts one process per filter table, and one to list the nftables chains.
 *
 * nftables is skipped in two cases:
 * - The nf_tables kernel module is not loaded. Running nft would load it.
 * - The module's reference count is 0, which means that there are no rules. This overlooks an empty chain with a drop
 * policy, but such a chain would also block lvsctl's SSH connection.
 *
 * Rules of iptables-nft are read with iptables, because nft cannot decode them. Each table is printed only once, even
 * if it has several base chains.
 */
export const firewallFact: Fact<null, FirewallFacts> = {
  name: 'firewall',
  script: () => `for n in ip ip6; do
  f=
  [ ! -r "/proc/net/\${n}_tables_names" ] || while read -r v; do [ "$v" != filter ] || f=1; done <"/proc/net/\${n}_tables_names"
  if [ -n "$f" ]; then
    p=\${n}tables
    [ ! -x "/usr/sbin/$p-legacy" ] || p=$p-legacy
    echo "table $p"
    "$p" -S 2>/dev/null
  fi
done
read -r v </proc/sys/kernel/osrelease
n=1
if [ -r /sys/module/nf_tables/refcnt ]; then read -r n </sys/module/nf_tables/refcnt
elif [ -d "/lib/modules/$v/kernel/net/netfilter" ]; then n=0; fi
if [ "$n" != 0 ] && command -v nft >/dev/null; then
  l=
  nft list chains 2>/dev/null | while read -r a b c d; do
    case $a in
      table) f=$b t=$c ;;
      chain) h=$b ;;
      type)
        case "$f $b $c $d" in
          bridge*) ;;
          *' filter hook input '* | *' filter hook forward '*)
            v=
            [ "$f $t" != "$l" ] || v=1
            l="$f $t"
            case "$t $h" in 'filter INPUT' | 'filter FORWARD') [ ! -x "/usr/sbin/\${f}tables-nft" ] || h= ;; esac
            if [ -n "$h" ]; then
              echo "chain $f $t $h"
              [ -n "$v" ] || { nft -t -j list table "$f" "$t" || nft -j list table "$f" "$t"; } </dev/null 2>/dev/null
            elif [ -z "$v" ]; then
              echo "table \${f}tables-nft"
              "\${f}tables-nft" -S 2>/dev/null
            fi ;;
        esac ;;
    esac
  done
fi
:`,
  parse(printed) {
    const parts = splitSections(splitNonEmptyLines(printed));
    return { filters: parts.flatMap(({ head, lines }, at) => parseFilters(head, lines, parts.slice(0, at))) };
  },
};

interface Section {
  readonly head: readonly string[];
  readonly lines: string[];
}

function splitSections(lines: readonly string[]): Section[] {
  const found: Section[] = [];
  for (const line of lines) {
    if (/^(table|chain) /.test(line)) found.push({ head: line.split(' '), lines: [] });
    else found.at(-1)?.lines.push(line);
  }
  return found;
}

/**
 * Parses the listing of one iptables table or one nftables base chain into packet filters.
 * @param before - the listings that were printed earlier. An nftables table is printed only with its first base chain,
 * so the rules of its other base chains are looked up here.
 */
function parseFilters(head: readonly string[], lines: readonly string[], before: readonly Section[]): PacketFilter[] {
  const [kind, programOrFamily = '', table = '', base = ''] = head;
  if (kind === 'table')
    return (['INPUT', 'FORWARD'] as const).flatMap((chain) => parseIptablesFilter(programOrFamily, lines, chain) ?? []);
  const isSameTable = (part: Section): boolean => part.head[1] === programOrFamily && part.head[2] === table;
  const text = lines.length > 0 ? lines : (before.find(isSameTable)?.lines ?? []);
  return [parseNftablesFilter(programOrFamily, table, base, text.join('\n')) ?? []].flat();
}
