/** `dns` of a topology as lines of a zone file (RFC 1035 section 5.1): several addresses of a name are taken in turn. Pure. */

import { getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';

/** @param ttlSeconds how long a resolver may keep them */
export function formatDnsZone({ dns }: Pick<Config, 'dns'>, ttlSeconds: number): string {
  return Object.entries(dns)
    .flatMap(([name, addresses]) =>
      addresses.map((address) => {
        const owner = name.endsWith('.') ? name : `${name}.`;
        return `${owner} ${ttlSeconds} IN ${getFamily(address) === 4 ? 'A' : 'AAAA'} ${address}\n`;
      }),
    )
    .join('');
}
