/** Parsers for IP addresses, `listen` entries (VIP, port and protocol), firewall marks and netmasks. */
import { type Address, getFamily, parseAddress } from '../../address.ts';
import type { Listener, Protocol } from '../listen-address-schema.ts';
import type { ValueParser } from './combinators.ts';
import { scalar, text } from './scalars.ts';

export const address = scalar<Address>('an IP address such as 192.0.2.10', { type: 'string' }, (raw) => {
  if (raw.source.includes('/')) return { because: 'has a prefix length; write the address without it' };
  return typeof raw.value === 'string' ? parseAddress(raw.value) : undefined;
});

/** Parses a key that turns source address translation on or off, or gives the new source address. */
export const sourceAddress = scalar<boolean | Address>(
  'true, false or an IP address',
  { type: ['boolean', 'string'] },
  ({ value, source }) => (typeof value === 'boolean' ? value : parseAddress(source)),
);

/**
 * Parses a network interface name of at most 15 characters (IFNAMSIZ is 16, including the terminating NUL). '/', ':'
 * and whitespace are not allowed, because the kernel rejects them (dev_valid_name).
 */
export const interfaceName: ValueParser<string> = text(
  'an interface name such as eth1',
  /^(?!\.{1,2}$)[^\s/:\0]{1,15}$/,
);

export const port: ValueParser<number> = scalar(
  'a port from 1 to 65535',
  { type: 'integer', minimum: 1, maximum: 65535 },
  ({ value }) =>
    typeof value === 'number' && Number.isInteger(value) && value > 0 && value < 65536 ? value : undefined,
);

const LISTENER = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp|sctp))?$/;

export const listener = scalar<Listener>(
  'an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp"',
  { type: 'string', pattern: '^(\\[[0-9a-fA-F:.]+\\]|[0-9.]+):\\d{1,5}(-\\d{1,5})?(/(tcp|udp|sctp))?$' },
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
      protocol: (protocol ?? 'tcp') as Protocol,
    };
  },
);

/** Parses an IPv4 netmask or a prefix length, and returns the prefix length. */
export const netmask: ValueParser<number> = scalar(
  'a netmask such as 255.255.255.0, or a prefix length from 1 to 128',
  { type: ['string', 'integer'] },
  ({ value, source }) => {
    if (typeof value === 'number') return Number.isInteger(value) && value >= 1 && value <= 128 ? value : undefined;
    const mask = parseAddress(source);
    if (mask === undefined || getFamily(mask) !== 4) return undefined;
    const bits = source
      .split('.')
      .map((byte) => Number(byte).toString(2).padStart(8, '0'))
      .join('');
    return /^1+0*$/.test(bits) ? bits.replace(/0+$/, '').length : undefined;
  },
);

/** Parses a range of firewall marks written as base and prefix length, such as `0x4c560000/16`. */
export const markRange = scalar<{ readonly base: number; readonly prefixLength: number }>(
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
