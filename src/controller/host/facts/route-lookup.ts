/** Asks a host's kernel how it would route a packet (`ip route get`). No packet is sent. */
import { type Address, type Family, getFamily, PROTOCOL_NUMBERS, parseAddress } from '../../../model/address.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';
import { type HostAddress, networkFact, type RouteLookup } from './network.ts';

export interface RouteQuery {
  readonly to: Address;
  readonly from?: Address;
  /** The interface on which the packet arrives. Without it, the host itself sends the packet. */
  readonly arrivesOn?: string;
  readonly mark?: number;
  /** Policy rules can select a route by protocol and port. */
  readonly transport?: {
    readonly protocol: keyof typeof PROTOCOL_NUMBERS;
    readonly sourcePort: number;
    readonly destinationPort: number;
  };
}

/**
 * Looks up one route. The result is null if the kernel would drop the packet. A packet for the host itself has the
 * device `lo`. busybox and iproute2 before 4.17 reject ports, so there the lookup is repeated without them.
 */
export const routeLookupFact: Fact<RouteQuery, RouteLookup | null> = {
  name: 'route lookup',
  script({ to, from, arrivesOn, mark, transport }) {
    const words = [
      to,
      ...(from ? ['from', from] : []),
      ...(arrivesOn ? ['iif', arrivesOn] : []),
      ...(mark ? ['mark', String(mark)] : []),
    ];
    const command = `ip -${getFamily(to)} route get ${words.map(quote).join(' ')}`;
    if (transport === undefined) return `${command} 2>/dev/null || :`;
    const ports = `ipproto ${PROTOCOL_NUMBERS[transport.protocol]} sport ${transport.sourcePort} dport ${transport.destinationPort}`;
    return `${command} ${ports} 2>/dev/null || ip route get 127.0.0.1 ${ports} >/dev/null 2>&1 || ${command} 2>/dev/null || :`;
  },
  parse(printed) {
    const [line = ''] = splitNonEmptyLines(printed);
    const device = / dev (\S+)/.exec(line)?.[1];
    if (device === undefined || /^(unreachable|prohibit|blackhole) /.test(line)) return null;
    return { device, via: parseAddress(/ via (?:inet6? )?(\S+)/.exec(line)?.[1] ?? '') ?? null };
  },
};

/** What is needed to choose and to explain the route lookups of a host. */
export interface RoutingFacts {
  readonly addresses: readonly HostAddress[];
  /** The interfaces that have a route through a gateway to a specific network, as opposed to a default route. */
  readonly routedInterfaces: readonly { readonly family: Family; readonly device: string }[];
  /** The interfaces that forward IPv4 packets. */
  readonly ipv4Forwarding: readonly string[];
  readonly forwardsIpv6: boolean;
}

/** The maximum number of routes that are read. A host with a full BGP table has about a million routes. */
const MAX_ROUTES = 500;

/**
 * Reads the host's addresses, routes and forwarding sysctls. The script ignores the exit status of `read`: dash reads
 * one byte at a time, and a sysctl file that is read in this way reports end of file before its newline.
 */
export const routingFact: Fact<null, RoutingFacts> = {
  name: 'routing',
  script: () => `ip -o addr show 2>/dev/null
{ ip -4 route show; ip -6 route show; } 2>/dev/null | head -n ${MAX_ROUTES}
for f in /proc/sys/net/ipv4/conf/*/forwarding /proc/sys/net/ipv6/conf/all/forwarding; do
  v=0
  read -r v 2>/dev/null <"$f"
  [ "$v" = 0 ] || echo "forwards $f"
done
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    return {
      addresses: networkFact.parse(printed).addresses,
      routedInterfaces: lines.flatMap((line) => {
        const [, network = '', device] = /^([0-9a-f.:]+)\/(?!1 )\d+ via .*?\bdev (\S+)/.exec(line) ?? [];
        const address = parseAddress(network);
        return address === undefined || device === undefined ? [] : [{ family: getFamily(address), device }];
      }),
      ipv4Forwarding: lines.flatMap(
        (line) => /^forwards \/proc\/sys\/net\/ipv4\/conf\/([^/]+)\//.exec(line)?.[1] ?? [],
      ),
      forwardsIpv6: lines.includes('forwards /proc/sys/net/ipv6/conf/all/forwarding'),
    };
  },
};

/** The route of a DR or TUN realserver's answer from a VIP to a client. */
export interface AnswerRoute extends RouteLookup {
  readonly vip: Address;
}

/**
 * Looks up the route of a realserver's replies from each VIP to a client. If the lookup with the VIP as the source
 * fails, it is repeated without a source. This is needed before the first apply, when the host does not have the VIP.
 */
export const answerRoutesFact: Fact<
  readonly { readonly vip: Address; readonly client: Address }[],
  readonly AnswerRoute[]
> = {
  name: 'answer routes',
  script: (queries) =>
    [
      ...queries.map(
        ({ vip, client }) =>
          `echo 'vip ${vip}'; ip route get ${client} from ${vip} 2>/dev/null || ip route get ${client} 2>/dev/null`,
      ),
      ':',
    ].join('\n'),
  parse: (printed) =>
    [...printed.matchAll(/^vip (\S+)\n(?!vip )(.*)/gm)].flatMap(([, text = '', line = '']) => {
      const [vip, route] = [parseAddress(text), routeLookupFact.parse(line)];
      return vip === undefined || route === null ? [] : [{ vip, ...route }];
    }),
};
