/** Parsers for IP addresses, `listen` entries (VIP, port and protocol), firewall marks and netmasks. */

import * as z from 'zod/mini';
import { type Address, addressToBytes, getFamily, getHostPrefix, parseAddress } from '../../address.ts';
import { formatClientNetwork, isCanonicalNetwork, parseClientNetwork } from '../client-network.ts';
import { addressSchema, nameSchema, portSchema, integer as storedInteger } from '../field-schemas.ts';
import type { Listener, Protocol } from '../listen-address-schema.ts';
import { type ValueParser, withSchema } from './combinators.ts';
import { integer, scalar, text } from './scalars.ts';
import { buildAnyCasePattern, readBoolean, readInteger } from './spellings.ts';

const bareAddress = scalar<Address>('an IP address such as 192.0.2.10', { type: 'string' }, (raw) => {
  if (raw.source.includes('/')) return { because: 'has a prefix length; write the address without it' };
  return typeof raw.value === 'string' ? parseAddress(raw.value) : undefined;
});

export const address = withSchema(bareAddress, addressSchema);

/**
 * Parses an address that a host already has. A prefix length, as `ip addr` prints it, is allowed and has no effect,
 * because lvsctl does not add the address and reads the subnet from the host.
 */
const prefixedAddress = scalar<Address>(address.expected, { type: 'string' }, ({ source }) => {
  const [, host = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(source) ?? [];
  const value = parseAddress(host);
  if (value === undefined || length === undefined) return value;
  const hostBits = getHostPrefix(value) - Number(length);
  if (hostBits < 0 || Number(length) === 0) return { because: 'has an invalid prefix length' };
  const bits = [...addressToBytes(value)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  // Both addresses of a point-to-point network belong to hosts (RFC 3021).
  const isNetwork = hostBits > 1 && !bits.slice(-hostBits).includes('1');
  return isNetwork ? { because: 'is a network, not the address of a host' } : value;
});

export const hostAddress = withSchema(prefixedAddress, addressSchema);

/** Parses a key that turns source address translation on or off, or gives the new source address. */
export const sourceAddress = withSchema(
  scalar<boolean | Address>(
    'true, false or an IP address',
    { type: ['boolean', 'string'] },
    (raw) => readBoolean(raw) ?? parseAddress(raw.source),
  ),
  z.union([z.literal(true), addressSchema]),
);

export const translatedSource = withSchema(
  scalar<true | Address>(
    'true or an IP address',
    { type: ['boolean', 'string'] },
    (raw) => readBoolean(raw) || parseAddress(raw.source),
  ),
  z.union([z.literal(true), addressSchema]),
);

export const network: ValueParser<string> = withSchema(
  scalar<string>('a network such as 10.0.0.0/24', { type: 'string' }, ({ source }) => {
    const value = parseClientNetwork(source);
    if (value === undefined) return undefined;
    const text = formatClientNetwork(value);
    const isFirst = parseAddress(source.split('/')[0] ?? '') === value.address;
    return isFirst ? text : { because: `is the address of a host; its network is ${text}` };
  }),
  z.string().check(z.refine(isCanonicalNetwork)),
);

/**
 * Parses a network interface name of at most 15 characters (IFNAMSIZ is 16, including the terminating NUL). '/', ':'
 * and whitespace are not allowed, because the kernel rejects them (dev_valid_name).
 */
export const interfaceName: ValueParser<string> = withSchema(
  text('an interface name such as eth1', /^(?!\.{1,2}$)[^\s/:\0]{1,15}$/),
  nameSchema,
);

export const virtualInterfaceName: ValueParser<string> = text(
  'an interface name of at most 15 letters, digits, . _ or -',
  /^(?!(?:all|default|lo)$)\w[\w.-]{0,14}$/,
);

export const port: ValueParser<number> = withSchema(integer(1, 65535, 'a port from 1 to 65535'), portSchema);

const LISTENER = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp|sctp))?$/i;

export const listener = scalar<Listener>(
  'an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp"',
  {
    type: 'string',
    pattern: `^(\\[[0-9a-fA-F:.]+\\]|[0-9.]+):\\d{1,5}(-\\d{1,5})?(/(${buildAnyCasePattern(['tcp', 'udp', 'sctp'])}))?$`,
  },
  (raw) => {
    const [, ipv6, ipv4, portText, lastText, protocol] = LISTENER.exec(raw.source) ?? [];
    const value = parseAddress(ipv6 ?? ipv4 ?? '');
    const [first, last] = [Number(portText), Number(lastText ?? portText)];
    if (value === undefined || Math.max(first, last) > 65535) {
      if (parseAddress(raw.source) !== undefined) return { because: 'has no port' };
      return undefined;
    }
    if ((getFamily(value) === 6) !== (ipv6 !== undefined)) return undefined;
    if (last < first) return { because: 'has a port range that ends before it starts' };
    if (first === 0 && lastText !== undefined) return { because: 'has a port range that starts at 0; start it at 1' };
    return {
      address: value,
      port: first,
      ...(last > first && { lastPort: last }),
      protocol: (protocol?.toLowerCase() ?? 'tcp') as Protocol,
    };
  },
);

/** Parses an IPv4 netmask or a prefix length, and returns the prefix length. */
export const netmask: ValueParser<number> = scalar(
  'a netmask such as 255.255.255.0, or a prefix length from 1 to 128',
  { type: ['string', 'integer'] },
  (raw) => {
    const { source } = raw;
    const mask = parseAddress(source);
    if (mask === undefined || getFamily(mask) !== 4) return readInteger(raw, 1, 128);
    const bits = source
      .split('.')
      .map((byte) => Number(byte).toString(2).padStart(8, '0'))
      .join('');
    return /^1+0*$/.test(bits) ? bits.replace(/0+$/, '').length : undefined;
  },
);

/** All 32-bit firewall marks whose first `prefixLength` bits equal those of `base`. */
interface MarkRange {
  readonly base: number;
  readonly prefixLength: number;
}

const typedMarkRange = scalar<MarkRange>(
  'a range of firewall marks such as 0x4c560000/16',
  { type: 'string', pattern: '^0x[0-9a-fA-F]{1,8}/\\d{1,2}$' },
  (raw) => {
    const [, base, length] = /^(0x[0-9a-fA-F]{1,8})\/(\d{1,2})$/.exec(raw.source) ?? [];
    const prefixLength = Number(length);
    if (base === undefined || prefixLength < 1 || prefixLength > 31) return undefined;
    if (Number(base) % 2 ** (32 - prefixLength) !== 0)
      return { because: `has bits set outside the /${prefixLength} prefix` };
    return { base: Number(base), prefixLength };
  },
);

export const markRange: ValueParser<MarkRange> = {
  ...typedMarkRange,
  schema: z.object({ base: storedInteger(0, 0xffff_ffff), prefixLength: storedInteger(0, 32) }),
  describe: ({ base, prefixLength }: MarkRange) => `0x${base.toString(16)}/${prefixLength}`,
};

export const hostName: ValueParser<string> = text('a host name', /^[A-Za-z0-9_.:[\]-]+$/);
