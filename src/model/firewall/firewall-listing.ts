/**
 * The shell code that finds and prints a host's firewall tables: those of iptables-legacy, iptables-nft and nftables.
 * A program runs only if its kernel part is in use, because running it would load that part.
 *
 * The output has these sections:
 * - `table PROGRAM TABLE`, followed by the output of `iptables -S`.
 * - `json FAMILY TABLE`, followed by the output of `nft -j`. A line `terse` before it means that sets lack their elements.
 * - `chain FAMILY TABLE CHAIN`, which names a base chain that filters packets.
 */

export type RuleKind = 'filter' | 'nat' | 'mark';

/** If the listing of an nftables table exceeds this size, the table is read again without its set elements. */
const MAX_LISTING_BYTES = 1_000_000;

const IPTABLES_TABLES: Readonly<Record<RuleKind, readonly string[]>> = {
  filter: ['filter', 'raw'],
  nat: ['nat'],
  mark: ['mangle'],
};

/** Shell patterns for the family, type, hook and priority of the base chains that can hold each kind of rule. */
const BASE_CHAINS: Readonly<Record<RuleKind, string>> = {
  filter: `i*' filter input '* | i*' filter forward '* | i*' filter prerouting raw'* | i*' filter prerouting -'[3-9]??';'`,
  nat: `*' nat prerouting '*`,
  mark: `*' prerouting '* | *' input '*`,
};

/** Sets `p` to the nftables variant of iptables for a family, or to nothing. RHEL 8 has it only as `iptables`. */
const FIND_IPTABLES_NFT = `lvs_find_iptables_nft() {
  p=
  if command -v "$1tables-nft" >/dev/null; then p=$1tables-nft
  elif [ "/usr/sbin/$1tables" -ef /usr/sbin/xtables-nft-multi ]; then p=$1tables; fi
}`;

/**
 * The script starts one process per table, and one to list the nftables chains. It skips nftables if the reference
 * count of the kernel module is 0, which means that there are no rules. This overlooks an empty chain with a drop
 * policy, but such a chain would also block lvsctl's SSH connection.
 */
export function renderFirewallListing(kinds: readonly RuleKind[]): string {
  const tables = kinds.flatMap((kind) => IPTABLES_TABLES[kind]);
  return `${listLegacyTables(tables)}
${FIND_IPTABLES_NFT}
read -r v </proc/sys/kernel/osrelease
n=unknown
if [ -r /sys/module/nf_tables/refcnt ]; then read -r n </sys/module/nf_tables/refcnt
elif [ ! -d /sys/module/nf_tables ] && [ -d "/lib/modules/$v/kernel/net/netfilter" ] &&
  ! grep -qs /nf_tables.ko "/lib/modules/$v/modules.builtin"; then n=0; fi
if [ "$n" = 0 ]; then :
elif command -v nft >/dev/null; then
${listWithNft(kinds, tables)}
else
${listWithoutNft(tables)}
fi
:`;
}

/** A table that is not listed in /proc is skipped, because running iptables for it would create it. */
function listLegacyTables(tables: readonly string[]): string {
  return `for n in ip ip6; do
  [ ! -r "/proc/net/\${n}_tables_names" ] || while read -r t; do
    case $t in ${tables.join(' | ')}) ;; *) continue ;; esac
    p=\${n}tables
    ! command -v "$p-legacy" >/dev/null || p=$p-legacy
    echo "table $p $t"
    "$p" -t "$t" -S 2>/dev/null </dev/null
  done <"/proc/net/\${n}_tables_names"
done`;
}

/**
 * Rules of iptables-nft are read with iptables, because nft cannot decode them. nft also reads the tables `nat` and
 * `mangle`, because iptables cannot decode native rules in them. The agent's table for blocked clients is left out,
 * because `firewall: manage` must never add rules to it.
 */
function listWithNft(kinds: readonly RuleKind[], tables: readonly string[]): string {
  const cases = kinds.toSorted().map((kind) => `${BASE_CHAINS[kind]}) k=${kind} ;;`);
  return `{ nft list chains 2>/dev/null || echo failed; } | while read -r a b c d e g i; do
  case $a in
    failed) echo 'table nft ruleset' ;;
    table) f=$b t=$c x= j= ;;
    chain) h=$b ;;
    type)
      [ "$t" != lvs_agent_block ] || continue
      case "$f $b $d $g" in
        ${cases.join('\n        ')}
        *) continue ;;
      esac
      p=
      case $h in INPUT | FORWARD | PREROUTING) case $t in ${tables.join(' | ')}) lvs_find_iptables_nft "$f" ;; esac ;; esac
      [ -z "$p" ] || [ -n "$x" ] || { x=1; echo "table $p $t"; "$p" -t "$t" -S 2>/dev/null </dev/null; }
      case \${p:+$t} in filter | raw) continue ;; esac
      [ "$k" != filter ] || echo "chain $f $t $h"
      [ -z "$j" ] || continue
      j=1
      echo "json $f $t"
      o=$(nft -j list table "$f" "$t" </dev/null 2>/dev/null)
      [ \${#o} -le ${MAX_LISTING_BYTES} ] || { echo terse; o=$(nft -t -j list table "$f" "$t" </dev/null 2>/dev/null); }
      printf '%s\\n' "$o" ;;
  esac
done`;
}

/** Without the `nft` program, native tables can come only from firewalld, which uses the nftables library directly. */
function listWithoutNft(tables: readonly string[]): string {
  return `for f in ip ip6; do
  lvs_find_iptables_nft $f
  [ -z "$p" ] || for t in ${tables.join(' ')}; do echo "table $p $t"; "$p" -t $t -S 2>/dev/null; done
done
if [ -L /run/systemd/units/invocation:firewalld.service ] || { [ -z "$p" ] && [ "$n" != unknown ]; }; then
  echo 'table nft ruleset'
fi`;
}
