/** Schema of relays.json. */

import { type Address, parseAddress } from '../../model/address.ts';
import type { RelayRequest } from '../ipvs/table/relay.ts';
import { decimal, list, matching, object, type Schema, text } from '../runtime/validator.ts';

export const relaysSchema: Schema<readonly RelayRequest[]> = list(
  object({
    instance: text,
    director: text,
    to: matching<Address>((value) => parseAddress(value) === value, 'an IP address in canonical form'),
    since: decimal(0, Number.MAX_SAFE_INTEGER),
  }),
);
