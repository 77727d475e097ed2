/** Reads the rules that can change the destination of an incoming packet before IPVS or an application sees it. */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';
import { parseIptablesNat } from './iptables-nat-rules.ts';
import type { NatTable } from './nat-rule.ts';
import { parseNftablesNat } from './nftables-nat-rules.ts';

/**
 * Reads the NAT tables of iptables-legacy, iptables-nft and nftables. A program runs only if its kernel part is in use,
 * because running it would load that part. nft cannot decode the rules of iptables-nft, so both read the table `nat`.
 */
export const natTablesFact: Fact<null, readonly NatTable[]> = {
  name: 'nat',
  script: () => `for n in ip ip6; do
  f=
  [ ! -r "/proc/net/\${n}_tables_names" ] || while read -r v; do [ "$v" != nat ] || f=1; done <"/proc/net/\${n}_tables_names"
  if [ -n "$f" ]; then
    p=\${n}tables
    ! command -v "$p-legacy" >/dev/null || p=$p-legacy
    echo "table $p"
    "$p" -t nat -S 2>/dev/null
  fi
done
read -r v </proc/sys/kernel/osrelease
n=1
if [ -r /sys/module/nf_tables/refcnt ]; then read -r n </sys/module/nf_tables/refcnt
elif [ -d "/lib/modules/$v/kernel/net/netfilter" ]; then n=0; fi
if [ "$n" = 0 ]; then :
elif command -v nft >/dev/null; then
  l=
  nft list chains 2>/dev/null | while read -r a b c d; do
    case "$a $b $c $d" in
      'table '*) f=$b t=$c ;;
      'type nat hook prerouting '*)
        [ "$f $t" != "$l" ] || continue
        l="$f $t"
        if [ "$t" = nat ] && command -v "\${f}tables-nft" >/dev/null; then
          echo "table \${f}tables-nft"
          "\${f}tables-nft" -t nat -S </dev/null 2>/dev/null
        fi
        echo "table nft"
        nft -j list table "$f" "$t" </dev/null 2>/dev/null ;;
    esac
  done
else
  for p in iptables-nft ip6tables-nft; do
    ! command -v "$p" >/dev/null || { echo "table $p"; "$p" -t nat -S 2>/dev/null; }
  done
fi
:`,
  parse: (printed) =>
    printed
      .split(/^table /m)
      .slice(1)
      .flatMap((section) => {
        const [program = '', ...lines] = splitNonEmptyLines(section);
        return program === 'nft' ? parseNftablesNat(lines.join('\n')) : parseIptablesNat(program, lines);
      }),
};
