/**
 * Reads addresses, policy rules, the routing table for NAT replies, and the routes to realservers. This takes one `ip`
 * call, and a second call if IPv6 rules are needed.
 */

import { type Address, parseAddress } from '../../../model/address.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface HostAddress {
  readonly device: string;
  readonly address: Address;
  readonly prefixLength: number;
}

export interface PolicyRule {
  readonly priority: number;
  readonly from: string;
  readonly to: string | null;
  /** The protocol and source port that the rule matches, such as `tcp/80`. Absent if it matches all. */
  readonly port?: string;
  readonly table: string;
}

export interface RouteLookup {
  readonly device: string;
  /** The gateway, or null if the destination is on-link. */
  readonly via: Address | null;
  /** Set if the route was learned from router advertisements (RFC 4861 section 4.2). */
  readonly advertised?: true;
}

export interface NetworkFacts {
  readonly addresses: readonly HostAddress[];
  readonly rules: readonly PolicyRule[];
  /** The default gateways in the routing table for NAT replies, at most one per address family. */
  readonly returnVias: readonly Address[];
  /** The gateways of the /1 routes with which lvsctl overrides a default route, at most one per family. */
  readonly halfVias: readonly Address[];
  /** The result of `ip route get`, except for unreachable addresses and the host's own. */
  readonly ways: Readonly<Record<Address, RouteLookup>>;
  /** The queried interfaces that are up (IFF_UP). */
  readonly up: readonly string[];
  /** Set if the `ip` program is known to be unable to match source ports in rules, as in busybox. */
  readonly lacksPortRules?: true;
}

const NO_PORT_RULES = 'no port rules';

export interface NetworkQuery {
  /** The ID of the routing table for NAT replies. */
  readonly table: number;
  readonly destinations: readonly Address[];
  readonly interfaces: readonly string[];
  /** Whether to read what only a return route needs. With `ifFileExists`, that file must exist too. */
  readonly ipv6: boolean | { readonly ifFileExists: string };
}

/**
 * Reads the host's addresses, policy rules and routes with one `ip -batch` process. IPv6 rules need a second process,
 * because a batch lists the rules of only one address family. busybox has no batch mode, so there the queries run one
 * by one. Errors are ignored, because a missing table or an unreachable address is a valid result.
 */
export const networkFact: Fact<NetworkQuery, NetworkFacts> = {
  name: 'network',
  script({ table, destinations, interfaces, ipv6 }) {
    const familyCommands = (half: string) => ['rule show', `route show table ${table}`, `route show ${half}`];
    const commands = [
      'addr show',
      ...destinations.map((address) => `route get ${address}`),
      ...familyCommands('0.0.0.0/1'),
    ];
    return `for i in ${interfaces.map((name) => `'${name}'`).join(' ')}; do
  if read -r v 2>/dev/null <"/sys/class/net/$i/flags" && [ $((v & 1)) -eq 1 ]; then echo "up $i"; fi
done
alone=
for f in /usr/sbin/ip /usr/bin/ip /sbin/ip /bin/ip; do [ ! "$f" -ef /bin/busybox ] || alone=1; done
if [ -z "$alone" ]; then ip -o -force -batch - 2>/dev/null <<ASKED
${commands.join('\n')}
ASKED
else
${commands.map((command) => `ip -o ${command} 2>/dev/null`).join('\n')}
fi
if ${typeof ipv6 === 'boolean' ? ipv6 : `[ -e ${quote(ipv6.ifFileExists)} ]`}; then
case $(ip rule help 2>&1) in *sport*) ;; *) echo '${NO_PORT_RULES}' ;; esac
if [ -z "$alone" ]; then ip -6 -o -force -batch - 2>/dev/null <<ASKED
${familyCommands('::/1').join('\n')}
ASKED
else
${familyCommands('::/1')
  .map((command) => `ip -6 -o ${command} 2>/dev/null`)
  .join('\n')}
fi
fi
:`;
  },
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    return {
      addresses: lines.flatMap(parseAddressLine),
      rules: lines.flatMap(parseRuleLine),
      returnVias: lines.flatMap((line) => parseAddress(/^default via (\S+)/.exec(line)?.[1] ?? '') ?? []),
      halfVias: lines.flatMap((line) => parseAddress(/^(?:0\.0\.0\.0|::)\/1 via (\S+)/.exec(line)?.[1] ?? '') ?? []),
      ways: Object.fromEntries(lines.flatMap(parseRouteLookup)),
      up: lines.filter((line) => line.startsWith('up ')).map((line) => line.slice(3)),
      ...(lines.includes(NO_PORT_RULES) ? { lacksPortRules: true } : {}),
    };
  },
};

function parseAddressLine(line: string): HostAddress[] {
  const [, device = '', text = '', bits] = /^\d+:\s+(\S+)\s+inet6?\s+([^\s/]+)(?:\/(\d+))?/.exec(line) ?? [];
  const address = parseAddress(text);
  if (address === undefined) return [];
  return [{ device, address, prefixLength: bits === undefined ? (text.includes(':') ? 128 : 32) : Number(bits) }];
}

function parseRuleLine(line: string): PolicyRule[] {
  const [, priority, from = '', to, table = ''] =
    /^(\d+):\s+from (\S+)(?: to (\S+))?.*? lookup (\S+)/.exec(line.replaceAll('\t', ' ')) ?? [];
  if (priority === undefined) return [];
  // Without /etc/protocols, `ip` prints a protocol as `ipproto-6`.
  const [, protocol = '', sourcePort] = / ipproto (?:ipproto-)?(\w+) sport (\d+(?:-\d+)?) /.exec(line) ?? [];
  const name = { 6: 'tcp', 17: 'udp' }[protocol] ?? protocol;
  const port = sourcePort === undefined ? {} : { port: `${name}/${sourcePort}` };
  return [{ priority: Number(priority), from, to: to ?? null, ...port, table }];
}

function parseRouteLookup(line: string): [Address, RouteLookup][] {
  const [, to = '', via, device = ''] =
    /^(?:local )?([0-9a-f.:]+)(?: from \S+)?(?: via (\S+))? dev (\S+)/.exec(line) ?? [];
  const address = parseAddress(to);
  if (address === undefined || line.startsWith('local ')) return [];
  const advertised = / proto ra /.test(line) ? { advertised: true as const } : {};
  return [[address, { device, via: via === undefined ? null : (parseAddress(via) ?? null), ...advertised }]];
}
