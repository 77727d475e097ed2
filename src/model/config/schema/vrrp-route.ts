/** Schema of a route of a VRRP instance (`vrrp.*.routes`). */

import * as z from 'zod/mini';
import {
  type Address,
  addressFromBytes,
  addressToBytes,
  getFamily,
  getHostPrefix,
  parseAddress,
} from '../../address.ts';
import { formatRouteDestination, MAIN_TABLE, type RouteConfig } from '../../route.ts';
import { addressSchema, integer as storedInteger } from '../field-schemas.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { address, interfaceName } from '../parser/network-values.ts';
import { asStored, record, withLogic } from '../parser/record.ts';
import { flag, integer, oneOf, scalar } from '../parser/scalars.ts';

type Network = Pick<RouteConfig, 'destination' | 'prefixLength'>;

const destination = scalar<Network | 'default'>(
  'a network such as 198.51.100.0/24, an address, or default',
  { type: 'string' },
  ({ source }) => {
    if (source.toLowerCase() === 'default') return 'default';
    const [, host = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(source) ?? [];
    const parsed = parseAddress(host);
    if (parsed === undefined) return undefined;
    const prefixLength = length === undefined ? getHostPrefix(parsed) : Number(length);
    if (prefixLength > getHostPrefix(parsed)) return undefined;
    const network = clearHostBits(parsed, prefixLength);
    if (network !== parsed) return { because: `has bits set outside its prefix; write ${network}/${prefixLength}` };
    return { destination: parsed, prefixLength };
  },
);

function clearHostBits(host: Address, prefixLength: number): Address {
  const countNetworkBits = (index: number): number => Math.min(8, Math.max(0, prefixLength - 8 * index));
  return addressFromBytes(addressToBytes(host).map((byte, index) => byte & (0xff00 >> countNetworkBits(index))));
}

function getDefaultNetwork(hint: Address | undefined): Network {
  const isIpv6 = hint !== undefined && getFamily(hint) === 6;
  return { destination: addressFromBytes(new Uint8Array(isIpv6 ? 16 : 4)), prefixLength: 0 };
}

const fields = record('a route such as { destination: 198.51.100.0/24, via: 192.0.2.1 }', {
  destination: required(
    destination,
    'The network that the route leads to. `default` is 0.0.0.0/0, or ::/0 if `via` or `source` is an IPv6 address.',
    '198.51.100.0/24',
  ),
  via: optional(
    address,
    'none; the destination is on the link of `interface`',
    'The gateway of the route.',
    '192.0.2.1',
  ).storedIfSet('via'),
  interface: optional(
    interfaceName,
    'the interface that leads to `via`',
    'The outgoing interface of the route. The instance goes to FAULT while this interface is down, unless `no_track` is set.',
    'eth0',
  ).storedIfSet('interface'),
  source: optional(
    address,
    'chosen by the kernel',
    'The source address of the packets that the director itself sends on the route. It must be a VIP or an address of the director.',
    '192.0.2.100',
  ).storedIfSet('source'),
  metric: optional(
    integer(0, 0xffff_ffff),
    '0 for IPv4 and 1024 for IPv6',
    'The metric of the route. Of several routes to one destination, the kernel uses the one with the lowest metric.',
    '50',
  ),
  table: optional(integer(1, 0xffff_ffff), '254, the main table', 'The number of the routing table.', '100'),
  scope: defaulted(
    oneOf('global', 'link', 'host'),
    'global',
    'The scope of the route, as in `ip route add … scope` (IPv4 only).',
    'The default scope is `global`, as in keepalived. A route needs the scope `link` if it leads to the gateway of another route.',
    'link',
  ).storedIfSet('scope'),
  blackhole: defaulted(
    flag,
    'false',
    'Whether the route discards the packets for its destination.',
    'By default a route forwards packets.',
    'true',
  ).storedIfSet('blackhole'),
  onlink: defaulted(
    flag,
    'false',
    'Whether `via` counts as a neighbour on `interface`, although it is in none of the networks of that interface.',
    'By default the kernel requires a gateway in one of the networks of the director, which reveals a mistyped address.',
    'true',
  ).storedIfSet('onlink'),
  no_track: defaulted(
    flag,
    'false',
    "Whether the instance ignores the state of the route's `interface`.",
    'By default the instance goes to FAULT while the interface is down, so that a director with a working route takes over.',
    'true',
  ),
});

const computedShape = {
  destination: addressSchema,
  prefixLength: storedInteger(0, 128),
  metric: z.optional(storedInteger(0, 0xffff_ffff)),
  table: z.optional(storedInteger(1, 0xffff_ffff)),
  noTrack: z.optional(z.literal(true)),
};

const stored = asStored(
  withLogic(fields, computedShape, (raw) => ({
    ...(raw.destination === 'default' ? getDefaultNetwork(raw.via ?? raw.source) : raw.destination),
    ...(raw.metric !== undefined && raw.metric > 0 && { metric: raw.metric }),
    ...(raw.table !== undefined && raw.table !== MAIN_TABLE && { table: raw.table }),
    ...(raw.no_track && raw.interface !== undefined && { noTrack: true as const }),
  })),
);

export const route = {
  ...stored,
  describe: (value: RouteConfig) => ({
    ...fields.describe(value),
    destination: formatRouteDestination(value),
    prefixLength: null,
  }),
};
