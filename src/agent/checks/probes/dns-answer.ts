/** Evaluates a DNS response against a check. Does no I/O. */

import { parseAddress } from '../../../model/address.ts';
import type { CheckKind } from '../../../model/config/health-check.ts';
import { type DnsAnswer, RECORD_TYPES, type RecordType } from '../../wire/dns.ts';

export type DnsCheck = Extract<CheckKind, { kind: 'dns' }>;

/** The names of the DNS response codes (RFC 1035 section 4.1.1). Other codes are reported by number. */
const RCODES: readonly string[] = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'];
/** How many records an error message lists. */
const MAX_SHOWN_RECORDS = 3;

/** Whether a DNS message is the response to the query that was sent. The ID, name and type must match. */
export function isAnswerTo({ id, isResponse, question }: DnsAnswer, sentId: number, { name, type }: DnsCheck): boolean {
  if (!isResponse || id !== sentId) return false;
  // A server that did not understand the query may omit the question section.
  return question === null || (question.name === normalizeName(name) && question.type === RECORD_TYPES[type]);
}

/**
 * Checks a DNS response against the expectations of the check.
 * @returns undefined if the response passes. Otherwise a phrase such as `answered NXDOMAIN`, which the caller appends
 * to the server's address.
 */
export function findAnswerProblem({ rcode, records }: DnsAnswer, { type, expect }: DnsCheck): string | undefined {
  if (rcode !== 0) return `answered ${RCODES[rcode] ?? `with response code ${rcode}`}`;
  if (expect === null) return undefined;
  const found = records.filter((record) => record.type === RECORD_TYPES[type]).map(({ fields }) => fields);
  const expected = normalizeExpected(expect, type);
  if (found.some((fields) => formatRecord(fields, type) === expected || fields.includes(expected))) return undefined;
  if (found.length === 0) return `answered without a record of type ${type}, expected ${expect}`;
  const shown = found.slice(0, MAX_SHOWN_RECORDS).map((fields) => formatRecord(fields, type));
  return `answered ${type} ${shown.join(', ')}${found.length > MAX_SHOWN_RECORDS ? ', …' : ''}, expected ${expect}`;
}

/**
 * Joins the fields of a DNS record into one string. The strings of a TXT record are joined without spaces, because they
 * are parts of one long text (for example RFC 7208 section 3.3).
 */
function formatRecord(fields: readonly string[], type: RecordType): string {
  return fields.join(type === 'TXT' ? '' : ' ');
}

/** Converts the check's `expect` value to the notation of decoded DNS records, so that the two can be compared. */
function normalizeExpected(expect: string, type: RecordType): string {
  if (type === 'TXT') return expect;
  if (type === 'A' || type === 'AAAA') return parseAddress(expect) ?? expect;
  const fields = expect.trim().split(/\s+/).map(normalizeName);
  // Remove the escapes: zone files escape a dot or backslash within a label, but decoded names have no escapes.
  return fields.join(' ').replace(/\\([.\\])/g, '$1');
}

function normalizeName(name: string): string {
  return name === '.' ? name : name.toLowerCase().replace(/\.$/, '');
}
