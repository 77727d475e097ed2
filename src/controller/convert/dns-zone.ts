/**
 * Exports the `dns` section as zone file records (RFC 1035 section 5.1). Several addresses for one name give
 * round-robin DNS.
 */

import { getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';

/**
 * Formats the topology's `dns` section as zone file records.
 * @param ttlSeconds how long resolvers may cache the records
 */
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
