/**
 * The DNS probe sends one query over UDP. A truncated response (TC, RFC 1035 section 4.2.1) passes if it already
 * satisfies the check. Otherwise the probe retries over TCP within the remaining timeout, as resolvers do.
 */

import { randomInt } from 'node:crypto';
import { parseAddress } from '../../../model/address.ts';
import type { CheckKind } from '../../../model/config/health-check.ts';
import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import { MalformedError } from '../../wire/byte-cursor.ts';
import { type DnsAnswer, decodeAnswer, encodeQuery, RECORD_TYPES, type RecordType } from '../../wire/dns.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeDatagrams } from './datagram-exchange.ts';
import { type Attempt, describeTarget } from './probe-attempt.ts';
import { type RawAttempt, withRawConnection } from './tcp-connection.ts';

export async function runDnsProbe(
  spec: ProbeSpec,
  check: DnsCheck,
  { sockets, streams }: { readonly sockets: ProbeSockets; readonly streams: TcpConnector },
  signal: AbortSignal,
): Promise<ProbeResult> {
  const query = buildQuery(check);
  let isTruncated = false;
  const result = await exchangeDatagrams(spec, sockets, signal, {
    kind: 'udp',
    request: query.bytes,
    onData: (bytes, current) => {
      evaluateResponse(spec, query, bytes, current, (answer) => {
        isTruncated = answer.isTruncated;
      });
    },
  });
  if (result.ok || !isTruncated) return result;
  const timeoutMs = Math.max(1, spec.timing.timeoutMs - result.latencyMs);
  const retrySpec = { ...spec, timing: { ...spec.timing, timeoutMs: Math.ceil(timeoutMs) } };
  const retry = await withRawConnection(retrySpec, streams, signal, (attempt) =>
    queryOverTcp(retrySpec, buildQuery(check), attempt),
  );
  return { ...retry, latencyMs: result.latencyMs + retry.latencyMs };
}

interface Query {
  readonly check: DnsCheck;
  readonly id: number;
  readonly bytes: Uint8Array;
}

function buildQuery(check: DnsCheck): Query {
  const id = randomInt(0x1_0000);
  return { check, id, bytes: encodeQuery(id, { name: check.name, type: check.type }) };
}

/**
 * Evaluates a DNS response against the check. Responses to other queries, such as a late response to an earlier probe,
 * are ignored.
 */
function evaluateResponse(
  spec: ProbeSpec,
  { check, id }: Query,
  bytes: Uint8Array,
  current: Attempt,
  onMismatch: (answer: DnsAnswer) => void = () => {},
): void {
  if (bytes.length < 2 || Buffer.from(bytes).readUInt16BE() !== id) {
    current.stage = 'received DNS responses, but none matched the query';
    return;
  }
  try {
    const answer = decodeAnswer(bytes);
    if (!isAnswerTo(answer, id, check)) {
      current.stage = 'received DNS responses, but none matched the query';
      return;
    }
    const problem = findAnswerProblem(answer, check);
    if (problem !== undefined) onMismatch(answer);
    current.isDenial = true;
    current.settle(problem === undefined ? undefined : `${describeTarget(spec)} ${problem}`);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    current.settle(`${describeTarget(spec)} sent a malformed response: ${error.message}`);
  }
}

/**
 * Sends the DNS query over TCP and reads the response. Over TCP, each message has a two-byte length prefix (RFC 1035
 * section 4.2.2).
 */
function queryOverTcp(spec: ProbeSpec, query: Query, attempt: RawAttempt): void {
  const { socket } = attempt;
  const [header, parts] = [Buffer.alloc(2), [] as Buffer[]];
  header.writeUInt16BE(query.bytes.length);
  attempt.stage = 'retrying over TCP after a truncated UDP response';
  socket.on('data', (data: Buffer) => {
    parts.push(data);
    const all = Buffer.concat(parts);
    if (all.length < 2 || all.length < 2 + all.readUInt16BE()) return;
    evaluateResponse(spec, query, all.subarray(2, 2 + all.readUInt16BE()), attempt);
    attempt.settle(`${describeTarget(spec)} answered a different query (${attempt.stage})`); // No effect if the response has settled it.
  });
  socket.on('end', () => attempt.settle(`${describeTarget(spec)} closed the connection (${attempt.stage})`));
  socket.write(Buffer.concat([header, query.bytes]));
}

export type DnsCheck = Extract<CheckKind, { kind: 'dns' }>;

/** The names of the DNS response codes (RFC 1035 section 4.1.1). Other codes are reported by number. */
const RCODES: readonly string[] = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'];
/** How many records an error message lists. */
const MAX_SHOWN_RECORDS = 3;

/** Whether a DNS message is the response to the query that was sent. The ID, name and type must match. */
function isAnswerTo({ id, isResponse, question }: DnsAnswer, sentId: number, { name, type }: DnsCheck): boolean {
  if (!isResponse || id !== sentId) return false;
  // A server that did not understand the query may omit the question section.
  return question === null || (question.name === normalizeName(name) && question.type === RECORD_TYPES[type]);
}

/**
 * Checks a DNS response against the expectations of the check.
 * @returns undefined if the response passes. Otherwise a phrase such as `answered NXDOMAIN`, which the caller appends
 * to the server's address.
 */
function findAnswerProblem({ rcode, records }: DnsAnswer, { type, expect }: DnsCheck): string | undefined {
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
