/** Schema of a VIP and its settings. */

import { type Address, getHostPrefix, parseAddress } from '../../address.ts';
import { addressSchema, type Infer, integer, nameSchema } from '../field-schemas.ts';
import { type ValueParser, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { address, interfaceName } from '../parser/network-values.ts';
import { asStored, record, withLogic, withShortForm } from '../parser/record.ts';
import { flag, oneOf, scalar, text } from '../parser/scalars.ts';

interface AddressWithPrefix {
  readonly address: Address;
  readonly prefixLength: number;
}

const addressOrPrefix: ValueParser<AddressWithPrefix> = scalar(
  'an address such as 192.0.2.100 or 192.0.2.100/24',
  { type: 'string' },
  (raw) => {
    const [, host, length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(raw.source) ?? [];
    const value = parseAddress(host ?? '');
    if (value === undefined) return undefined;
    const prefixLength = length === undefined ? getHostPrefix(value) : Number(length);
    return prefixLength >= 1 && prefixLength <= getHostPrefix(value) ? { address: value, prefixLength } : undefined;
  },
);

export const addressLabel: ValueParser<string> = withSchema(
  text('a label of at most 15 characters', /^[^\s/]{1,15}$/),
  nameSchema,
);

const fields = withShortForm(
  'a virtual address such as 192.0.2.100',
  record('a virtual address with its settings', {
    address: required(
      addressOrPrefix,
      'The virtual IP address (VIP). The prefix length defaults to /32 for IPv4 and /128 for IPv6.',
      '192.0.2.101/24',
    ),
    interface: optional(
      interfaceName,
      'the interface whose subnet contains the VIP',
      'The interface to which the VIP is added.',
      'eth0',
    ).storedAs('interface'),
    label: optional(
      addressLabel,
      'none',
      'The label of the VIP, which `ip addr` shows next to the address (IPv4 only).',
      '"eth0:web"',
    ).storedAs('label'),
    scope: defaulted(
      oneOf('global', 'link', 'host'),
      'global',
      'The scope of the VIP, as in `ip addr add … scope` (IPv4 only).',
      'The default scope is `global`, because a VIP must normally be reachable from other networks.',
      'link',
    ).storedAs('scope'),
    broadcast: optional(
      address,
      'none',
      'The broadcast address of the VIP (IPv4 only).',
      '192.0.2.255',
      'No broadcast address is set by default, because a VIP normally has the prefix length /32, which has no broadcast address.',
    ).storedAs('broadcast'),
    no_track: defaulted(
      flag,
      'false',
      "Whether the VRRP instance ignores the state of the VIP's interface.",
      'By default the instance goes to FAULT while the interface is down, because clients cannot reach the VIP then.',
      'true',
    ).storedIfSet('noTrack'),
  }),
);

const stored = asStored(
  withLogic(fields, { address: addressSchema, prefixLength: integer(0, 128) }, (raw) => raw.address),
);
export type VipConfig = Infer<typeof stored.schema>;
export const vip = { ...stored, describe: describeVip };

export function describeVip({ address, prefixLength, scope, ...rest }: VipConfig): string | object {
  const prefixed = prefixLength === getHostPrefix(address) ? address : `${address}/${prefixLength}`;
  const isPlain = scope === 'global' && Object.values(rest).every((value) => value === null);
  return isPlain ? prefixed : { address: prefixed, ...fields.describe({ scope, ...rest }) };
}
