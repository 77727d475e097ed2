/** The DNS check. */

import { getFamily, parseAddress } from '../../address.ts';
import { matching } from '../field-schemas.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { line, notBareNumber, oneOf, text } from '../parser/scalars.ts';
import { checkRecord, defineCheck } from './check-kind.ts';

export const domainName = text(
  'a domain name of at most 253 characters (1 to 63 in each label), or . for the root',
  /^(?!.{255})(?:\.|(?:[!-\-/-[\]-~]{1,63}\.){0,126}[!-\-/-[\]-~]{1,63}\.?)$/,
);

export const dnsCheck = defineCheck({
  keys: checkRecord('a dns check', {
    dns: required(
      notBareNumber(domainName),
      'DNS check: queries this name over UDP. The response must come from the queried server, match the query, and have the code NOERROR.',
      'example.com',
    ).storedAs('name', { schema: matching(isDomainName, 'a domain name') }),
    type: defaulted(
      oneOf('A', 'AAAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'),
      'A',
      'The DNS record type to query.',
      'The default is an A record (IPv4 address), because it is the most common record type.',
      'A',
    ).storedAs('type'),
    expect: optional(
      line,
      'none, so any response without an error code passes the check, even if it has no records',
      'For a DNS check: the address, name or text that one record of the queried type must contain. For MX, SOA and SRV records, give one field, or all fields separated by spaces. If the UDP response is truncated and does not contain the value, the query is repeated over TCP within the same timeout.',
      '192.0.2.1',
    ).storedAs('expect'),
  }),
  protocol: 'udp',
  describeProbe: ({ type, name }, endpoint) => `dns ${endpoint} ${type} ${name}`,
  findProblem({ type, expect }) {
    if (expect === null || (type !== 'A' && type !== 'AAAA')) return undefined;
    const [family, other] = type === 'A' ? [4, 'AAAA'] : [6, 'A'];
    const found = parseAddress(expect);
    if (found !== undefined && getFamily(found) === family) return undefined;
    const expected = `an IPv${family} address${found === undefined ? '' : `, or type: ${other}`}`;
    return [`a DNS record of type ${type} cannot contain '${expect}'`, expected];
  },
});

/**
 * Whether `name` is a valid DNS name. Each label must have 1 to 63 bytes, and the encoded name at most 255 bytes (RFC
 * 1035 section 2.3.4).
 */
function isDomainName(name: string): boolean {
  if (name === '.') return true;
  const relativeName = name.replace(/\.$/, '');
  const isLabel = (label: string): boolean => label !== '' && Buffer.byteLength(label) <= 63;
  return Buffer.byteLength(relativeName) <= 253 && relativeName.split('.').every(isLabel);
}
